package policy_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Each field with an object that matches, and with one that does not. external-dns always reports the address 10.9.9.9, which is not
// among the targets of any object.
func TestMatch(t *testing.T) {
	const matches, noMatch = true, false
	shop := func(c *claim.Claim) {
		c.IngressClass, c.Targets = "nginx", []string{"10.1.2.3", "fd00::1"}
		c.Labels = map[string]string{"team": "shop"}
		c.Annotations = map[string]string{"tier": "front", "empty": ""}
	}
	route := func(c *claim.Claim) {
		c.GatewayClasses = []string{"istio", "public"}
		c.Targets = []string{"lb.example.net"}
	}

	ing := object("ingress/shop-eu/www", "www.shop.example.org", shop)
	httpRoute := object("httproute/shop-us/www", "www.shop.example.org", route)
	dnsEndpoint := object("crd/shop-us/www", "www.shop.example.org", func(*claim.Claim) {})
	for _, tt := range []struct {
		name  string
		match policy.Match
		claim *claim.Claim
		want  bool
	}{
		{"everything", policy.Match{}, ing, matches},
		{"kind", policy.Match{Kinds: []string{"service", "Ingress"}}, ing, matches},
		{"another kind", policy.Match{Kinds: []string{"service"}}, ing, noMatch},
		{"a DNSEndpoint by its own name", policy.Match{Kinds: []string{"DNSEndpoint"}}, dnsEndpoint, matches},
		{"namespace", policy.Match{Namespaces: []string{"shop-*"}}, ing, matches},
		{"another namespace", policy.Match{Namespaces: []string{"shop"}}, ing, noMatch},
		{"ingress class", policy.Match{IngressClasses: []string{"nginx"}}, ing, matches},
		{"any ingress class", policy.Match{IngressClasses: []string{"*"}}, ing, matches},
		{"an object without class", policy.Match{IngressClasses: []string{"*"}}, httpRoute, noMatch},
		{"class names are compared whole", policy.Match{IngressClasses: []string{"ngin"}}, ing, noMatch},
		{"one of the gateway classes", policy.Match{GatewayClasses: []string{"public"}}, httpRoute, matches},
		{"no gateway class", policy.Match{GatewayClasses: []string{"*"}}, ing, noMatch},
		{"host", policy.Match{Hosts: []string{"www.shop.example.org"}}, ing, matches},
		{"any depth", policy.Match{Hosts: []string{"*.example.org"}}, ing, matches},
		{"star inside", policy.Match{Hosts: []string{"www.*.org"}}, ing, matches},
		{"the name itself is not below", policy.Match{Hosts: []string{"*.www.shop.example.org"}}, ing, noMatch},
		{"label", policy.Match{Labels: map[string]string{"team": "sh*"}}, ing, matches},
		{"a label that is not there", policy.Match{Labels: map[string]string{"team": "*", "x": "*"}}, ing, noMatch},
		{"annotation", policy.Match{Annotations: map[string]string{"tier": "front"}}, ing, matches},
		{"an empty annotation", policy.Match{Annotations: map[string]string{"empty": ""}}, ing, matches},
		{"another value", policy.Match{Annotations: map[string]string{"tier": "back"}}, ing, noMatch},
		{"address range", policy.Match{TargetCIDRs: []string{"192.0.2.0/24", "10.0.0.0/8"}}, ing, matches},
		{"v6 range", policy.Match{TargetCIDRs: []string{"fd00::/8"}}, ing, matches},
		{"outside the range", policy.Match{TargetCIDRs: []string{"10.2.0.0/16"}}, ing, noMatch},
		{"an address that the object's host name was resolved to", policy.Match{TargetCIDRs: []string{"10.9.9.9"}}, httpRoute, matches},
		{"an address that the object has got just now", policy.Match{TargetCIDRs: []string{"10.9.9.9"}}, ing, matches},
		{"the record's address where the object has none", policy.Match{TargetCIDRs: []string{"10.9.9.9"}}, dnsEndpoint, matches},
		{"label selector", policy.Match{LabelFilter: "team in (shop, blog),!stage"}, ing, matches},
		{"another label selector", policy.Match{LabelFilter: "team!=shop"}, ing, noMatch},
		{"a missing label has another value", policy.Match{LabelFilter: "team!=shop"}, dnsEndpoint, matches},
		{"annotation selector", policy.Match{AnnotationFilter: "empty"}, ing, matches},
		{"another annotation selector", policy.Match{AnnotationFilter: "tier notin (front)"}, ing, noMatch},
		{"an Ingress has no Gateway", policy.Match{GatewayLabelFilter: "!public"}, ing, noMatch},
		{"an Ingress has no Service type", policy.Match{ServiceTypes: []string{"LoadBalancer"}}, ing, noMatch},
		{"fields are ANDed", policy.Match{Kinds: []string{"ingress"}, Namespaces: []string{"other"}}, ing, noMatch},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := adjust(t, oneView(policy.Rule{Match: tt.match, Action: policy.Drop}), policy.Facts{Claims: objects(tt.claim)},
				ep("www.shop.example.org A 10.9.9.9", from(tt.claim.Ref.String())))
			if dropped := len(r.Endpoints) == 0; dropped != tt.want {
				t.Errorf("matched: %v, want %v (%v)", dropped, tt.want, r.Decisions)
			}
		})
	}
}

