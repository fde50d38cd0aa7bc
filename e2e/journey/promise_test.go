package journey_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// readmeConfig returns the configuration in the README's values, with the site's zone and server.
func (s *site) readmeConfig() string {
	text, err := os.ReadFile(filepath.Join(stack.Root(), "charts/spokedns/examples/quickstart.yaml"))
	s.must(err)
	var values struct {
		Webhook struct {
			Config struct {
				Targets any                       `json:"targets"`
				Views   map[string]map[string]any `json:"views"`
			}
		}
	}
	s.must(yaml.Unmarshal(text, &values))
	var backend any
	s.must(yaml.Unmarshal([]byte(s.bind()), &backend))
	public := values.Webhook.Config.Views["public"]
	public["name"], public["zones"], public["backend"] = "public", []string{s.zone}, backend
	text, err = yaml.Marshal(map[string]any{
		"targets": values.Webhook.Config.Targets, "views": []any{public}, "externalDNS": map[string]string{"txtOwnerID": "spoke-1"},
	})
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
