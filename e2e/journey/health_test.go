package journey_test

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The states for setPodsReady.
const podsAreReady, podsAreNotReady = true, false

// setPodsReady writes a Service's EndpointSlice, as the cluster's controllers would.
func (s *site) setPodsReady(service string, ready bool) {
	s.Helper()
	s.must(s.shared.api.ApplyYAML(s.ctx, fmt.Sprintf(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: %s, name: %s-1, labels: {kubernetes.io/service-name: %[2]s}}
addressType: IPv4
endpoints: [{addresses: [10.0.0.1], conditions: {ready: %t}}]
`, s.ns, service, ready)))
}

// Three clusters share a name, and their external-dns instances synchronize only at the start. One cluster loses its pods, one joins
// without ready pods, and one loses its connection to the DNS server. Each is missing from the answer until it recovers.
func TestAnswersFollowReadiness(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, blue *site, svc dnsService, dns server) {
		const blueIP, greenIP, redIP = "203.0.113.1", "203.0.113.2", "203.0.113.3"
		green, red := newFaultySite(t), newFaultySite(t)
		green.zone, red.zone = blue.zone, blue.zone
		blue.hasFaults = true // it loses the connection to the server
		start := func(s *site, owner, address, backend string) {
			s.Helper()
			config := setup{
				// One API server simulates all clusters, so each sees the Services of the others.
				views: []view{{
					name:    "public",
					backend: backend,
					rules:   "- {match: {namespaces: [" + s.ns + "]}, action: keep, share: true, ready: true, ttl: 2s}\n- {action: drop}",
				}},
				options: "rails: {leaveOutAfter: 1m}\n" +
					"externalDNS: {txtOwnerID: " + owner + ", txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n" +
					"externalDNSFilters: {namespaces: [" + s.ns + "]}\n",
			}
			s.apply(service{name: "shop", hosts: []string{"shop"}, at: []string{address}})
			s.startWebhook(stack.WebhookConfig{ConfigYAML: config.yaml(s)})
			s.startExternalDNS(stack.ExternalDNSConfig{Owner: owner, Interval: onlyAtStart})
		}

		bluesLinkToDNS := newProxy(blue, svc.address(blue))
		blue.setPodsReady("shop", podsAreReady)
		green.setPodsReady("shop", podsAreReady)
		start(blue, "blue", blueIP, svc.backendVia(blue, bluesLinkToDNS.address))
		dns.answers("shop", "A", blueIP)
		start(green, "green", greenIP, svc.backend(green))
		dns.answers("shop", "A", blueIP, greenIP)

		green.setPodsReady("shop", podsAreNotReady)
		dns.answers("shop", "A", blueIP)
		green.setPodsReady("shop", podsAreReady)
		dns.answers("shop", "A", blueIP, greenIP)

		red.setPodsReady("shop", podsAreNotReady)
		start(red, "red", redIP, svc.backend(red))
		red.awaitSyncs(stack.Loops{Applies: 1})
		dns.answersNow("shop", "A", blueIP, greenIP)
		red.setPodsReady("shop", podsAreReady)
		dns.answers("shop", "A", blueIP, greenIP, redIP)

		bluesLinkToDNS.stalled.Store(true)
		dns.answers("shop", "A", greenIP, redIP)
		bluesLinkToDNS.stalled.Store(false)
		dns.answers("shop", "A", blueIP, greenIP, redIP)

		blue.setPodsReady("shop", podsAreNotReady)
		green.setPodsReady("shop", podsAreNotReady)
		dns.answers("shop", "A", redIP)
		red.setPodsReady("shop", podsAreNotReady)
		for range 15 { // the answer must not be empty, although no cluster is ready
			time.Sleep(time.Second)
			if got, err := stack.Query(t.Context(), dns.addr, dns.name("shop"), "A"); err != nil || len(got) == 0 {
				t.Errorf("want an answer although no cluster is ready, got %q, %v", got, err)
			}
		}
		for _, s := range []*site{blue, green, red} {
			s.checkRunning()
		}
	})
}

// listen listens on a TCP address until the test ends.
func (s *site) listen(address string) net.Listener {
	s.Helper()
	l, err := new(net.ListenConfig).Listen(s.ctx, "tcp", address)
	s.must(err)
	s.Cleanup(func() { _ = l.Close() })
	return l
}

// Both addresses of the hub fail, one after the other. external-dns synchronizes only at the start.
func TestFailedHubAddressIsRemoved(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		one := s.listen("127.0.0.2:0")
		_, port, _ := net.SplitHostPort(one.Addr().String())
		two := s.listen("127.0.0.3:" + port)
		s.apply(hundredHosts(0))
		s.start(setup{
			views:   []view{{name: "public", backend: svc.backend(s), rules: "- {action: rewrite, target: hub, ttl: 2s}"}},
			hub:     []string{"127.0.0.2", "127.0.0.3"},
			check:   "{tcp: " + port + ", every: 1s}",
			options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\n",
		}, stack.ExternalDNSConfig{Interval: onlyAtStart})
		dns.answers("shop0", "A", "127.0.0.2", "127.0.0.3")

		s.must(two.Close())
		for _, host := range []string{"shop0", "shop99"} {
			dns.answers(host, "A", "127.0.0.2")
		}
		s.must(one.Close()) // the last address is never removed
		dns.answersNow("shop0", "A", "127.0.0.2")
		if loops := s.loops(); loops.Begun != 1 {
			t.Errorf("external-dns synchronized %g times, want once, at the start", loops.Begun)
		}
		s.checkRunning()

		// The addresses return in the first synchronization after their delay.
		s.dns.Stop()
		s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-again"})
		s.listen("127.0.0.2:" + port)
		s.listen("127.0.0.3:" + port)
		dns.answers("shop0", "A", "127.0.0.2", "127.0.0.3")
	})
}
