package release_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// survivesCrashes kills the webhook, the central DNS and Kubernetes components in turn. No lookup may fail.
func (h *suite) survivesCrashes() {
	public := h.startLookups(h.Public.Addr, shop)
	internal := h.startLookups(h.centralAddr(), shop, bank)
	for _, fault := range []struct {
		what string
		do   func()
	}{
		{"the webhook's pod", func() { h.kill(release.Spoke, h.pod(release.Spoke, "webhook").Name) }},
		{"a member of etcd", func() { h.kill(release.Center, "dns-central-dns-etcd-0") }},
		{"a replica of the central CoreDNS", h.replaceCoreDNS},
		{"containerd and the kubelet", func() {
			h.must(h.Cluster.Restart(h.Context(), cluster.Containerd))
			// The kubelet exits if containerd is not ready yet. On a real node, systemd would restart it.
			h.eventually(func(ctx context.Context) error { return h.Cluster.Restart(ctx, cluster.Kubelet) })
		}},
		{"the API server", func() { h.must(h.Cluster.Restart(h.Context(), cluster.APIServer)) }},
	} {
		began := time.Now()
		fault.do()
		for _, namespace := range h.namespaces {
			h.awaitReady(namespace)
		}
		h.Logf("%s: recovered within %s", fault.what, time.Since(began).Round(100*time.Millisecond))
	}

	// New names must still be published.
	h.applyIngress("late", "public", "late.example.org", "10.1.0.20")
	h.awaitAnswer(h.Public.Addr, "late.example.org", "A", hub)
	h.awaitAnswer(h.centralAddr(), "late.example.org", "A", "10.1.0.20")
	h.awaitNoAddress(h.Public.Addr, "admin.example.org") // the internal name has not become public
	h.expectNoFailures("BIND", h.stopLookups(public))
	h.expectNoFailures("the central CoreDNS", h.stopLookups(internal))
}

// replaceCoreDNS deletes one replica of the central CoreDNS, as a drain does. It must still read etcd for the queries that reach it.
func (h *suite) replaceCoreDNS() {
	h.Helper()
	pods, err := h.api.CoreV1().Pods(release.Center).List(h.Context(),
		metav1.ListOptions{LabelSelector: "app.kubernetes.io/component=coredns"})
	h.must(err)
	if len(pods.Items) != 2 {
		h.Fatalf("%d replicas of CoreDNS, want 2", len(pods.Items))
	}
	pod := pods.Items[0]
	h.kubectl(release.Center, "delete", "pod", pod.Name, "--wait=false")
	time.Sleep(2 * time.Second) // as a node that learns of the deletion late
	out, err := h.Cluster.Exec(h.Context(), "dig", "+tries=1", "-p1053", "@"+pod.Status.PodIP, "not-cached."+bank)
	if err != nil || !strings.Contains(out, "status: NXDOMAIN") {
		h.Errorf("a terminating replica responds %s %v: want NXDOMAIN", out, err)
	}
}

// reloadsConfiguration changes a setting with helm and rolls it back. The pod must not restart.
func (h *suite) reloadsConfiguration() {
	before := h.pod(release.Spoke, "webhook")
	const other = "203.0.113.20"
	setHub := fmt.Sprintf(`webhook.customIP=%q`, other)
	h.upgradeScenario(release.Spoke, "--set-json", setHub)
	h.awaitAnswer(h.Public.Addr, shop, "A", other)
	h.awaitAnswer(h.centralAddr(), shop, "A", "10.1.0.10")

	const firstRevision = "1"
	h.helm("rollback", release.Release, firstRevision, "--namespace", release.Spoke)
	h.awaitAnswer(h.Public.Addr, shop, "A", hub)
	if after := h.pod(release.Spoke, "webhook"); after.UID != before.UID || restarts(after) != restarts(before) {
		h.Errorf("pod %s with %d restarts was %s with %d", after.UID, restarts(after), before.UID, restarts(before))
	}
}

// ipControllerFailsOver kills the ipcontroller that leads.
func (h *suite) ipControllerFailsOver() {
	readLeader := func(ctx context.Context) (string, error) {
		lease, err := h.api.CoordinationV1().Leases(release.Home).Get(ctx, "spokedns-ipcontroller", metav1.GetOptions{})
		if err != nil || lease.Spec.HolderIdentity == nil {
			return "", errors.Join(err, errors.New("the Lease has no holder"))
		}
		return *lease.Spec.HolderIdentity, nil
	}
	readConfigMap := func(ctx context.Context) (epoch, ipv4 string) {
		cm, err := h.api.CoreV1().ConfigMaps(release.Home).Get(ctx, "spokedns-wan-ip", metav1.GetOptions{})
		h.must(err)
		return cm.Annotations["wan.spokedns.io/epoch"], cm.Data["ipv4"]
	}

	oldLeader, err := readLeader(h.Context())
	h.must(err)
	oldEpoch, _ := readConfigMap(h.Context())
	h.killIPController(oldLeader)

	h.eventually(func(ctx context.Context) error {
		now, err := readLeader(ctx)
		if err == nil && now == oldLeader {
			err = fmt.Errorf("%s is still the leader", oldLeader)
		}
		return err
	})
	h.eventually(func(ctx context.Context) error {
		if epoch, ipv4 := readConfigMap(ctx); epoch == oldEpoch || ipv4 != release.SiteAddress {
			return fmt.Errorf("the new leader has not written: epoch %q, before %q, address %q", epoch, oldEpoch, ipv4)
		}
		return nil
	})
	h.awaitReady(release.Home)
	h.awaitAtGandi(camera, release.SiteAddress)
}

// killIPController kills the one of two pods whose name the Lease's holder begins with.
func (h *suite) killIPController(leaseHolder string) {
	pods, err := h.api.CoreV1().Pods(release.Home).List(h.Context(),
		metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=spokedns-ipcontroller"})
	h.must(err)
	killed := false
	var names []string
	for _, pod := range pods.Items {
		names = append(names, pod.Name)
		if strings.HasPrefix(leaseHolder, pod.Name) {
			h.kill(release.Home, pod.Name)
			killed = true
		}
	}
	if len(names) != 2 || !killed {
		h.Fatalf("%s leads, pods are %v; want it to be one of two", leaseHolder, names)
	}
}
