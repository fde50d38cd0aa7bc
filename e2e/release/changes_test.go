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

// changes makes the changes of docs/operating.md, "Changes after the installation", while a client asks without pause.
func (h *house) changes() {
	asking := h.ask(h.Public.Addr, shop)
	upgrade := func(args ...string) {
		h.Helper()
		_, err := h.Helm(h.Context(), h.Args("upgrade", h.scenarios[release.Spoke], args...)...)
		h.must(err)
	}

	// A zone: when helm returns, external-dns publishes names in it.
	upgrade("--wait", "--set-json", fmt.Sprintf("webhook.config.views[0].zones=[%q,%q]", "example.org", release.AddedZone))
	h.ingress("added", "public", "www."+release.AddedZone, "10.1.0.60")
	h.published("ingress/default/added")
	h.answersNow(h.Public.Addr, "www."+release.AddedZone, hub)

	// An object: explain returns when DNS has what the object specifies now.
	for i := range 5 {
		host, address := fmt.Sprintf("moving%d.example.org", i), fmt.Sprintf("10.1.0.%d", 62+i)
		h.ingress("moving", "public", host, address)
		h.published("ingress/default/moving")
		h.answersNow(h.Public.Addr, host, hub)
		h.answers(h.central(), host, "A", address) // CoreDNS has a cache
	}
	h.ingress("outside", "public", "www.example.com", "10.1.0.70")
	for object, want := range map[string]string{
		"ingress/default/outside": "in no zone",
		"ingress/default/nothing": "ingress/default/nothing does not exist",
		"www.example.com":         "in no zone",
	} {
		if _, err := h.explain(object, "--wait=1h"); err == nil || !strings.Contains(err.Error(), want) {
			h.Errorf("explain %s: %v, want at once that it says %q", object, err, want)
		}
	}

	// A source without its definition: the old pod goes on.
	before := h.pod(release.Spoke, "webhook")
	upgrade("--set-json", `webhook.externalDNS.sources=["ingress","gateway-httproute"]`)
	h.eventually(func(ctx context.Context) error { return h.failing(ctx, before.Name) })
	h.ingress("meanwhile", "public", "meanwhile.example.org", "10.1.0.71")
	h.answers(h.Public.Addr, "meanwhile.example.org", "A", hub)
	upgrade("--wait")
	h.ready(release.Spoke)
	h.flawless("BIND", h.stop(asking))
}

// explain asks the webhook of the spoke, as docs/troubleshooting.md says.
func (h *house) explain(args ...string) (string, error) {
	return h.Kubectl(h.Context(), append([]string{
		"exec", "deploy/dns-webhook", "--container=webhook", "--namespace=" + release.Spoke, "--", "/spokedns", "explain",
	}, args...)...)
}

// published waits as a pipeline does.
func (h *house) published(object string) {
	h.Helper()
	if said, err := h.explain(object, "--wait=60s"); err != nil {
		h.Errorf("explain %s: %v\n%s", object, err, said)
	}
}

// answersNow asks once.
func (h *house) answersNow(server, name string, want ...string) {
	h.Helper()
	if got, err := stack.Query(h.Context(), server, name, "A"); err != nil || !slices.Equal(got, want) {
		h.Errorf("%s answers %q for %s, %v; want %q", server, got, name, err, want)
	}
}

// failing waits until external-dns has ended in another pod of the spoke. The given one has to be there, and ready.
func (h *house) failing(ctx context.Context, works string) error {
	pods, err := h.api.CoreV1().Pods(release.Spoke).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=spokedns-webhook"})
	h.must(err)
	at := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Name == works })
	if at < 0 || !isReady(pods.Items[at]) {
		h.Fatalf("pod %s is gone or not ready, while the new one cannot start", works)
	}
	for i, pod := range pods.Items {
		if i != at && restarts(pod) > 0 {
			return nil
		}
	}
	return fmt.Errorf("external-dns has not ended in any of %d pods", len(pods.Items)-1)
}
