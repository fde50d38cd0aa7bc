package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// routeOn returns an HTTPRoute on the Gateways external and internal, which have these addresses.
func routeOn(external, internal string) *claim.Claim {
	return object("httproute/a/www", wwwHost, func(c *claim.Claim) {
		c.Targets = strings.Fields(internal + " " + external)
		c.GatewayClasses = []string{"inside", "outside"}
		c.Gateways = []claim.Gateway{
			{Namespace: "network", Name: "external", Class: "outside", Targets: strings.Fields(external)},
			{Namespace: "network", Name: "internal", Class: "inside", Targets: strings.Fields(internal)},
		}
	})
}

func keepExternal() policy.Rule {
	return policy.Rule{Match: policy.Match{Gateways: []string{"network/external"}}, Action: policy.Keep}
}

func TestInvalidGatewaysAreRejected(t *testing.T) {
	for value, want := range map[string]string{
		"external": "or */external", "a/b,c/d": "must be one Gateway", "!a/b": "must be one Gateway", "a/": "must be one Gateway",
		"a/b/c/d": "must be one Gateway", "a/b:https": "NAMESPACE/NAME/LISTENER", "": "must be one Gateway",
	} {
		config := oneView(policy.Rule{Match: policy.Match{Gateways: []string{"*", value}}, Action: policy.Drop})
		found := mistakes(config.Validate())
		namesTheField := len(found) == 1 && found[0].Field == "views[0].rules[0].match.gateways[1]"
		if !namesTheField || !strings.Contains(found[0].Want, want) {
			t.Errorf("%q: %v, want %q", value, found, want)
		}
	}
	// An empty list is invalid, and so is a match for both Gateways and IngressClasses.
	for _, m := range []policy.Match{{Gateways: []string{}}, {Gateways: []string{"a/b"}, IngressClasses: []string{"c"}}} {
		if oneView(policy.Rule{Match: m, Action: policy.Keep}).Validate() == nil {
			t.Errorf("%+v was accepted", m)
		}
	}
}

// A view selects the Gateway external by name, by class, or by allowing only public addresses. While that Gateway has no address, the name
// is held, and does not get the address of the Gateway internal.
func TestAGatewayWithoutAnAddressIsNotReplacedByAnother(t *testing.T) {
	byClass := policy.Rule{Match: policy.Match{GatewayClasses: []string{"outside"}}, Action: policy.Keep}
	for _, c := range []policy.Config{oneView(keepExternal()), oneView(byClass), viewWith("public")} {
		facts := policy.Facts{Claims: objects(routeOn("", "10.0.0.1"))}
		r := adjust(t, c, facts, ep("www.example.org A 10.0.0.1", from("httproute/a/www")))
		d := r.Decisions[0]
		isHeldForGateway := d.Action == policy.Hold && strings.Contains(d.Detail.Reason, "network/external")
		if len(r.Endpoints) > 0 || !isHeldForGateway {
			t.Errorf("%v publishes %v", d, r.Endpoints)
		}
	}
}

// The route is kept whether or not the rule matches it, but a match would keep only the address of the Gateway external. So the published
// record stays unchanged while the Gateways cannot be read.
func TestARouteWithUnknownGatewaysIsHeld(t *testing.T) {
	route := object("httproute/a/www", wwwHost, func(c *claim.Claim) { c.Unknown = "gateway network/external: forbidden" })
	facts := policy.Facts{Claims: objects(route), Published: records(ep("www.example.org A 198.51.100.1"))}
	r := adjust(t, oneView(keepExternal()), facts, ep("www.example.org A 10.0.0.1 198.51.100.1", from("httproute/a/www")))
	same(t, r.Endpoints, eps(ep("www.example.org A 198.51.100.1", from("httproute/a/www"))))
}

