package journey_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// A load balancer alternates between an address and a host name, so that A and CNAME records replace each other. A client that queries
// continuously must never get an empty answer.
func TestSwitchBetweenAddressAndNameWithoutAGap(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, nameServer server) {
		s.start(setup{views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}, stack.ExternalDNSConfig{})
		admin := ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}}
		s.apply(admin)
		nameServer.answers("admin", "A", "10.1.0.11")
		s.settle()

		ctx, stop := context.WithCancel(t.Context())
		gap := make(chan error, 1)
		go func() { gap <- nameServer.watchForGap(ctx, "admin") }()
		for range 3 {
			admin.at = []string{"lb.cloud.example.net"}
			s.apply(admin)
			nameServer.answers("admin", "CNAME", "lb.cloud.example.net")
			nameServer.awaitNoRecords("admin", "A")
			admin.at = []string{"10.1.0.11"}
			s.apply(admin)
			nameServer.answers("admin", "A", "10.1.0.11")
			nameServer.awaitNoRecords("admin", "CNAME")
		}
		stop()
		if err := <-gap; err != nil {
			t.Error(err)
		}
		s.settle()
	})
}

// watchForGap queries the host's A records until ctx ends, and returns an error if an answer is empty.
func (v server) watchForGap(ctx context.Context, host string) error {
	client := &dns.Client{}
	for queries := 1; ctx.Err() == nil; queries++ {
		query := new(dns.Msg).SetQuestion(dns.Fqdn(v.name(host)), dns.TypeA)
		in, _, err := client.ExchangeContext(ctx, query, v.addr)
		if err != nil {
			continue // a failed query does not mean that the name is missing
		}
		if in.Rcode != dns.RcodeSuccess || len(in.Answer) == 0 {
			return fmt.Errorf("query %d for %s was answered with %s and %d records",
				queries, v.name(host), dns.RcodeToString[in.Rcode], len(in.Answer))
		}
	}
	return nil
}
