package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
)

func TestKeepIPv6(t *testing.T) {
	const (
		own   = "2001:db8:1::1"
		other = "2001:db8:2::2"
		hub4  = "A 203.0.113.10"
		hub6  = "AAAA 2001:db8::10"
	)
	config := oneView(
		policy.Rule{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop},
		policy.Rule{Action: policy.Rewrite, Target: "hub", KeepIPv6: true},
	)
	config.Targets = map[string]policy.Target{"hub": {Static: []string{"203.0.113.10", "2001:db8::10"}}}
	for address, want := range map[string]string{own: "AAAA " + own, "fd00::1": hub6, "fe80::1": hub6} {
		c := ingress("a/www", "nginx", wwwHost, "10.0.0.1", address)
		dropped := ingress("b/www", "internal", wwwHost, other)
		v6 := ep("www.example.org AAAA "+address, from("ingress/a/www"))
		v6.Targets = append(v6.Targets, other)
		r := adjust(t, config, policy.Facts{Claims: objects(c, dropped)}, ep("www.example.org A 10.0.0.1", from("ingress/a/www")), v6)
		same(t, r.Endpoints, wants(hub4, want))
	}
}

// The object's IPv6 address does not wait for the site's.
func TestKeepIPv6AtASite(t *testing.T) {
	config := atSite()
	config.Views[0].Rules[0].KeepIPv6 = true
	facts := policy.Facts{Site: sites(known("198.51.100.7"), policy.Reading{})}
	r := adjust(t, config, facts, ep("www.example.org AAAA 2001:db8:1::1", from("ingress/a/www")))
	same(t, r.Endpoints, wants("A 198.51.100.7", "AAAA 2001:db8:1::1"))
}

func TestMatchWildcard(t *testing.T) {
	for dropsWildcards, want := range map[bool]string{true: wwwHost, false: "*.apps.example.org"} {
		config := oneView(policy.Rule{Match: policy.Match{Wildcard: &dropsWildcards}, Action: policy.Drop}, policy.Rule{Action: policy.Keep})
		r := adjust(t, config, policy.Facts{}, ep("www.example.org A 10.0.0.1"), ep("*.apps.example.org A 10.0.0.1"))
		same(t, r.Endpoints, eps(ep(want+" A 10.0.0.1")))
	}
}