func TestKeepIPv6OfTheMatchingGateway(t *testing.T) {
	rule := keepExternal()
	rule.Action = policy.Rewrite
	rule.Target = "hub"
	rule.KeepIPv6 = true
	facts := policy.Facts{Claims: objects(routeOn("2001:db8::2", "2001:db8::1"))}
	r := adjust(t, oneView(rule), facts, ep("www.example.org AAAA 2001:db8::1 2001:db8::2", from("httproute/a/www")))
	same(t, r.Endpoints,
		eps(ep("www.example.org A 203.0.113.10", from("httproute/a/www")), ep("www.example.org AAAA 2001:db8::2", from("httproute/a/www"))))
}

func TestTheClassOfARouterNeedsNoIngressClass(t *testing.T) {
	c := oneView()
	c.Names.KnownClasses = true
	router := object("ingressroute/a/www", wwwHost, func(c *claim.Claim) { c.IngressClass, c.Targets = "traefik", []string{"10.0.0.1"} })
	facts := policy.Facts{Claims: objects(router), IngressClasses: []string{"nginx"}}
	in := ep("www.example.org A 10.0.0.1", from("ingressroute/a/www"))
	same(t, adjust(t, c, facts, in).Endpoints, eps(in))
}

// external-dns already reports 10.0.0.1 of a second Gateway, which the webhook has not seen yet.
func TestTheAddressOfAGatewayThatIsNotKnownYetIsNotKept(t *testing.T) {
	route := routeOn("198.51.100.1", "")
	route.Gateways = route.Gateways[:1] // only the Gateway external
	in := ep("www.example.org A 10.0.0.1 198.51.100.1", from("httproute/a/www"))
	r := adjust(t, oneView(keepExternal()), policy.Facts{Claims: objects(route)}, in)
	same(t, r.Endpoints, eps(ep("www.example.org A 198.51.100.1", from("httproute/a/www"))))
}

// Many routes name two Gateways, and let their listeners choose the hosts. Only a Gateway that may still serve the host holds its name.
func TestOnlyAGatewayThatMayServeTheHostHoldsIt(t *testing.T) {
	c := oneView(policy.Rule{Match: policy.Match{GatewayClasses: []string{"inside"}}, Action: policy.Drop})
	for name, tt := range map[string]struct {
		second claim.Gateway
		want   policy.Action
	}{
		"it does not exist":               {claim.Gateway{Name: "second", Missing: true}, policy.Hold},
		"it has not accepted the route":   {claim.Gateway{Name: "second", Class: "inside", Hosts: []string{wwwHost}}, policy.Hold},
		"no rule matches it":              {claim.Gateway{Name: "second", Class: "outside", Hosts: []string{wwwHost}}, policy.Keep},
		"it has no listener for the host": {claim.Gateway{Name: "second", Class: "inside"}, policy.Keep},
	} {
		route := routeOn("198.51.100.1", "")
		route.Parents = []claim.Gateway{route.Gateways[0], tt.second}
		route.Gateways = route.Gateways[:1] // only the Gateway external
		r := adjust(t, c, policy.Facts{Claims: objects(route), Published: records()}, ep(wwwHost+" A 198.51.100.1", from("httproute/a/www")))
		if r.Decisions[0].Action != tt.want {
			t.Errorf("%s: %v, want %s", name, r.Decisions[0], tt.want)
		}
	}
}

// The name is published for a route that no Gateway serves now. A younger Ingress in another namespace must not get the name.
func TestARouteWithoutItsGatewayKeepsAnExclusiveName(t *testing.T) {
	route := createdAt(1, object("httproute/a/www", wwwHost, func(c *claim.Claim) { c.Hosts, c.Unserved = nil, c.Hosts }))
	facts := policy.Facts{
		Claims:       indexOf(route, createdAt(2, ingress("b/www", "nginx", wwwHost, "10.0.0.2"))).Snapshot(),
		Published:    records(ep(wwwHost + " A 10.0.0.1")),
		RecordObject: func(string, string, string, string) (string, bool) { return route.Ref.String(), true },
	}
	same(t, adjust(t, exclusive(oneView()), facts, ep(wwwHost+" A 10.0.0.2", from("ingress/b/www"))).Endpoints, nil)
}

