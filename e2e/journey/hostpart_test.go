package journey_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The provider delegates a /56. Two Services keep their subnets and host parts in it, and a third only keeps its last 64 bits.
func hostsFollowThePrefix(t *testing.T, _ stack.IsolatedNetwork) {
	const first4, second4, third4 = "81.2.69.71", "81.2.69.72", "81.2.69.73"
	s := newFaultySite(t)
	dns := bind(s)
	s.mayReadLines()
	s.reportLine("fiber", lineState{v4: first4, prefix: "2a02:7:1:100::/56"})
	c := s.combining(`
fiber: {wanIP: {name: fiber}}
hosts: {hostPart: {prefix: fiber}}
flat: {hostPart: {prefix: fiber, length: 64}}
mail: {hostPart: {prefix: fiber, address: '0:0:0:5::25', length: 56}}`,
		[2]string{"mail", "mail"}, [2]string{"flat", "flat"}, [2]string{"*", "hosts"})
	s.apply(
		service{name: "shop", hosts: []string{"shop"}, at: []string{"10.1.0.10", "fd00:0:0:1::10"}},
		service{name: "git", hosts: []string{"git"}, at: []string{"10.1.0.11", "fd00:0:0:2::11"}},
		service{name: "flat", hosts: []string{"flat"}, at: []string{"10.1.0.12", "fd00:0:0:3::12"}},
		service{name: "mail", hosts: []string{"mail"}, at: []string{"10.1.0.13"}},
	)
	// start is the prefix up to the two digits of the subnet.
	awaitAddresses := func(v4, start string) {
		t.Helper()
		for host, rest := range map[string]string{"shop": "01::10", "git": "02::11", "flat": "00::12", "mail": "05::25"} {
			dns.answers(host, "A", v4)
			dns.answers(host, "AAAA", start+rest)
		}
	}
	s.startWebhook(stack.WebhookConfig{ConfigYAML: c.yaml(s)})
	s.startExternalDNS(stack.ExternalDNSConfig{Interval: onlyAtStart})
	awaitAddresses(first4, "2a02:7:1:1")
	s.awaitSyncs(stack.Loops{Applies: 1})

	s.reportLine("fiber", lineState{v4: first4, prefix: "2a02:7:2:200::/56"})
	awaitAddresses(first4, "2a02:7:2:2")

	// After a new connection, the IPv4 address is known before the prefix.
	s.reportLine("fiber", lineState{v4: second4, lostPrefix: true})
	awaitAddresses(second4, "2a02:7:2:2")
	if loops := s.loops(); loops.Begun != 1 {
		t.Errorf("external-dns synchronized %g times, want once, at the start", loops.Begun)
	}

	// Neither a synchronization nor a restart removes the records of the lost prefix.
	s.dns.Stop()
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-often"})
	s.restartWithoutWrites(c, "-again")
	awaitAddresses(second4, "2a02:7:2:2")

	s.reportLine("fiber", lineState{v4: third4, prefix: "2a02:7:3:300::/56"})
	awaitAddresses(third4, "2a02:7:3:3")
	s.explains("git", "target hosts", "the /56 of fiber")
	s.checkRunning()
}
