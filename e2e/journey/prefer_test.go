package journey_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Names move from Ingresses to HTTPRoutes while both exist, and back if a route is not ready. Every query in the meantime must return
// exactly one of the two addresses.
func TestNamesMoveToHTTPRoutes(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		const ingressIP, gatewayIP = "10.1.0.10", "10.1.0.20"
		const hostsOfIngress = 20
		const hostsOfRoute = 16 // the Gateway API allows at most 16
		var hosts []string
		for i := range 200 {
			hosts = append(hosts, fmt.Sprintf("h%d", i))
		}
		awaitAll := func(hosts []string, address string) {
			t.Helper()
			for _, host := range hosts {
				dns.answers(host, "A", address)
			}
		}

		var ingresses, routes []testObject
		for some := range slices.Chunk(hosts, hostsOfIngress) {
			ingresses = append(ingresses, ingress{name: some[0], class: "nginx", hosts: some, at: []string{ingressIP}})
		}
		for some := range slices.Chunk(hosts, hostsOfRoute) {
			routes = append(routes, httpRoute{name: some[0], gateway: "edge", hosts: some})
		}
		s.apply(ingresses...)
		s.start(setup{views: []view{{
			name: "public", backend: svc.backend(s), prefer: []string{"httproute", "ingress"}, rules: "- {match: {}, action: keep}",
		}}}, stack.ExternalDNSConfig{Sources: []string{"ingress", "gateway-httproute"}})
		awaitAll(hosts, ingressIP)

		ctx, stop := context.WithCancel(t.Context())
		wrongAnswer := make(chan error, 1)
		go func() { wrongAnswer <- dns.oneOf(ctx, noQueryPause, hosts, ingressIP, gatewayIP) }()

		// The names move only when the Gateway has an address.
		s.apply(gateway{name: "edge", class: "envoy"})
		s.apply(routes...)
		s.settle()
		awaitAll(hosts, ingressIP)
		s.apply(gateway{name: "edge", class: "envoy", at: []string{gatewayIP}})
		awaitAll(hosts, gatewayIP)

		// The names of a route return to their Ingress while the Gateway refuses the route.
		first := routes[0].(httpRoute)
		first.refused = true
		s.apply(first)
		awaitAll(first.hosts, ingressIP)
		first.refused = false
		s.apply(first)
		awaitAll(first.hosts, gatewayIP)

		s.remove(ingresses...)
		s.settle()
		awaitAll(hosts, gatewayIP)
		stop()
		if err := <-wrongAnswer; err != nil {
			t.Error(err)
		}
		s.checkRunning()
	})
}

// noQueryPause makes oneOf query as fast as the server answers.
const noQueryPause = 0

// oneOf queries the hosts until ctx ends, with a pause before each query. It returns an error unless each answer is exactly one of the
// addresses. If no addresses are given, the answers must be empty.
func (v server) oneOf(ctx context.Context, pause time.Duration, hosts []string, addresses ...string) error {
	wantRecords := 1
	if len(addresses) == 0 {
		wantRecords = 0
	}

	client := &dns.Client{}
	for queries := 0; ctx.Err() == nil; queries++ {
		time.Sleep(pause)
		host := v.name(hosts[queries%len(hosts)])
		in, _, err := client.ExchangeContext(ctx, new(dns.Msg).SetQuestion(dns.Fqdn(host), dns.TypeA), v.addr)
		if err != nil {
			continue // a failed query does not mean that the name is missing
		}
		var got []string
		for _, rr := range in.Answer {
			if a, ok := rr.(*dns.A); ok {
				got = append(got, a.A.String())
			}
		}
		hasOtherAddress := len(got) > 0 && !slices.Contains(addresses, got[0])
		if len(got) != wantRecords || hasOtherAddress {
			return fmt.Errorf("query %d for %s was answered with %s and %q, must be one of %q",
				queries, host, dns.RcodeToString[in.Rcode], got, addresses)
		}
	}
	return nil
}
