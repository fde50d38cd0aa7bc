package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// With keepIPv6, a rewritten name keeps the object's IPv6 address if that is public, and otherwise gets the hub's. The address of a dropped
// object with the same host is never published.
func TestKeepIPv6(t *testing.T) {
	const (
		public6  = "2001:db8:1::1"
		dropped6 = "2001:db8:2::2"
		hub4     = "A 203.0.113.10"
		hub6     = "AAAA 2001:db8::10"
	)
	config := oneView(
		policy.Rule{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop},
		policy.Rule{Action: policy.Rewrite, Target: "hub", KeepIPv6: true},
	)
	config.Targets = tree.Targets{"hub": {Static: []string{"203.0.113.10", "2001:db8::10"}}}
	for address, want := range map[string]string{public6: "AAAA " + public6, "fd00::1": hub6, "fe80::1": hub6} {
		c := ingress("a/www", "nginx", wwwHost, "10.0.0.1", address)
		dropped := ingress("b/www", "internal", wwwHost, dropped6)
		v6 := ep("www.example.org AAAA "+address, from("ingress/a/www"))
		v6.Targets = append(v6.Targets, dropped6) // external-dns merges the targets of both Ingresses
		r := adjust(t, config, policy.Facts{Claims: objects(c, dropped)}, ep("www.example.org A 10.0.0.1", from("ingress/a/www")), v6)
		same(t, r.Endpoints, wants(hub4, want))
	}
}

// The object's IPv6 address does not wait for the site's.
func TestKeepIPv6AtASite(t *testing.T) {
	config := atSite()
	config.Views[0].Rules[0].KeepIPv6 = true
	unknownIPv6 := tree.Family{IsUnknown: true}
	facts := policy.Facts{Targets: sites(config, known("198.51.100.7"), unknownIPv6)}
	r := adjust(t, config, facts, ep("www.example.org AAAA 2001:db8:1::1", from("ingress/a/www")))
	same(t, r.Endpoints, wants("A 198.51.100.7", "AAAA 2001:db8:1::1"))
}

// A rule with wildcard: true drops only the wildcard name, and one with wildcard: false only the ordinary name.
func TestMatchWildcard(t *testing.T) {
	for dropsWildcards, want := range map[bool]string{true: wwwHost, false: "*.apps.example.org"} {
		config := oneView(policy.Rule{Match: policy.Match{Wildcard: &dropsWildcards}, Action: policy.Drop}, policy.Rule{Action: policy.Keep})
		r := adjust(t, config, policy.Facts{}, ep("www.example.org A 10.0.0.1"), ep("*.apps.example.org A 10.0.0.1"))
		same(t, r.Endpoints, eps(ep(want+" A 10.0.0.1")))
	}
}

func TestWhoseIPv6AddressesAreKept(t *testing.T) {
	checkRecords(t, map[string]situation{
		"those of nodes beside a TXT record": {
			rules: dropB + "," + keepingIPv6, objects: "service/a/x; crd/b/x {beside: [HOST], others: {HOST: [TXT hello]}}",
			reported: "service/a/x 2001:db8::1", want: "service/a/x 203.0.113.10; service/a/x 2001:db8::1",
		},
		"not those of an undecided object": {
			rules:    "{match: {ingressClasses: [wan]}, action: rewrite, target: hub, keepIPv6: true}",
			objects:  "ingress/a/x 10.0.0.1 {ingressClass: wan}; ingress/b/x 2001:db8::2 {unknown: forbidden}",
			reported: "ingress/a/x 10.0.0.1; ingress/b/x 2001:db8::2", want: "ingress/a/x 203.0.113.10",
		},
	})
}
