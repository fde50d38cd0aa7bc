package journey_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Objects are deleted and restored, replaced, or rejected by their Gateway for a while. external-dns stops requesting their names, but the
// names must keep resolving. The name of an object that stays deleted is removed after 30 seconds.
func TestNamesAreKeptWhileObjectsAreBrieflyMissing(t *testing.T) {
	t.Parallel()
	const deleteAfter = 30 * time.Second // the default
	const missingFor = 20 * time.Second
	const tolerance = time.Second
	s := newFaultySite(t)
	dns := bind(s)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: "- action: keep"}}},
		stack.ExternalDNSConfig{Sources: []string{"ingress", "gateway-httproute"}})
	ingressOf := func(name string) ingress {
		return ingress{name: name, class: "nginx", hosts: []string{name}, at: []string{"10.1.0.10"}}
	}
	refusedRoute := httpRoute{name: "refused", gateway: "edge", hosts: []string{"refused"}}
	replacement := httpRoute{name: "swapped", gateway: "edge", hosts: []string{"swapped"}}

	edge := gateway{name: "edge", class: "envoy", at: []string{"10.1.0.20"}}
	s.apply(edge, refusedRoute, ingressOf("restored"), ingressOf("swapped"), ingressOf("gone"))
	names := map[string]string{"refused": "10.1.0.20", "restored": "10.1.0.10", "swapped": "10.1.0.10"}
	for name, address := range names {
		dns.answers(name, "A", address)
	}
	dns.answers("gone", "A", "10.1.0.10")
	s.settle()

	refusedRoute.refused = true
	replacement.refused = true
	s.remove(ingressOf("restored"), ingressOf("swapped"), ingressOf("gone"))
	begun := time.Now()
	s.apply(refusedRoute, replacement)
	for time.Since(begun) < missingFor {
		for name, address := range names {
			dns.answersNow(name, "A", address)
		}
		time.Sleep(200 * time.Millisecond)
	}

	refusedRoute.refused = false
	replacement.refused = false
	s.apply(refusedRoute, replacement, ingressOf("restored"))
	dns.answers("swapped", "A", "10.1.0.20")
	dns.awaitNoRecords("gone", "A")
	if elapsed := time.Since(begun); elapsed < deleteAfter-tolerance {
		t.Errorf("a name is gone %v after its object", elapsed)
	}
	dns.answersNow("refused", "A", "10.1.0.20")
	dns.answersNow("restored", "A", "10.1.0.10")
	s.checkRunning()
}
