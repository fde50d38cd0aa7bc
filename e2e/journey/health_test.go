package journey_test

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// pods makes what is behind a Service ready or not, as the cluster's controllers would say it.
func (s *site) pods(service string, ready bool) {
	s.Helper()
	s.must(s.shared.api.ApplyYAML(s.ctx, fmt.Sprintf(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: %s, name: %s-1, labels: {kubernetes.io/service-name: %[2]s}}
addressType: IPv4
endpoints: [{addresses: [10.0.0.1], conditions: {ready: %t}}]
`, s.ns, service, ready)))
}

// Three clusters have one name, and an external-dns each that looks once in ten minutes. One loses its pods, one is new, and one loses its
// line to the DNS server: the others are answered, until it is back.
func TestAnswersFollowReadiness(t *testing.T) {
	t.Parallel()
	inEveryHome(t, func(t *testing.T, blue *site, home home, dns server) {
		green, red := newSite(t), newSite(t)
		green.zone, red.zone = blue.zone, blue.zone
		start := func(s *site, owner, address, backend string) {
			s.Helper()
			config := setup{
				// One API server stands for all clusters, and each sees the Services of the others.
				views: []view{{
					name:    "public",
					backend: backend,
					rules:   "- {match: {namespaces: [" + s.ns + "]}, action: keep, share: true, ready: true, ttl: 2s}\n- {action: drop}",
				}},
				options: "rails: {leaveOutAfter: 1m}\n" +
					"externalDNS: {txtOwnerID: " + owner + ", txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n",
			}
			s.apply(service{name: "shop", hosts: []string{"shop"}, at: []string{address}})
			s.startWebhook(stack.WebhookConfig{ConfigYAML: config.yaml(s)})
			s.startExternalDNS(stack.ExternalDNSConfig{Owner: owner, Interval: rarely})
		}
		line := newLine(blue, home.address(blue))
		blue.pods("shop", true)
		green.pods("shop", true)
		start(blue, "blue", "203.0.113.1", home.over(blue, line.address))
		dns.answers("shop", "A", "203.0.113.1")
		start(green, "green", "203.0.113.2", home.backend(green))
		dns.answers("shop", "A", "203.0.113.1", "203.0.113.2")

		green.pods("shop", false)
		dns.answers("shop", "A", "203.0.113.1")
		green.pods("shop", true)
		dns.answers("shop", "A", "203.0.113.1", "203.0.113.2")

		red.pods("shop", false)
		start(red, "red", "203.0.113.3", home.backend(red))
		red.looked(0, 1)
		dns.holds("shop", "A", "203.0.113.1", "203.0.113.2")
		red.pods("shop", true)
		dns.answers("shop", "A", "203.0.113.1", "203.0.113.2", "203.0.113.3")

		line.silent.Store(true)
		dns.answers("shop", "A", "203.0.113.2", "203.0.113.3")
		line.silent.Store(false)
		dns.answers("shop", "A", "203.0.113.1", "203.0.113.2", "203.0.113.3")
		blue.pods("shop", false)
		green.pods("shop", false)
		dns.answers("shop", "A", "203.0.113.3")
		red.pods("shop", false)
		for range 15 { // an answer stays, although nobody is ready
			time.Sleep(time.Second)
			if got, err := stack.Query(t.Context(), dns.addr, dns.name("shop"), "A"); err != nil || len(got) == 0 {
				t.Errorf("nobody is ready: %q, %v", got, err)
			}
		}
		for _, s := range []*site{blue, green, red} {
			s.alive()
		}
	})
}

// listen takes connections at an address until the test ends.
func (s *site) listen(address string) net.Listener {
	s.Helper()
	l, err := new(net.ListenConfig).Listen(s.ctx, "tcp", address)
	s.must(err)
	s.Cleanup(func() { _ = l.Close() })
	return l
}

// A hub has two addresses, of which one fails and comes back, while external-dns looks once in ten minutes.
func TestAnAddressOfTheHubFails(t *testing.T) {
	t.Parallel()
	inEveryHome(t, func(t *testing.T, s *site, home home, dns server) {
		one := s.listen("127.0.0.2:0")
		_, port, _ := net.SplitHostPort(one.Addr().String())
		two := s.listen("127.0.0.3:" + port)
		s.apply(hundredHosts(0))
		s.start(setup{
			views: []view{{name: "public", backend: home.backend(s), rules: "- {action: rewrite, target: hub, ttl: 2s}"}},
			hub:   []string{"127.0.0.2", "127.0.0.3"}, check: "{tcp: " + port + ", every: 1s}",
			options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\n",
		}, stack.ExternalDNSConfig{Interval: rarely})
		dns.answers("shop0", "A", "127.0.0.2", "127.0.0.3")
		s.must(two.Close())
		for _, host := range []string{"shop0", "shop99"} {
			dns.answers(host, "A", "127.0.0.2")
		}
		s.must(one.Close()) // the last one stays
		dns.holds("shop0", "A", "127.0.0.2")
		if loops := s.loops(); loops.Begun != 1 {
			t.Errorf("external-dns looked %g times, want once, at the start", loops.Begun)
		}
		s.alive()
	})
}
