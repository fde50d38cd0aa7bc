package uses_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// beginDynamicDNS replaces a dynamic DNS client at Gandi, and changes the site's address. The returned test waits until the hosts follow.
func (s *suite) beginDynamicDNS() func(*suite) {
	const example, first, second = "dynamic-dns", "93.184.215.14", "93.184.215.15"
	defer s.describeFailure(example)
	gandi, err := ganditest.New(ganditest.Options{Domains: []string{"dynamic.example"}, Token: release.GandiToken}.WithQuota())
	s.must(err)
	s.Cleanup(func() { _ = gandi.Close() })
	record := func(name, typ, value string) ganditest.Record {
		return ganditest.Record{Name: name, Type: typ, TTL: 300, Values: []string{value}}
	}
	ofOthers := []ganditest.Record{
		record("@", "MX", "10 mail.example.net."), record("nas", "A", first),
		record("other", "A", first), record("_owner-a.other", "TXT", strconv.Quote(ownedBy("cottage"))),
	}
	ipv6 := record("home", "AAAA", "2001:db8::14")
	for _, r := range append(ofOthers, ipv6, record("home", "A", first), record("@", "A", first), record("*", "A", "93.184.215.13")) {
		gandi.Put("dynamic.example", r)
	}
	expectUnchanged := func(s *suite, records ...ganditest.Record) {
		for _, r := range records {
			isSame := func(now ganditest.Record) bool {
				return now.Name == r.Name && now.Type == r.Type && slices.Equal(now.Values, r.Values)
			}
			if !slices.ContainsFunc(gandi.Records("dynamic.example"), isSame) {
				s.Errorf("the zone has lost %v", r)
			}
		}
	}
	server := s.serveAddresses(func(name string) []string {
		for _, r := range gandi.Records("dynamic.example") {
			if strings.TrimPrefix(r.Name+".dynamic.example.", "@.") == name && r.Type == "A" {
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

	taken := s.installAndTakeOver(release.Scenario{Namespace: example, Example: example, Set: []string{
		`webhook.zones=["dynamic.example"]`, `webhook.hosts=["home.dynamic.example","dynamic.example","*.dynamic.example"]`,
		fmt.Sprintf(`webhook.backend.gandi.endpoint=%q`, s.serveToPods(ca, gandi)),
		fmt.Sprintf(`webhook.config.targets.custom-ip.wanIP.detect.sources=["a=%s","b=%s","c=%s"]`, provider(), provider(), provider()),
		`webhook.webhook.env=[{"name":"SSL_CERT_FILE","value":"/etc/spokedns-secrets/gandi/ca.crt"}]`,
	}}, "home.dynamic.example", "dynamic.example", "*.dynamic.example")
	s.find(taken, `home.dynamic.example AAAA 2001:db8::14 stays`)
	s.find(taken, `\*.dynamic.example +93.184.215.13 → `+first)
	s.ingress("blog.dynamic.example", "traefik", "192.168.1.10")
	s.awaitAnswers(server, answers{"home.dynamic.example A": first, "blog.dynamic.example A": first})
	explained := s.kubectl("exec", "--namespace", example, "deploy/dns-webhook", "--", "/spokedns", "explain", "home.dynamic.example")
	if !strings.Contains(explained, "published") || strings.Contains(explained, "held") {
		s.Errorf("want a name that is published, and not held:\n%s", explained)
	}
	expectUnchanged(s, ipv6)
	s.find(s.spokedns(example, "doctor"), `WARN .* AAAA record that has no owner.* delete it`)
	gandi.Remove("dynamic.example", ipv6.Name, ipv6.Type)
	s.eventually(func(context.Context) error { // doctor reports the webhook's last listing
		if report := s.spokedns(example, "doctor"); strings.Contains(report, "AAAA record") {
			return fmt.Errorf("after the deletion: %s", report)
		}
		return nil
	})
	s.expectQuiet(example, "webhook")
	address.Store(second)

	return func(s *suite) {
		s.awaitAnswers(server, answers{
			"home.dynamic.example A": second, "blog.dynamic.example A": second, "dynamic.example A": second, "*.dynamic.example A": second,
		})
		expectUnchanged(s, ofOthers...)
	}
}
