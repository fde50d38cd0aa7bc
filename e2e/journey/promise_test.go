package journey_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// readmeConfig returns the configuration in the README's values, with the site's zone and server.
func (s *site) readmeConfig() string {
	view, _, err := stack.ReadmeView()
	s.must(err)
	var backend any
	s.must(yaml.Unmarshal([]byte(s.bind()), &backend))
	view["zones"], view["backend"] = []string{s.zone}, backend
	text, err := yaml.Marshal(map[string]any{"views": []any{view}, "externalDNS": map[string]string{"txtOwnerID": "spoke-1"}})
	s.must(err)
	return string(text)
}

func TestTheFirstPromiseOfTheReadme(t *testing.T) {
	t.Parallel()
	const names, limit = 30, 20
	s := newFaultySite(t)
	dns, config := bind(s), s.readmeConfig()
	start := func(name string) {
		s.startWebhook(stack.WebhookConfig{Name: name, ConfigYAML: config})
		s.startExternalDNS(stack.ExternalDNSConfig{Name: name + "-external-dns", Owner: "spoke-1"})
	}
	app := func(i int, class string) ingress {
		name := fmt.Sprint("app", i)
		return ingress{name: name, class: class, hosts: []string{name}, at: []string{"10.1.0.10"}}
	}
	applyAll := func() {
		for i := range names {
			s.apply(app(i, "public"))
		}
		for i := range names {
			dns.answers(app(i, "").name, "A", hub4)
		}
		s.settle()
	}
	expectFrom := func(first int) {
		s.settle()
		for i := first; i < names; i++ {
			dns.answersNow(app(i, "").name, "A", hub4)
		}
	}
	start("first")
	applyAll()

	t.Log("a mistyped rule")
	s.must(os.WriteFile(s.webhook.ConfigFile, []byte(strings.Replace(config, "- public\n", "- pubilc\n", 1)), 0o600))
	s.logged(s.webhook.Part, "looks like a mistake", "pubilc")
	expectFrom(0)

	t.Log("a wrong class that arrives object by object")
	s.dns.Stop()
	s.webhook.Stop()
	start("second")
	for i := range names {
		if s.apply(app(i, "pubilc")); i < limit {
			dns.awaitNoRecords(app(i, "").name, "A")
		}
	}
	s.logged(s.webhook.Part, "refused to delete many records at once")
	expectFrom(limit)
	applyAll()

	t.Log("a restore that starts the pod first, and a deleted object")
	s.dns.Stop()
	s.webhook.Stop()
	for i := range limit {
		s.remove(app(i, "public"))
	}
	s.must(s.shared.api.Clientset.CoordinationV1().Leases(s.ns).Delete(s.ctx, "webhook", metav1.DeleteOptions{}))
	start("restored")
	s.settle()
	s.remove(app(names-1, "public"))
	dns.awaitNoRecords(app(names-1, "").name, "A") // so the usual delay has ended for the others, too
	for i := range names - 1 {
		dns.answersNow(app(i, "").name, "A", hub4)
	}
}

func TestNamesResolveWhileThePodIsDown(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(setup{views: []view{
		{name: "public", backend: s.bind(), rules: hubRules}, {name: "internal", backend: s.etcd(), rules: "- action: keep"},
	}}, stack.ExternalDNSConfig{})
	s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}})
	bind(s).answers("shop", "A", hub4)
	coreDNS(s).answers("shop", "A", "10.1.0.10")

	s.dns.Stop()
	s.webhook.Stop()
	bind(s).answersNow("shop", "A", hub4)
	coreDNS(s).answersNow("shop", "A", "10.1.0.10")
}

func TestPoliciesWithoutDeletionsKeepAllNames(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"upsert-only", "create-only"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			s := newFaultySite(t)
			dns := bind(s)
			s.start(setup{
				views:   []view{{name: "public", backend: s.bind(), rules: "- {match: {ingressClasses: [public]}, action: keep}\n- action: drop"}},
				options: "rails: {deleteAfter: 0s}\n",
			}, stack.ExternalDNSConfig{Policy: policy})
			app := func(name, class string) ingress {
				return ingress{name: name, class: class, hosts: []string{name}, at: []string{"10.1.0.10"}}
			}
			s.apply(app("deleted", "public"), app("dropped", "public"))
			dns.answers("deleted", "A", "10.1.0.10")
			dns.answers("dropped", "A", "10.1.0.10")

			s.remove(app("deleted", "public"))
			s.apply(app("dropped", "internal"), app("new", "public"))
			dns.answers("new", "A", "10.1.0.10")
			s.settle()
			dns.answersNow("deleted", "A", "10.1.0.10")
			dns.answersNow("dropped", "A", "10.1.0.10")
		})
	}
}

// The names are published, dropped and refused, because each state has metrics of its own.
func TestMetricsAndOtherHostsLearnNoNames(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	// All servers of the test are on loopback, for which Go uses no proxy.
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the webhook has sent a request to %s", r.Host)
	}))
	t.Cleanup(proxy.Close)
	s.startWebhook(stack.WebhookConfig{
		ConfigYAML: s.readmeConfig(), Env: []string{"HTTP_PROXY=" + proxy.URL, "HTTPS_PROXY=" + proxy.URL, "NO_PROXY=", "no_proxy="},
	})
	s.startExternalDNS(stack.ExternalDNSConfig{Owner: "spoke-1"})
	at := []string{"10.1.0.10"}
	s.apply(
		ingress{name: "shop", class: "public", hosts: []string{"confidential-shop"}, at: at},
		ingress{name: "admin", class: "internal", hosts: []string{"confidential-admin"}, at: at},
		ingress{name: "wrong", class: "public", hosts: []string{"confidential-wrong"}, at: at,
			annotations: map[string]string{"external-dns.kubernetes.io/webhook-target": "missing"}},
	)
	bind(s).answers("confidential-shop", "A", hub4)
	s.settle()

	response, err := http.Get(s.webhook.Status + "/metrics")
	s.must(err)
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	s.must(err)
	if !strings.Contains(string(metrics), s.zone) || strings.Contains(string(metrics), "confidential") {
		t.Errorf("want metrics with the zone, and without host names:\n%s", metrics)
	}
	s.webhook.Stop()
}
