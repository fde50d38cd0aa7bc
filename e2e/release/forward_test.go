package release_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// forwardsClusterDNS checks that corednsconfig edits the cluster's Corefile, and that uninstalling it restores the original. Meanwhile, a
// pod resolves cluster names.
func (h *suite) forwardsClusterDNS() {
	kubeconfig, err := os.ReadFile(h.Cluster.Kubeconfig)
	h.must(err)
	h.must(h.Secret(h.Context(), release.Clusters, "itself", map[string][]byte{"kubeconfig": kubeconfig}))
	_, err = h.Kubectl(h.Context(), "label", "secret", "itself", "--namespace", release.Clusters, "dns.spokedns.io/kubeconfig=true")
	h.must(err)
	before := h.corefile()
	stop := h.startLookupsInPod()

	h.upgradeScenario(release.Center, "--set-json", `corednsconfig.forwardings.landscape.mode="Apply"`)
	h.eventually(func(ctx context.Context) error {
		ready, err := h.Kubectl(ctx, "get", "dnsforwarding", "landscape", "--output=jsonpath={.status.ready}")
		if err == nil && ready != "1/1" {
			err = fmt.Errorf("%q clusters are ready, want 1/1", ready)
		}
		return err
	})
	// The cluster DNS forwards this name to the central DNS.
	h.eventually(func(ctx context.Context) error {
		out, err := h.Cluster.Exec(ctx, "dig", "+short", "+time=2", "+tries=1", "@"+h.Cluster.DNSIP.String(), bank)
		if err == nil && strings.TrimSpace(out) != "10.2.0.10" {
			err = fmt.Errorf("%s is %q by the cluster's DNS", bank, out)
		}
		return err
	})

	h.helm("uninstall", release.Release, "--namespace", release.Center)
	if left, err := h.Kubectl(h.Context(), "get", "dnsforwardings", "--output=name"); err != nil || left != "" {
		h.Errorf("DNSForwardings without their controller: %q, %v", left, err)
	}
	if after := h.corefile(); after != before {
		h.Errorf("the Corefile is\n%s\nwant the original:\n%s", after, before)
	}
	h.expectNoFailures("cluster names in a pod", stop())
}

func (h *suite) corefile() string {
	h.Helper()
	text, err := h.Kubectl(h.Context(), "get", "configmap", "coredns", "--namespace=kube-system", "--output=jsonpath={.data.Corefile}")
	h.must(err)
	return text
}

// startLookupsInPod queries cluster names from a pod until stop is called.
func (h *suite) startLookupsInPod() (stop func() cluster.Tally) {
	h.Helper()
	kubectl, err := stack.Tool("kubectl")
	h.must(err)
	const pod = "asking"
	cmd := exec.CommandContext(h.Context(), kubectl, "--kubeconfig", h.Cluster.Kubeconfig,
		"run", pod, "--namespace=default", "--image="+lookupsRef,
		"--restart=Never", "--stdin", "--quiet", "--pod-running-timeout=2m", "--", minLookupsFlag,
		h.Cluster.DNSIP.String()+":53", "kubernetes.default.svc."+cluster.Domain, "kube-dns.kube-system.svc."+cluster.Domain)
	stdin, err := cmd.StdinPipe()
	h.must(err)
	h.must(cmd.Start())

	checkPhase := func(ctx context.Context, want corev1.PodPhase) error {
		now, err := h.api.CoreV1().Pods("default").Get(ctx, pod, metav1.GetOptions{})
		if err == nil && now.Status.Phase != want {
			err = fmt.Errorf("pod %s is %s, want %s", pod, now.Status.Phase, want)
		}
		return err
	}
	h.eventually(func(ctx context.Context) error { return checkPhase(ctx, corev1.PodRunning) })

	return func() cluster.Tally {
		h.Helper()
		h.must(stdin.Close()) // tells the client to stop
		_ = cmd.Wait()        // the result is read from the pod's log
		h.eventually(func(ctx context.Context) error { return checkPhase(ctx, corev1.PodSucceeded) })
		text, err := h.Kubectl(h.Context(), "logs", pod, "--namespace=default")
		h.must(err)
		var tally cluster.Tally
		h.must(json.Unmarshal([]byte(text), &tally))
		return tally
	}
}
