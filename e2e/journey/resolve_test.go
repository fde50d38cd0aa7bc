package journey_test

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The host names of two load balancers.
const edgeHost, ownHost = "edge.cloud.example.net", "own.cloud.example.net"

// The apex has the addresses of a Service's host name, and the other names those of their own object.
func namesFollowAHostName(t *testing.T, _ stack.IsolatedNetwork) {
	s := newFaultySite(t)
	dns := bind(s)
	upstream := s.startUpstream()
	upstream.set(edgeHost, "pool.cloud.example.net", "81.2.69.41", "81.2.69.42", "2a02:4::41")
	upstream.set(ownHost, "81.2.69.43")
	c := s.combining(`
edge: {service: {namespace: `+s.ns+`, name: edge}}
balancer: {resolve: {target: edge, nameServers: ['`+upstream.addr+`']}}
own: {resolve: {nameServers: ['`+upstream.addr+`']}}`,
		[2]string{"@", "balancer"}, [2]string{"*", "own"})
	s.apply(
		service{name: "edge", at: []string{edgeHost}},
		ingress{name: "shop", class: "nginx", hosts: []string{"@", "shop"}, at: []string{ownHost}},
		ingress{name: "plain", class: "nginx", hosts: []string{"plain"}, at: []string{"81.2.69.49"}},
	)
	s.start(c, stack.ExternalDNSConfig{})
	dns.answers("@", "A", "81.2.69.41", "81.2.69.42")
	dns.answers("@", "AAAA", "2a02:4::41")
	dns.answers("shop", "A", "81.2.69.43")
	dns.checkNoRecords("shop", "CNAME")
	dns.answers("plain", "A", "81.2.69.49")
	s.explains("@", edgeHost)

	upstream.set(edgeHost, "81.2.69.44")
	upstream.set(ownHost, "81.2.69.45")
	dns.answers("@", "A", "81.2.69.44")
	dns.awaitNoRecords("@", "AAAA")
	dns.answers("shop", "A", "81.2.69.45")

	// A failed lookup is reported, and the addresses stay, also in a process that has never had an answer.
	upstream.setFailing(true)
	s.awaitOutput("spokedns doctor", `(WARN|FAIL) .*`+edgeHost+`.*SERVFAIL`)
	s.restartWithoutWrites(c, "-again")
	dns.answersNow("@", "A", "81.2.69.44")
	dns.answersNow("shop", "A", "81.2.69.45")

	upstream.set(edgeHost, "81.2.69.46")
	upstream.set(ownHost, "81.2.69.47")
	upstream.setFailing(false)
	dns.answers("@", "A", "81.2.69.46")
	dns.answers("shop", "A", "81.2.69.47")
	s.checkRunning()
}

// One host name gets a private address, which only the internal view may have. Another one is an alias of the name that it should serve.
func badAnswersAreNotPublished(t *testing.T, _ stack.IsolatedNetwork) {
	const public4, private4, loopHost = "81.2.69.51", "10.1.0.51", "loop.cloud.example.net"
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	upstream := s.startUpstream()
	upstream.set(ownHost, public4)
	upstream.set(loopHost, s.name("loop"), "81.2.69.52")
	c := s.combining("own: {resolve: {nameServers: ['"+upstream.addr+"']}}", [2]string{"*", "own"})
	c.views = append(c.views, view{name: "internal", backend: s.etcd(), rules: c.views[0].rules})
	s.apply(
		ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{ownHost}},
		ingress{name: "loop", class: "nginx", hosts: []string{"loop"}, at: []string{loopHost}},
	)
	s.start(c, stack.ExternalDNSConfig{})
	public.answers("shop", "A", public4)
	internal.answers("shop", "A", public4)
	s.explains("loop", "itself")

	upstream.set(ownHost, private4)
	internal.answers("shop", "A", private4)
	s.explains("shop", "held in view public", "DNS answers with "+private4)
	s.settle()
	public.answersNow("shop", "A", public4)
	public.checkNoRecords("loop", "A")
	internal.checkNoRecords("loop", "A")

	upstream.set(ownHost, "81.2.69.53")
	public.answers("shop", "A", "81.2.69.53")
	s.checkRunning()
}

// Each answer has two of the three addresses of a load balancer.
func rotatingAnswersCauseNoWrites(t *testing.T, _ stack.IsolatedNetwork) {
	const one, two, three, replacement = "81.2.69.61", "81.2.69.62", "81.2.69.63", "81.2.69.64"
	s := newSite(t)
	dns := bind(s)
	upstream := s.startUpstream()
	upstream.rotate(ownHost, []string{one, two}, []string{three, two}, []string{one, three})
	s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{ownHost}})
	s.start(s.combining("own: {resolve: {nameServers: ['"+upstream.addr+"']}}", [2]string{"*", "own"}), stack.ExternalDNSConfig{})
	upstream.awaitLookups(ownHost, 6) // the first changes look like ordinary ones
	s.settle()

	before := dns.serial()
	upstream.awaitLookups(ownHost, 6)
	if after := dns.serial(); after != before {
		t.Errorf("two more rounds of the same answers have changed the zone %d times", after-before)
	}
	if got, err := stack.Query(s.ctx, dns.addr, s.name("shop"), "A"); err != nil || len(got) < 2 {
		t.Errorf("shop has the addresses %q, want at least those of one answer: %v", got, err)
	}

	upstream.set(ownHost, replacement)
	dns.answers("shop", "A", replacement)
	s.checkRunning()
}
