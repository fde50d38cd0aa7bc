package policy_test

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

func TestAddressesOfANameAreDecidedTogether(t *testing.T) {
	const (
		v4   = "203.0.113.10"
		both = "203.0.113.10 2001:db8::10"
		name = "hub.example.net"
	)

	for _, tt := range []struct {
		name, target string
		in, want     []*endpoint.Endpoint
	}{
		{
			name:   "a v4 hub removes the AAAA",
			target: v4,
			in:     eps(ep("www.example.org A 10.0.0.1"), ep("www.example.org AAAA fd00::1")),
			want:   eps(ep("www.example.org A 203.0.113.10")),
		},
		{
			name:   "a lone AAAA becomes an A",
			target: v4,
			in:     eps(ep("www.example.org AAAA fd00::1")),
			want:   eps(ep("www.example.org A 203.0.113.10")),
		},
		{
			name:   "a dual-stack hub publishes both",
			target: both,
			in:     eps(ep("www.example.org A 10.0.0.1")),
			want:   eps(ep("www.example.org A 203.0.113.10"), ep("www.example.org AAAA 2001:db8::10")),
		},
		{
			name:   "a load balancer's name becomes addresses without alias",
			target: both,
			in:     eps(ep("www.example.org CNAME lb.example.net", prop("alias", "true"), prop("webhook/weight", "5"))),
			want: eps(ep("www.example.org A 203.0.113.10", prop("webhook/weight", "5")),
				ep("www.example.org AAAA 2001:db8::10", prop("webhook/weight", "5"))),
		},
		{
			name:   "a hub with a name replaces addresses",
			target: name,
			in:     eps(ep("www.example.org A 10.0.0.1"), ep("www.example.org AAAA fd00::1")),
			want:   eps(ep("www.example.org CNAME hub.example.net")),
		},
		{
			name:   "the lowest TTL stays",
			target: both,
			in:     eps(ep("www.example.org A 10.0.0.1", ttl(60)), ep("www.example.org AAAA fd00::1", ttl(30))),
			want:   eps(ep("www.example.org A 203.0.113.10", ttl(30)), ep("www.example.org AAAA 2001:db8::10", ttl(30))),
		},
		{
			name:   "other types pass",
			target: v4,
			in:     eps(ep("www.example.org A 10.0.0.1"), ep("www.example.org MX 10.mx.example.org"), ep(`www.example.org TXT "v=spf1"`)),
			want:   eps(ep("www.example.org A 203.0.113.10"), ep("www.example.org MX 10.mx.example.org"), ep(`www.example.org TXT "v=spf1"`)),
		},
		{
			name:   "other types alone get no address",
			target: v4,
			in:     eps(ep("_sip._tcp.example.org SRV 10")),
			want:   eps(ep("_sip._tcp.example.org SRV 10")),
		},
		{
			name:   "each set identifier by itself",
			target: v4,
			in:     eps(ep("www.example.org A 10.0.0.1", id("blue")), ep("www.example.org AAAA fd00::1", id("green"))),
			want:   eps(ep("www.example.org A 203.0.113.10", id("blue")), ep("www.example.org A 203.0.113.10", id("green"))),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			config := oneView(policy.Rule{Action: policy.Rewrite, Target: "hub"})
			config.Targets["hub"] = tree.Target{Static: strings.Fields(tt.target)}
			same(t, adjust(t, config, policy.Facts{}, tt.in...).Endpoints, tt.want)
		})
	}
}

// Kept targets are published in canonical form, as far as DNS allows them together.
func TestKeptTargetsAreCanonical(t *testing.T) {
	for _, tt := range []struct {
		name     string
		in, want []*endpoint.Endpoint
	}{
		{
			name: "canonical names and addresses",
			in:   eps(ep("WWW.Example.org. AAAA FD00:0::0001 fd00::2"), ep(`\052.example.org CNAME LB.example.net.`)),
			want: eps(ep("*.example.org CNAME lb.example.net"), ep("www.example.org AAAA fd00::1 fd00::2")),
		},
		{
			name: "endpoints of one record are merged",
			in: eps(ep("www.example.org A 10.0.0.2", ttl(300), from("service/b/x")),
				ep("www.example.org A 10.0.0.1", ttl(60), from("ingress/a/x"))),
			want: eps(ep("www.example.org A 10.0.0.1 10.0.0.2", ttl(60), from("ingress/a/x"))),
		},
		{
			name: "a CNAME has one target",
			in:   eps(ep("www.example.org CNAME b.example.net"), ep("www.example.org CNAME a.example.net")),
			want: eps(ep("www.example.org CNAME a.example.net")),
		},
		{
			name: "a CNAME is not published beside addresses",
			in:   eps(ep("www.example.org CNAME b.example.net"), ep("www.example.org A 10.0.0.1")),
			want: eps(ep("www.example.org A 10.0.0.1")),
		},
		{
			name: "outside the zones only overrides are removed",
			in:   eps(ep("www.badexample.org A 10.0.0.1", prop("webhook/target", "hub"), prop("webhook/x", "y"))),
			want: eps(ep("www.badexample.org A 10.0.0.1", prop("webhook/x", "y"))),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			same(t, adjust(t, oneView(), policy.Facts{}, tt.in...).Endpoints, tt.want)
		})
	}
}

// The TTL of a rule replaces the record's own. That of the view is for records without one.
func TestTTLOfARuleHasPriority(t *testing.T) {
	view := func(rule policy.Rule) policy.Config {
		c := oneView(rule)
		c.Views[0].TTL = 5 * time.Minute
		return c
	}

	keep := policy.Rule{Action: policy.Keep}
	minute := policy.Rule{Action: policy.Keep, TTL: time.Minute}
	for _, tt := range []struct {
		name     string
		rule     policy.Rule
		in, want *endpoint.Endpoint
	}{
		{"the view's", keep, ep("www.example.org A 10.0.0.1"), ep("www.example.org A 10.0.0.1", ttl(300))},
		{"its own", keep, ep("www.example.org A 10.0.0.1", ttl(30)), ep("www.example.org A 10.0.0.1", ttl(30))},
		{"the rule's", minute, ep("www.example.org A 10.0.0.1", ttl(30)), ep("www.example.org A 10.0.0.1", ttl(60))},
		{"of any type", minute, ep("www.example.org TXT x"), ep("www.example.org TXT x", ttl(60))},
		{"an override's", minute, ep("www.example.org A 10.0.0.1", prop("webhook/ttl", "1h")), ep("www.example.org A 10.0.0.1", ttl(3600))},
	} {
		t.Run(tt.name, func(t *testing.T) {
			same(t, adjust(t, view(tt.rule), policy.Facts{}, tt.in).Endpoints, eps(tt.want))
		})
	}
}