func TestWhichGatewaysGiveARouteItsAddresses(t *testing.T) {
	checkRecords(t, map[string]situation{
		"a label selects one": {
			rules: "{match: {gatewayLabelFilter: dns}, action: keep}, {action: drop}", objects: onTwoGateways + "}",
			reported: "httproute/a/x 10.0.0.1 10.0.0.2", want: "httproute/a/x 10.0.0.1",
		},
		"the name and the class select different ones": {
			rules:   "{match: {gateways: [net/edge], gatewayClasses: [lan]}, action: keep}, {action: drop}",
			objects: onTwoGateways + ", gatewayClasses: [lan]}", reported: "httproute/a/x 10.0.0.1 10.0.0.2", says: "drop by rule 2",
		},
		"a Gateway without a class matches no class": {
			rules: "{match: {gatewayClasses: ['*']}, action: keep}", objects: onTwoGateways + "}",
			reported: "httproute/a/x 10.0.0.1 10.0.0.2", want: "httproute/a/x 10.0.0.2",
		},
		"the namespace differs": {
			rules: "{match: {gateways: [other/edge]}, action: keep}, {action: drop}", objects: onTwoGateways + "}",
			reported: "httproute/a/x 10.0.0.1 10.0.0.2", says: "drop by rule 2",
		},
		"an annotation replaces their addresses": {
			rules: onlyEdge, objects: onTwoGateways + ", annotations: {hub-dns-operator.io/target-hostname: 10.0.0.9}}",
			reported: "httproute/a/x 10.0.0.1 10.0.0.2", want: "httproute/a/x 10.0.0.9",
		},
		"an annotation translates the selected address": {
			rules: onlyEdge, config: "targets: {nat: {nat: {10.0.0.0/24: 192.0.2.0/24}}}",
			objects: onTwoGateways + ", annotations: {DNS/webhook-target: nat}}", reported: "httproute/a/x 10.0.0.1 10.0.0.2",
			want: "httproute/a/x 192.0.2.1",
		},
		"external-dns only reports the other one": {
			rules: onlyEdge, objects: onTwoGateways + "}", reported: "httproute/a/x 10.0.0.2", says: "reports no address of the Gateways",
		},
		"the selected one does not exist": {
			rules: onlyEdge, objects: "httproute/a/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}",
			reported: "httproute/a/x 10.0.0.1", says: "held: httproute/a/x: its Gateway net/edge does not exist",
		},
		"a refused route waits for none": {
			rules: onlyEdge, config: "names: {allow: []}",
			objects: "httproute/a/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}", reported: "httproute/a/x 10.0.0.1",
			says: "drop, not allowed, for",
		},
		"a dropped route waits for none": {
			rules: dropB, objects: "httproute/b/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}",
			reported: "httproute/b/x 10.0.0.1", says: "drop by rule 1",
		},
		"a missing Gateway may select other IPv6 addresses": {
			rules:   "{match: {gateways: [net/edge]}, action: rewrite, target: hub, keepIPv6: true}," + keepingIPv6,
			objects: "httproute/a/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}", reported: "httproute/a/x 10.0.0.1",
			says: "hold",
		},
		"a missing Gateway has the same target": {
			rules:   "{match: {gateways: [net/edge]}, action: rewrite, target: hub}," + allToHub,
			objects: "httproute/a/x 10.0.0.1 {parents: [{namespace: net, name: edge, missing: true}]}", reported: "httproute/a/x 10.0.0.1",
			want: "httproute/a/x 203.0.113.10",
		},
		"a Gateway has the same name in another namespace": {
			rules:    onlyEdge,
			objects:  "httproute/a/x 10.0.0.1 {gateways: [{namespace: a, name: edge}], parents: [{namespace: net, name: edge, missing: true}]}",
			reported: "httproute/a/x 10.0.0.1", says: "net/edge does not exist",
		},
	})
}

// onTwoGateways is an object of a situation, without its closing brace.
const onTwoGateways = "httproute/a/x 10.0.0.1 10.0.0.2 {gateways: [{namespace: net, name: edge, labels: {dns: a}, targets: [10.0.0.1]}, " +
	"{namespace: net, name: lan, class: lan, targets: [10.0.0.2]}]"
