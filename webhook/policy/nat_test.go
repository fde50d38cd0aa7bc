package policy_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

func toNAT() policy.Rule { return policy.Rule{Action: policy.Rewrite, Target: "nat"} }

// withNAT returns a public view with the rules, and with the target nat beside hub.
func withNAT(rules ...policy.Rule) policy.Config {
	c := viewWith("public", rules...)
	c.Targets["nat"] = tree.Target{NAT: map[string]string{
		"10.20.0.0/29": "203.0.113.0/29", "10.20.1.7": "203.0.113.40", "10.20.2.0/24": "192.168.2.0/24", "FD00:20::/64": "2001:DB8:20::/64",
		"10.20.0.2": "", // removed by a second values file, so that the range applies
	}}
	return c
}

// endpointsWithTargets returns an endpoint of www.example.org for each target of the claims.
func endpointsWithTargets(claims ...*claim.Claim) (in []*endpoint.Endpoint) {
	for _, c := range claims {
		for _, target := range c.Targets {
			in = append(in, ep(wwwHost+" "+endpoint.SuitableType(target)+" "+target, from(c.Ref.String())))
		}
	}
	return in
}

func valuesIn(r policy.Result) string {
	var values []string
	for _, e := range r.Endpoints {
		values = append(values, e.Targets...)
	}
	return strings.Join(values, " ")
}

func TestNAT(t *testing.T) {
	at := func(targets ...string) *claim.Claim { return ingress("a/www", "nginx", wwwHost, targets...) }
	other := func(class, target string) *claim.Claim { return ingress("b/www", class, wwwHost, target) }
	forInternal := func(action policy.Action) policy.Rule {
		return policy.Rule{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: action}
	}
	toHub := policy.Rule{Action: policy.Rewrite, Target: "hub", EvenWithoutAddress: true}
	external := keepExternal().Match
	type rules = []policy.Rule
	type claims = []*claim.Claim

	for name, c := range map[string]struct {
		rules          rules // default: toNAT
		claims         claims
		want, decision string
	}{
		"all addresses": {
			claims: claims{at("10.20.0.1", "10.20.1.7", "fd00:20::1")},
			want:   "203.0.113.1 203.0.113.40 2001:db8:20::1", decision: "rewrite to nat by rule 1",
		},
		"two objects": {claims: claims{at("10.20.0.1"), other("nginx", "10.20.0.2")}, want: "203.0.113.1 203.0.113.2"},
		"some without a mapping": {
			claims: claims{at("10.20.0.1", "198.51.100.1", "2001:db8:1::1")},
			want:   "203.0.113.1", decision: "target nat has no mapping for 198.51.100.1, 2001:db8:1::1",
		},
		"none with a mapping": {
			claims: claims{at("10.20.0.8")}, decision: "drop, no address is left, for ingress/a/www; target nat has no mapping for 10.20.0.8",
		},
		"a host name":                {claims: claims{at("lb.example.net")}, decision: "target nat has no mapping for lb.example.net"},
		"a host name beside":         {claims: claims{at("10.20.0.1"), other("nginx", "lb.example.net")}, want: "203.0.113.1"},
		"the view limits the result": {claims: claims{at("10.20.2.1")}, decision: "addresses: public does not allow 192.168.2.1"},
		"a dropped object": {
			rules: rules{forInternal(policy.Drop), toNAT()}, claims: claims{at("10.20.0.1"), other("internal", "10.20.0.2")}, want: "203.0.113.1",
		},
		"a kept object is rewritten, too": {
			rules: rules{forInternal(policy.Keep), toNAT()}, claims: claims{at("10.20.0.1"), other("internal", "10.20.0.2")},
			want: "203.0.113.1 203.0.113.2", decision: "ingress/b/www is for keep",
		},
		"the oldest kind": {claims: claims{createdAt(1, at("10.20.0.1")), createdAt(2, routeOn("10.20.0.2", ""))}, want: "203.0.113.1"},
		"the oldest kind has no mapping": {
			rules:  rules{forInternal(policy.Keep), toNAT()},
			claims: claims{createdAt(1, other("internal", "198.51.100.1")), createdAt(2, routeOn("10.20.0.2", "10.20.0.3"))},
			want:   "203.0.113.2 203.0.113.3",
		},
		"only the matching Gateway": {
			rules: rules{{Match: external, Action: policy.Rewrite, Target: "nat"}}, claims: claims{routeOn("10.20.0.1", "10.20.0.2")},
			want: "203.0.113.1",
		},
		"the Gateway with a mapping has no address": {claims: claims{routeOn("", "10.0.0.1")}, decision: "hold"},
		"keepIPv6": {
			rules:  rules{{Action: policy.Rewrite, Target: "nat", KeepIPv6: true}},
			claims: claims{at("10.20.0.1", "2001:db8:1::1", "fd00:20::1")}, want: "203.0.113.1 2001:db8:1::1",
		},
		"keepIPv6 without a public address": {
			rules: rules{{Action: policy.Rewrite, Target: "nat", KeepIPv6: true}}, claims: claims{at("fd00:20::1")}, want: "2001:db8:20::1",
		},
		"keepAliases": {
			rules:  rules{{Action: policy.Rewrite, Target: "nat", KeepAliases: true}},
			claims: claims{object("crd/a/www", wwwHost, func(c *claim.Claim) { c.Targets = []string{"pages.example.net"} })},
			want:   "pages.example.net",
		},
		"an annotation names it": {
			rules: rules{toHub}, claims: claims{annotated(at("10.20.0.1"), newer+"webhook-target", "nat")},
			want: "203.0.113.1", decision: "rewrite to nat by annotation",
		},
		"an annotation adds no Gateway": {
			rules: rules{keepExternal()}, claims: claims{annotated(routeOn("10.20.0.1", "10.20.0.2"), newer+"webhook-target", "nat")},
			want: "203.0.113.1",
		},
		"an annotation names another target": {claims: claims{annotated(at("10.20.0.1"), newer+"webhook-target", "hub")}, want: "203.0.113.10"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.rules == nil {
				c.rules = rules{toNAT()}
			}
			r := adjust(t, withNAT(c.rules...), policy.Facts{Claims: objects(c.claims...)}, endpointsWithTargets(c.claims...)...)
			if got := valuesIn(r); got != c.want || !strings.Contains(r.Decisions[0].String(), c.decision) {
				t.Errorf("%q is published by %v; want %q by %q", got, r.Decisions, c.want, c.decision)
			}
		})
	}
}

