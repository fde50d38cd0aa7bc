package release_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// standbyTakesOver runs two replicas of external-dns, removes the leader, and checks that new names are still published.
func (h *suite) standbyTakesOver() {
	h.upgradeScenario(release.OnPremises, "--set-json", "webhook.replicas=2")
	h.awaitReady(release.OnPremises)
	lookups := h.startLookups(h.OnPremises.Addr, shop)
	for i, c := range []struct {
		how         string
		deleteFlags []string
	}{
		{"killed", []string{"--force", "--grace-period=0"}},
		{"deleted", nil},
	} {
		leader := h.awaitLeadingWebhook()
		began := time.Now()
		_, err := h.Kubectl(h.Context(),
			append([]string{"delete", "pod", leader, "--wait=false", "--namespace", release.OnPremises}, c.deleteFlags...)...)
		h.must(err)
		host := fmt.Sprintf("after%d", i)
		h.applyIngress(host, "public", host+".example.org", "10.1.0.30")
		h.awaitAnswer(h.OnPremises.Addr, host+".example.org", "A", hub)
		h.Logf("the pod that writes is %s: a new name is published after %s", c.how, time.Since(began).Round(100*time.Millisecond))
		h.awaitReady(release.OnPremises)
	}
	h.expectNoFailures("BIND", h.stopLookups(lookups))
	h.checkBothReplicas()
}

// awaitLeadingWebhook returns the name of the pod that holds the Lease, as soon as there is one.
func (h *suite) awaitLeadingWebhook() string {
	var leader string
	h.eventually(func(ctx context.Context) error {
		lease, err := h.api.CoordinationV1().Leases(release.OnPremises).Get(ctx, "dns-webhook", metav1.GetOptions{})
		if err != nil {
			return err
		}
		if lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity == "" {
			return errors.New("the Lease has no holder")
		}
		leader = *lease.Spec.HolderIdentity
		return nil
	})
	return leader
}

// blockedPages checks that the commands work if a firewall drops the API server's requests for the pages, as is usual on EKS.
func (h *suite) blockedPages() {
	h.awaitReady(release.OnPremises)
	t := h.newTerminal(release.OnPremises)
	t.addProgram("spokedns", "webhook")
	leader := "timeout 10 kubectl get --raw /api/v1/namespaces/dns/pods/" + h.awaitLeadingWebhook() + ":8080/proxy"
	t.run(leader + "/metrics")
	t.runExpectingFailure(leader + "/names") // the pod's address only has the pages at the path in the Lease
	const onlyAddress = `--output=jsonpath={.metadata.annotations.dns\.spokedns\.io/leader-address}`
	address := t.kubectlInNamespace("get", "lease", "dns-webhook", onlyAddress)
	_, path, _ := strings.Cut(strings.TrimSpace(address), "/")
	throughProxy := leader + "/" + path + "/names"
	t.run(throughProxy)

	addresses := strings.Fields(t.kubectlInNamespace("get", "pods", "--selector=app.kubernetes.io/name=spokedns-webhook",
		"--field-selector=status.phase=Running", "--output=jsonpath={.items[*].status.podIP}"))
	// The kubelet's probes have the same addresses and port, so the rule also compares the beginning of the request.
	_, err := h.Cluster.Exec(h.Context(), "nft", fmt.Sprintf("add table ip pages; "+
		"add chain ip pages out { type filter hook output priority 0; }; "+
		"add rule ip pages out ip daddr { %s } tcp dport 8080 @ih,0,64 0x%x drop", strings.Join(addresses, ", "), "GET /rep"))
	h.must(err)
	defer func() {
		_, err := h.Cluster.Exec(h.Context(), "nft", "delete table ip pages")
		h.must(err)
	}()
	t.runExpectingFailure(throughProxy)

	spokedns := `spokedns --context "$(kubectl config current-context)" -n dns `
	h.expectContains(t.run(spokedns+"explain "+shop+" --wait=1m"), "published", hub)
	h.expectContains(t.runExpectingFailure(spokedns+"explain www.example.invalid"), "spokedns: www.example.invalid is in no zone")
	h.expectContains(t.run(spokedns+"confirm --output=json"), `"lease":"`+release.OnPremises+`/dns-webhook"`)
}