func TestHostNameMatchesNoAddressRange(t *testing.T) {
	httpRoute := object("httproute/shop/www", "www.example.org", func(c *claim.Claim) { c.Targets = []string{"lb.example.net"} })
	r := adjust(t, oneView(policy.Rule{Match: policy.Match{TargetCIDRs: []string{"0.0.0.0/0"}}, Action: policy.Drop}),
		policy.Facts{Claims: objects(httpRoute)}, ep("www.example.org CNAME lb.example.net", from(httpRoute.Ref.String())))
	if len(r.Endpoints) != 1 {
		t.Errorf("dropped: %v", r.Decisions)
	}
}

// A Route is attached to two Gateways, each with a listener for one of its hosts. The class depends on the host.
func TestRouteOnTwoGateways(t *testing.T) {
	route := object("httproute/a/x", "www.example.org", func(c *claim.Claim) {
		c.Hosts = []string{"in.example.org", "www.example.org"}
		c.GatewayClasses = []string{"hub", "internal"}
		c.HostClasses = map[string][]string{"in.example.org": {"internal"}, "www.example.org": {"hub"}}
		c.HostTargets = map[string][]string{"in.example.org": {"10.0.0.1"}, "www.example.org": {"10.0.0.2"}}
	})
	r := adjust(t, gatewayRule(), policy.Facts{Claims: objects(route)},
		ep("in.example.org A 10.0.0.1", from("httproute/a/x")), ep("www.example.org A 10.0.0.2", from("httproute/a/x")))
	same(t, r.Endpoints, eps(
		ep("in.example.org A 10.0.0.1", from("httproute/a/x")), ep("www.example.org A 203.0.113.10", from("httproute/a/x"))))
}

func TestInvalidSelectorsAndServiceTypes(t *testing.T) {
	for field, m := range map[string]policy.Match{
		"labelFilter": {LabelFilter: "a in b"}, "annotationFilter": {AnnotationFilter: "=x"}, "gatewayLabelFilter": {GatewayLabelFilter: "("},
		"serviceTypes[0]": {ServiceTypes: []string{"Headless"}},
	} {
		found := mistakes(oneView(policy.Rule{Match: m, Action: policy.Drop}).Validate())
		if len(found) != 1 || found[0].Field != "views[0].rules[0].match."+field {
			t.Errorf("%s: %v", field, found)
		}
	}
}

// external-dns sets no resource label for pods and for Gloo's Proxy, so an endpoint without one matches only these kinds.
func TestKindsMatchEndpointsWithoutALabel(t *testing.T) {
	for kind, want := range map[string]int{"pod": 1, "proxy": 1, "*": 1, "ingress": 0, "node": 0} {
		c := oneView(policy.Rule{Match: policy.Match{Kinds: []string{kind}}, Action: policy.Keep}, policy.Rule{Action: policy.Drop})
		if got := adjust(t, c, policy.Facts{}, ep(shop+" A 10.0.0.1")).Endpoints; len(got) != want {
			t.Errorf("kinds: [%s] publishes %v, want %d records", kind, got, want)
		}
	}
}