// Without an address, there is nothing to translate. The name is held without an endpoint; package view keeps its record.
func TestNATWithALostAddress(t *testing.T) {
	inRange := func(cidr, target string) policy.Rule {
		return policy.Rule{Match: policy.Match{TargetCIDRs: []string{cidr}}, Action: policy.Rewrite, Target: target}
	}
	for name, c := range map[string]struct {
		rules      []policy.Rule
		annotation string
	}{
		"by a rule":        {rules: []policy.Rule{toNAT()}},
		"by its address":   {rules: []policy.Rule{inRange("10.1.0.0/16", "hub"), inRange("10.20.0.0/16", "nat")}},
		"by an annotation": {rules: []policy.Rule{including()}, annotation: "nat"},
	} {
		lost := annotated(ingress("a/www", "nginx", wwwHost), newer+"webhook-target", c.annotation)
		lost.Pending, lost.WithoutAddress = true, lost.Hosts
		facts := policy.Facts{Claims: objects(lost), WithoutAddress: lost.Hosts, Published: records(ep(wwwHost + " A 203.0.113.1"))}
		r := adjust(t, withNAT(c.rules...), facts)
		if len(r.Endpoints) > 0 || len(r.Decisions) != 1 || r.Decisions[0].Action != policy.Hold {
			t.Errorf("%s: %v is published by %v", name, r.Endpoints, r.Decisions)
		}
	}
}

// A static target would be published anyway. With nat, it matters whether the second object is dropped.
func TestNATHoldsANameWithAnUndecidedObject(t *testing.T) {
	internal := policy.Rule{Match: policy.Match{GatewayClasses: []string{"inside"}}, Action: policy.Drop}
	undecided := object("httproute/b/www", wwwHost, func(c *claim.Claim) { c.Unknown = "gateway network/internal: forbidden" })
	known := routeOn("10.20.0.1", "")
	known.Gateways, known.GatewayClasses = known.Gateways[:1], []string{"outside"}
	facts := policy.Facts{Claims: objects(known, undecided), Published: records(ep(wwwHost + " A 203.0.113.1"))}
	r := adjust(t, withNAT(internal, toNAT()), facts, ep(wwwHost+" A 10.20.0.1 10.20.0.2", from("httproute/a/www")))
	if valuesIn(r) != "203.0.113.1" || r.Decisions[0].Action != policy.Hold {
		t.Errorf("%v is published by %v", r.Endpoints, r.Decisions)
	}
}

