package release_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
)

func restarts(pod corev1.Pod) (n int32) {
	for _, c := range append(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses...) {
		n += c.RestartCount
	}
	return n
}

// reportsMistakes makes common mistakes and checks the resulting messages.
func (h *suite) reportsMistakes() {
	h.missingSecret()
	h.wrongView()
	expectOutput := func(err error, out string, words ...string) {
		h.Helper()
		for _, w := range words {
			if text := fmt.Sprint(out, err); !strings.Contains(text, w) {
				h.Errorf("want the output to contain %q:\n%s", w, text)
			}
		}
	}
	spoke := h.scenarios[release.Spoke]

	// Alerts without the Prometheus operator: nothing is changed, and the kinds are named.
	out, err := h.Helm(h.Context(), h.Args("upgrade", spoke, "--values", filepath.Join(h.Package.Dir, "values-production.yaml"))...)
	if err == nil {
		h.Error("helm upgraded without the operator's CRDs")
	}
	expectOutput(err, out, "PrometheusRule", "ServiceMonitor")

	// helm warns about a source whose CRDs are missing.
	out, err = h.Helm(h.Context(),
		h.Args("upgrade", spoke, "--dry-run=server", "--set-json", `webhook.externalDNS.sources=["ingress","gateway-httproute"]`)...)
	h.must(err)
	expectOutput(nil, out, "WARNING", "gateway-httproute (gateway.networking.k8s.io/v1/HTTPRoute)")
	out, err = h.Helm(h.Context(), h.Args("upgrade", spoke, "--dry-run=server")...)
	h.must(err)
	if strings.Contains(out, "WARNING") {
		h.Errorf("a warning without a reason:\n%s", out)
	}

	// A Kubernetes that is too old.
	for _, s := range h.scenarios {
		out, err = h.Helm(h.Context(), h.Args("template", s, "--kube-version", "v1.28.9")...)
		if err == nil {
			h.Errorf("%s is rendered for Kubernetes 1.28", s.Example)
		}
		expectOutput(err, out, "kubeVersion", "1.29")
	}
}

// missingSecret installs a release before its Secret exists. helm and an Event name the Secret, and the pod starts once it is created.
func (h *suite) missingSecret() {
	const namespace = "early"
	s := h.scenarios[release.OnPremises]
	s.Namespace = namespace
	h.must(h.Namespace(h.Context(), namespace))
	out, err := h.Helm(h.Context(), h.Args("install", s, "--set", "webhook.config.dryRun=true")...)
	h.must(err)
	if want := "WARNING: Secret tsig does not exist"; !strings.Contains(out, want) {
		h.Errorf("want helm to say %q:\n%s", want, out)
	}
	h.awaitEvent(namespace, "FailedMount", `secret "tsig" not found`)

	for _, name := range []string{"tsig", "dns-ca"} {
		from, err := h.api.CoreV1().Secrets(release.OnPremises).Get(h.Context(), name, metav1.GetOptions{})
		h.must(err)
		h.must(h.Secret(h.Context(), namespace, name, from.Data))
	}
	h.awaitReady(namespace)
	h.helm("uninstall", release.Release, "--namespace", namespace)
}

// wrongView sets an invalid view name, which helm rejects. With the check disabled, the webhook reports the name in an Event and keeps its
// previous configuration.
func (h *suite) wrongView() {
	before := h.pod(release.Spoke, "webhook")
	wrong := []string{"--set-json", `webhook.config.views.Public View={"zones":["example.net"],"backend":{"memory":{}}}`}
	out, err := h.Helm(h.Context(), h.Args("upgrade", h.scenarios[release.Spoke], wrong...)...)
	text := fmt.Sprint(out, err)
	namesMistake := strings.Contains(text, "config.views.Public View") && strings.Contains(text, "lower-case")
	if err == nil || !namesMistake {
		h.Errorf("want helm to fail with the webhook's error:\n%s", text)
	}

	h.upgradeScenario(release.Spoke, append(wrong, "--set", "webhook.check.enabled=false")...)
	h.awaitEvent(release.Spoke, "ConfigurationRefused", "config.views.Public View", "lower-case")
	h.awaitAnswer(h.Public.Addr, shop, "A", hub)

	h.upgradeScenario(release.Spoke)
	after := h.pod(release.Spoke, "webhook")
	wasInterrupted := after.UID != before.UID || restarts(after) != restarts(before)
	if !isReady(after) || wasInterrupted {
		h.Errorf("pod %s was replaced or restarted, or is not ready", after.Name)
	}
}

// awaitEvent waits for a warning Event on a pod that contains all the words.
func (h *suite) awaitEvent(namespace, reason string, words ...string) {
	h.Helper()
	h.eventually(func(ctx context.Context) error {
		events, err := h.api.CoreV1().Events(namespace).List(ctx,
			metav1.ListOptions{FieldSelector: "involvedObject.kind=Pod,type=Warning,reason=" + reason})
		if err != nil {
			return err
		}
		for _, e := range events.Items {
			isMissing := func(word string) bool { return !strings.Contains(e.Message, word) }
			if !slices.ContainsFunc(words, isMissing) {
				return nil
			}
		}
		return fmt.Errorf("no event %s in %s contains %q: %v", reason, namespace, words, events.Items)
	})
}
