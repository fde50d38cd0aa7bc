package journey_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

const thirdWAN4 = "149.112.112.10"

// onlyAtStart is an interval with which external-dns synchronizes only at its start, and so cannot cause later changes.
const onlyAtStart = time.Hour

// hundredHosts is an Ingress with a hundred hosts.
func hundredHosts(number int) ingress {
	shops := ingress{name: fmt.Sprintf("shops%d", number), class: "nginx", at: []string{"10.1.0.10"}}
	for n := range 100 {
		shops.hosts = append(shops.hosts, fmt.Sprintf("shop%d", 100*number+n))
	}
	return shops
}

// awaitSyncs waits until external-dns has had at least the given numbers of idle synchronizations and apply requests.
func (s *site) awaitSyncs(want stack.Loops) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		l, err := s.dns.Loops(ctx)
		if err != nil {
			return err
		}
		if l.Idle < want.Idle || l.Applies < want.Applies {
			return fmt.Errorf("external-dns has not synchronized yet: %+v", l)
		}
		return nil
	}))
}

// A thousand names follow the site's address, but another cluster's names in the same zone do not. This also works after a restart of the
// webhook and external-dns.
func TestFailoverNeedsNoSynchronization(t *testing.T) {
	t.Parallel()
	const names = 1000 // must match the Event below
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		// Failover is disabled in the other cluster, so only this cluster's webhook could change its names.
		other := newFaultySite(t)
		other.zone = s.zone
		other.apply(ingress{name: "theirs", class: "nginx", hosts: []string{"theirs"}, at: []string{"10.1.0.10"}})
		other.writeWAN(firstWAN4, noWAN6, time.Now())
		other.startWebhookAtWAN(atWAN{backend: svc.backend(s), options: "failover: false\n"})
		other.startExternalDNS(stack.ExternalDNSConfig{Owner: "other", Interval: onlyAtStart})
		dns.answers("theirs", "A", firstWAN4)

		// Two names have the site's address but must not follow it: the other cluster owns "theirs", and the rules keep the address of "admin".
		s.writeWAN(firstWAN4, noWAN6, time.Now())
		s.apply(
			ingress{name: "both", class: "nginx", hosts: []string{"theirs"}, at: []string{"10.1.0.10"}},
			ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{firstWAN4}},
		)
		for i := range names / 100 {
			s.apply(hundredHosts(i))
		}
		s.startAtWAN(atWAN{backend: svc.backend(s)}, stack.ExternalDNSConfig{Interval: onlyAtStart})
		last := fmt.Sprintf("shop%d", names-1)
		for _, host := range []string{"shop0", last, "admin"} {
			dns.answers(host, "A", firstWAN4)
		}
		s.awaitSyncs(stack.Loops{Applies: 1})

		var all []string
		for n := range names {
			all = append(all, fmt.Sprintf("shop%d", n))
		}
		took := s.changeWANAndWait(dns, secondWAN4, all...)
		t.Logf("%s: %d names follow the ConfigMap within %s", svc.name, names, took)
		dns.answersNow("theirs", "A", firstWAN4)
		dns.answersNow("admin", "A", firstWAN4)
		if left := s.metric("spokedns_failover_records_left"); left != 1 {
			t.Errorf("%g records are left to external-dns, want only that of the other cluster", left)
		}
		s.awaitEvent("Normal", "FailedOver", "1000 records")
		if loops := s.loops(); loops.Begun != 1 {
			t.Errorf("external-dns synchronized %g times, want once, at the start", loops.Begun)
		}

		// After a restart, external-dns has nothing to do, and failover still works.
		s.dns.Stop()
		s.webhook.Kill()
		s.startAtWAN(atWAN{backend: svc.backend(s)}, stack.ExternalDNSConfig{Name: "external-dns-again", Interval: onlyAtStart})
		s.awaitSyncs(stack.Loops{Idle: 1})
		if l := s.loops(); l.Applies != 0 {
			t.Errorf("after the failover external-dns had %g changes to make, want none", l.Applies)
		}
		s.changeWANAndWait(dns, thirdWAN4, "shop0", last)
		dns.answersNow("theirs", "A", firstWAN4)
		s.checkRunning()
	})
}

// changeWANAndWait changes the site's address and waits until the hosts have it.
func (s *site) changeWANAndWait(dns server, to string, hosts ...string) time.Duration {
	s.Helper()
	start := time.Now()
	s.writeWAN(to, noWAN6, start)
	for _, host := range hosts {
		s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error { return dns.compare(ctx, host, "A", []string{to}) }))
	}
	return time.Since(start)
}
