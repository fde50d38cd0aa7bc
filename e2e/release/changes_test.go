package release_test

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// appliesRoutineChanges makes the changes of docs/upgrading.md, "Change the configuration", while a client queries continuously.
func (h *suite) appliesRoutineChanges() {
	lookups := h.startLookups(h.Public.Addr, shop)

	// A zone: when helm returns, external-dns publishes names in it.
	h.upgradeScenario(release.Spoke, "--wait", "--set-json", `webhook.config.views.internal.zones=["example.org"]`,
		"--set-json", fmt.Sprintf("webhook.zones=[%q,%q]", "example.org", release.AddedZone))
	h.applyIngress("added", "public", "www."+release.AddedZone, "10.1.0.60")
	h.awaitPublished("ingress/default/added")
	h.expectAnswer(h.Public.Addr, "www."+release.AddedZone, hub)

	// An object: explain returns when DNS has what the object specifies now.
	for i := range 5 {
		host := fmt.Sprintf("moving%d.example.org", i)
		address := fmt.Sprintf("10.1.0.%d", 62+i)
		h.applyIngress("moving", "public", host, address)
		h.awaitPublished("ingress/default/moving")
		h.expectAnswer(h.Public.Addr, host, hub)
		h.awaitAnswer(h.centralAddr(), host, "A", address) // CoreDNS has a cache
	}

	// explain does not wait for what can never be published.
	h.applyIngress("outside", "public", "www.example.com", "10.1.0.70")
	for object, want := range map[string]string{
		"ingress/default/outside": "in no zone",
		"ingress/default/nothing": "ingress/default/nothing does not exist",
		"www.example.com":         "in no zone",
	} {
		if _, err := h.explain(object, "--wait=1h"); err == nil || !strings.Contains(err.Error(), want) {
			h.Errorf("explain %s: %v, want an immediate error with %q", object, err, want)
		}
	}

	// A source whose CRD is missing: Helm refuses the upgrade. Without that check, the old pod keeps publishing.
	const withoutCRD = `--set-json=webhook.externalDNS.sources=["ingress","gateway-httproute"]`
	before := h.pod(release.Spoke, "webhook")
	h.helmFails("gateway-httproute", h.Args("upgrade", h.scenarios[release.Spoke], withoutCRD)...)
	h.upgradeScenario(release.Spoke, withoutCRD, "--no-hooks")
	h.eventually(func(ctx context.Context) error { return h.checkNewPodCrashed(ctx, release.Spoke, before.Name) })
	h.applyIngress("meanwhile", "public", "meanwhile.example.org", "10.1.0.71")
	h.awaitAnswer(h.Public.Addr, "meanwhile.example.org", "A", hub)
	h.upgradeScenario(release.Spoke, "--wait")
	h.awaitReady(release.Spoke)
	h.expectNoFailures("BIND", h.stopLookups(lookups))
}

// explain runs the command explain in the spoke's webhook, as shown in docs/troubleshooting.md.
func (h *suite) explain(args ...string) (string, error) {
	return h.Kubectl(h.Context(), append([]string{
		"exec", "deploy/dns-webhook", "--container=webhook", "--namespace=" + release.Spoke, "--", "/spokedns", "explain",
	}, args...)...)
}

// awaitPublished waits with explain --wait, as a deployment pipeline would.
func (h *suite) awaitPublished(object string) {
	h.Helper()
	if output, err := h.explain(object, "--wait=60s"); err != nil {
		h.Errorf("explain %s: %v\n%s", object, err, output)
	}
}

// expectAnswer checks the answer to a single query, without retrying.
func (h *suite) expectAnswer(server, name string, want ...string) {
	h.Helper()
	if got, err := stack.Query(h.Context(), server, name, "A"); err != nil || !slices.Equal(got, want) {
		h.Errorf("%s answers %q for %s, %v; want %q", server, got, name, err, want)
	}
}

// expectNoAddress checks with a single query that the name has no A record.
func (h *suite) expectNoAddress(server, name string) {
	h.Helper()
	h.expectAnswer(server, name)
}

// checkNewPodCrashed returns nil once a container has restarted in a new webhook pod. It fails the test unless the old pod is still
// ready.
func (h *suite) checkNewPodCrashed(ctx context.Context, namespace, oldPod string) error {
	pods, err := h.api.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=spokedns-webhook"})
	h.must(err)
	oldIndex := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Name == oldPod })
	if oldIndex < 0 || !isReady(pods.Items[oldIndex]) {
		h.Fatalf("pod %s is gone or not ready, while the new one cannot start", oldPod)
	}
	for i, pod := range pods.Items {
		if i != oldIndex && restarts(pod) > 0 {
			return nil
		}
	}
	newPods := len(pods.Items) - 1
	return fmt.Errorf("no container has exited in any of %d pods", newPods)
}
