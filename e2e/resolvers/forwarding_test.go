package resolvers_test

import (
	"context"
	"net/netip"
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/e2e/stack"
)

func TestAForwardedZoneIsAnsweredWhileOneServerWorks(t *testing.T) {
	n := newNetwork(t)
	rule := corefile.Forward{Zones: []string{"example.org"}}
	const down = "10.53.0.17"
	failing := n.failingServers("example.org")
	for _, address := range []string{failing[0], down, failing[1], publicServer} {
		rule.Upstreams = append(rule.Upstreams, netip.MustParseAddrPort(address+":53"))
	}
	text, err := corefile.Edit(nil, []corefile.Forward{rule}, corefile.Site{Port: 1053, Version: corefile.Version{Major: 1, Minor: 15}})
	n.must(err)
	_, err = n.RunCoreDNS(t.Context(), "", "coredns", string(text), func(context.Context) error { return nil })
	n.must(err)
	n.must(stack.EventuallyAnswers(t.Context(), nameServer+":53", "blog.example.org", "A", "203.0.113.81"))
}
