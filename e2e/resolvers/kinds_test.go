package resolvers_test

import (
	"fmt"
	"strings"

	"github.com/miekg/dns"
)

// server is a name server for example.org and example.com.
type server interface {
	// publish creates names, or deletes those without a target.
	publish(targets names)
}

// kindsOfNames returns what a server publishes, and what clients must get.
func kindsOfNames() (targets, want names) {
	var large strings.Builder // does not fit into a UDP response
	for i := range 100 {
		fmt.Fprintf(&large, "10.2.0.%d ", i+1)
	}
	targets, want = names{}, names{}
	for _, kind := range []struct{ name, target, want string }{
		{"v4", "10.1.0.1", "10.1.0.1"},
		{"v6", "fd00::2", "fd00::2"},
		{"dual", "10.1.0.3 fd00::3", "10.1.0.3 fd00::3"},
		{"several", "10.1.0.4 10.1.0.5 10.1.0.6", "10.1.0.4 10.1.0.5 10.1.0.6"},
		{"large", large.String(), large.String()},
		{"second.example.com.", "10.1.0.7", "10.1.0.7"},
		{"x.below.empty", "10.1.0.8", "10.1.0.8"},
		{"deleted", "10.1.0.9", "10.1.0.9"},
		{"to-inside", "v4.example.org", "10.1.0.1"},
		{"to-second", "second.example.com", "10.1.0.7"},
		{"to-alias", "cloud.example.org", "198.51.100.7"},
		{"to-wildcard.example.com.", "a.apps.example.org", "10.1.0.10"},
		{"cloud", "lb.example.net", "198.51.100.7"},
		{"cloud-dual", "dual.example.net", "198.51.100.9 2001:db8::9"},
		{"cloud-chain", "cdn.example.net", "198.51.100.7"},
		{"cloud-large", "large.example.net", large.String()},
		{"cloud-missing", "missing.example.net", ""},
		{"out-and-back", "back.example.net", "10.1.0.1"},
		{"*.apps", "10.1.0.10", "10.1.0.10"},
		{"beside.apps", "10.1.0.11", "10.1.0.11"},
		{"*.cloud-apps", "lb.example.net", "198.51.100.7"},
		{"*.inside-apps", "v4.example.org", "10.1.0.1"},
		{"*.second-apps", "second.example.com", "10.1.0.7"},
	} {
		targets[kind.name], want[strings.Replace(kind.name, "*", "shop", 1)] = kind.target, kind.want
	}
	for _, name := range []string{"apps", "empty", "below.empty", "later", "later.below.missing"} {
		want[name] = ""
	}
	want["V4"] = want["v4"]
	want["lb.example.net."] = want["cloud"] // after an alias without an address, dnsmasq would deny the target, too
	return targets, want
}

// checkAllKinds checks what every server must do. It stops the pod's resolver.
func (n *network) checkAllKinds(s server) {
	targets, want := kindsOfNames()
	s.publish(targets)
	for _, resolver := range n.resolvers { // a resolver prefers the zone's own NS record to the delegation
		n.query("udp", resolver+":53", "example.org", dns.TypeNS)
	}
	n.expect(want)
	n.expectRotation("several", 3)
	n.expectNoOpenResolver()

	changes := names{"later": "10.1.0.20", "later.below.missing": "10.1.0.21", "deleted": ""}
	s.publish(changes)
	n.await(changes)
	n.expect(names{"cloud": want["cloud"], "shop.cloud-apps": want["cloud"]}) // the first answers have expired

	n.checkCycles(s)
	n.checkWithoutPodResolver(s)
}

// checkCycles checks that queries for cycles of aliases end, and do not affect other names.
func (n *network) checkCycles(s server) {
	s.publish(names{
		"cycle": "cycle.example.net", "after-cycle": "lb.example.net",
		"here": "there.example.com", "there.example.com.": "here.example.org",
		"*.ping": "a.pong.example.com", "*.pong.example.com.": "a.ping.example.org",
	})
	for _, name := range []string{"cycle", "here", "a.ping"} {
		n.query("udp", nameServer+":53", qualified(name), dns.TypeA)
	}
	n.awaitSilence()
	n.await(names{"after-cycle": "198.51.100.7", "after-cycle.second-apps": "10.1.0.7"})
}

// checkWithoutPodResolver checks that resolvers that follow aliases themselves do not depend on the pod's resolver.
func (n *network) checkWithoutPodResolver(s server) {
	s.publish(names{"unresolved": "lb2.example.net"})
	n.must(n.podResolver.Freeze())
	defer n.podResolver.Kill()
	delete(n.resolvers, "dnsmasq")
	n.await(names{"unresolved": "198.51.100.8"})
}