// An object of unknown health is only in the answer if it already was, which its translated address shows.
func TestNATWithReadyEndpoints(t *testing.T) {
	rule := toNAT()
	rule.Ready = true
	first, second := ingress("a/www", "nginx", wwwHost, "10.20.0.1"), ingress("b/www", "nginx", wwwHost, "10.20.0.2")
	for _, ofSecond := range []health.State{health.Down, health.Unknown} {
		states := map[*claim.Claim]health.State{first: health.Up, second: ofSecond}
		facts := policy.Facts{
			Claims: objects(first, second), Published: records(ep(wwwHost + " A 203.0.113.1")),
			Ready: func(c *claim.Claim, _ string, _ time.Duration) health.State { return states[c] },
		}
		if got := valuesIn(adjust(t, withNAT(rule), facts, endpointsWithTargets(first, second)...)); got != "203.0.113.1" {
			t.Errorf("with the health %v, %q is published", ofSecond, got)
		}
	}
}

func TestInvalidNATIsRejected(t *testing.T) {
	mapping := func(from, to string) tree.Target { return tree.Target{NAT: map[string]string{from: to}} }
	valid := map[string]string{"10.0.0.1": "203.0.113.1"}
	for _, c := range []struct {
		target             tree.Target
		field, value, want string
	}{
		{mapping("10.0.0.0/29", "203.0.113.0/28"), "nat.10.0.0.0/29", "203.0.113.0/28", "length /29"},
		{mapping("10.0.0.1", "2001:db8::1"), "nat.10.0.0.1", "2001:db8::1", "must be IPv4"},
		{mapping("10.0.0.1/29", "203.0.113.0/29"), "nat.10.0.0.1/29", "10.0.0.1/29", "must be 10.0.0.0/29"},
		{mapping("10.0.0.0/29", "203.0.113.9/29"), "nat.10.0.0.0/29", "203.0.113.9/29", "must be 203.0.113.8/29"},
		{mapping("lb", "203.0.113.1"), "nat.lb", "lb", "the source must be an address"},
		{mapping("10.0.0.1", "hub.example.net"), "nat.10.0.0.1", "hub.example.net", "must be an address"},
		{tree.Target{NAT: map[string]string{}}, "nat", "{}", "at least one mapping"},
		{mapping("10.0.0.1", ""), "nat", "{}", "at least one mapping"},
		{tree.Target{NAT: map[string]string{"FD00::1": "::2", "fd00::1/128": "::3"}}, "nat.fd00::1/128", "fd00::1/128", "as FD00::1"},
		{tree.Target{NAT: valid, Static: []string{"203.0.113.1"}}, "nat", "", "only one of"},
		{tree.Target{NAT: valid, WANIP: &tree.WANIP{}}, "nat", "", "only one of"},
		{tree.Target{NAT: valid, Service: &tree.Object{}}, "nat", "", "only one of"},
		{tree.Target{NAT: valid, Check: &tree.Check{TCP: 443}}, "check", "", "no effect with nat"},
	} {
		config := withNAT(toNAT())
		config.Targets["nat"] = c.target
		found := mistakes(config.Validate())
		if len(found) != 1 || found[0].Field != "targets.nat."+c.field || found[0].Value != c.value || !strings.Contains(found[0].Want, c.want) {
			t.Errorf("%+v: %v", c, found)
		}
	}

	rule := toNAT()
	rule.Match.Hosts, rule.EvenWithoutAddress, rule.EvenWithoutObject = []string{wwwHost}, true, true
	found := mistakes(withNAT(rule).Validate())
	if len(found) != 2 || found[0].Field != "views[0].rules[0].evenWithoutAddress" || found[1].Field != "views[0].rules[0].evenWithoutObject" {
		t.Errorf("a rule without an address or object: %v", found)
	}
}

// Fingerprints are stored, and are hashes of the JSON.
func TestOtherTargetsKeepTheirFingerprint(t *testing.T) {
	const want = `{"Static":["203.0.113.10"],"WANIP":null,"Service":null,"Gateway":null,"Check":null}`
	if got, err := json.Marshal(hub["hub"]); err != nil || string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
}