// privatePages checks that the commands work with two replicas whose pages have a port of their own on 127.0.0.1.
func (h *suite) privatePages() {
	h.upgradeScenario(release.OnPremises, "--wait",
		"--set", "webhook.replicas=2,webhook.webhook.pagesListen=127.0.0.1:8081")
	h.awaitReady(release.OnPremises)
	namespaceFlag := " --namespace=" + release.OnPremises
	program := stack.WebhookProgram(h.T)
	dir := h.TempDir()
	h.must(os.Symlink(program, filepath.Join(dir, "kubectl-dns"))) // the plugin behind "kubectl dns"

	pods := strings.Fields(h.shell(dir, "kubectl get pods --output=name --selector=app.kubernetes.io/name=spokedns-webhook"+namespaceFlag))
	if len(pods) != 2 {
		h.Errorf("pods %q, want 2", pods)
	}
	for _, pod := range pods {
		explain := "kubectl exec " + pod + namespaceFlag + " --container=webhook -- /spokedns explain ingress/default/shop --wait=5m"
		h.expectContains(h.shell(dir, explain), hub)
	}
	h.expectContains(h.shell(dir, "kubectl dns explain "+shop+namespaceFlag), "published", hub)
	h.expectHealthy(h.shell(dir, "kubectl dns doctor"+namespaceFlag))
}

// checkBothReplicas checks that both pods report a name as published, and that external-dns logs no error in either.
func (h *suite) checkBothReplicas() {
	time.Sleep(15 * time.Second) // longer than the default request timeout of external-dns
	pods, err := h.api.CoreV1().Pods(release.OnPremises).List(h.Context(),
		metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=spokedns-webhook"})
	h.must(err)
	for _, pod := range pods.Items {
		output, err := h.Kubectl(h.Context(),
			"exec", "--namespace", release.OnPremises, pod.Name, "--container=webhook", "--", "/spokedns", "explain", shop)
		if err != nil || !strings.Contains(output, "published") {
			h.Errorf("pod %s: %v\n%s", pod.Name, err, output)
		}
		log, err := h.Kubectl(h.Context(), "logs", "--namespace", release.OnPremises, pod.Name, "--container=external-dns")
		if err != nil || strings.Contains(log, "level=error") {
			h.Errorf("pod %s: %v\n%s", pod.Name, err, log)
		}
	}
	if len(pods.Items) != 2 {
		h.Errorf("%d pods, want 2", len(pods.Items))
	}
}

// upgradesWithProvider replaces a pod whose provider does not exit on SIGTERM, while one name is added and another is deleted.
func (h *suite) upgradesWithProvider() {
	h.applyIngress("leaves", "public", "leaves.example.org", "10.1.0.31")
	h.awaitAnswer(h.PowerDNS.Addr, "leaves.example.org", "A", hub)
	before := h.pod(release.PowerDNS, "webhook")
	lookups := h.startLookups(h.PowerDNS.Addr, shop)
	began := time.Now()
	h.upgradeScenario(release.PowerDNS, "--set", "webhook.externalDNS.logLevel=debug")
	h.eventually(func(ctx context.Context) error {
		old, err := h.api.CoreV1().Pods(release.PowerDNS).Get(ctx, before.Name, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			return nil
		case err == nil && old.DeletionTimestamp == nil:
			err = fmt.Errorf("pod %s is not terminating", old.Name)
		}
		return err
	})

	terminatedAt := time.Now()
	_, err := h.Kubectl(h.Context(), "delete", "ingress", "leaves")
	h.must(err)
	h.applyIngress("arrives", "public", "arrives.example.org", "10.1.0.32")
	h.awaitAnswer(h.PowerDNS.Addr, "arrives.example.org", "A", hub)
	h.Logf("the new pod writes %s after the old one began to terminate, and %s after helm began",
		time.Since(terminatedAt).Round(100*time.Millisecond), time.Since(began).Round(100*time.Millisecond))
	h.awaitNoAddress(h.PowerDNS.Addr, "leaves.example.org")
	h.awaitReady(release.PowerDNS)
	h.expectNoFailures("PowerDNS", h.stopLookups(lookups))
}
