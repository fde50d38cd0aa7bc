package uses_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// beginDynamicDNS publishes a host at Gandi, and changes the site's address. The returned test waits until the host has followed.
func (s *suite) beginDynamicDNS() func(*suite) {
	const example, first, second = "dynamic-dns", "93.184.215.14", "93.184.215.15"
	defer s.describeFailure(example)
	gandi, err := ganditest.New(ganditest.Options{Domains: []string{"dynamic.example"}, Token: release.GandiToken})
	s.must(err)
	s.Cleanup(func() { _ = gandi.Close() })
	server := s.serveAddresses(func(name string) []string {
		for _, r := range gandi.Records("dynamic.example") {
			if r.Name+".dynamic.example." == name && r.Type == "A" {
				return r.Values
			}
		}
		return nil
	})

	var address atomic.Value
	address.Store(first)
	ca := s.newAuthority()
	tellAddress := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, address.Load().(string)) }
	provider := func() string { return s.serveToPods(ca, http.HandlerFunc(tellAddress)) }
	s.must(s.Namespace(s.Context(), example))
	s.must(s.Secret(s.Context(), example, "gandi", map[string][]byte{"token": []byte(release.GandiToken), "ca.crt": ca.PEM}))

	s.install(example,
		`webhook.zones=["dynamic.example"]`, `webhook.hosts=["home.dynamic.example"]`,
		fmt.Sprintf(`webhook.backend.gandi.endpoint=%q`, s.serveToPods(ca, gandi)),
		fmt.Sprintf(`webhook.config.targets.custom-ip.wanIP.detect.sources=["a=%s","b=%s","c=%s"]`, provider(), provider(), provider()),
		`webhook.webhook.env=[{"name":"SSL_CERT_FILE","value":"/etc/spokedns-secrets/gandi/ca.crt"}]`,
	)
	s.ingress("blog.dynamic.example", "traefik", "192.168.1.10")
	s.awaitAnswers(server, answers{"home.dynamic.example A": first, "blog.dynamic.example A": first})
	explained := s.kubectl("exec", "--namespace", example, "deploy/dns-webhook", "--", "/spokedns", "explain", "home.dynamic.example")
	if !strings.Contains(explained, "published") || strings.Contains(explained, "held") {
		s.Errorf("want a name that is published, and not held:\n%s", explained)
	}
	s.expectQuiet(example, "webhook")
	address.Store(second)

	return func(s *suite) {
		s.awaitAnswers(server, answers{"home.dynamic.example A": second, "blog.dynamic.example A": second})
	}
}
