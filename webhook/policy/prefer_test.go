package policy_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// routeFirst returns a configuration that prefers HTTPRoutes to Ingresses.
func routeFirst(rules ...policy.Rule) policy.Config {
	c := oneView(rules...)
	c.Views[0].Prefer = []string{"HTTPRoute", "grpcroute", "ingress"}
	return c
}

func route(targets ...string) *claim.Claim {
	return object("httproute/shop/front", shop, func(c *claim.Claim) { c.Targets, c.Created = targets, time.Unix(2, 0) })
}

func TestPreferredKindIsPublished(t *testing.T) {
	old, both := ep(shop+" A 10.0.0.1", from("ingress/shop/front")),
		eps(ep(shop+" A 10.0.0.1", from("ingress/shop/front")), ep(shop+" A 10.0.0.2", from("httproute/shop/front")))
	moved := ep(shop+" A 10.0.0.2", from("httproute/shop/front"))
	in := func() *claim.Claim {
		c := ingress("shop/front", "nginx", shop, "10.0.0.1")
		c.Created = time.Unix(1, 0) // older than the route
		return c
	}
	asking := func(c *claim.Claim, kinds string) *claim.Claim { return annotated(c, newer+"webhook-prefer", kinds) }
	allowed := func(c policy.Config) policy.Config { on := true; c.Overrides.Prefer = &on; return c }
	for _, tt := range []struct {
		name    string
		config  policy.Config
		claims  []*claim.Claim
		in      []*endpoint.Endpoint
		want    *endpoint.Endpoint
		message string
	}{
		{"both are ready", routeFirst(), []*claim.Claim{in(), route("10.0.0.2")}, both, moved,
			"httproute/shop/front is ready and comes first, so ingress/shop/front is not published"},
		{"the route has no address", routeFirst(), []*claim.Claim{in(), route()}, eps(old), old, ""},
		{"external-dns does not look at routes", routeFirst(), []*claim.Claim{in(), route("10.0.0.2")}, eps(old), old, ""},
		{"a rule keeps the route out", routeFirst(policy.Rule{Match: policy.Match{Kinds: []string{"httproute"}}, Action: policy.Drop}),
			[]*claim.Claim{in(), route("10.0.0.2")}, both, old, ""},
		{"the Ingress is gone", routeFirst(), []*claim.Claim{route("10.0.0.2")}, eps(moved), moved, ""},
		{"an enabled override", allowed(oneView()), []*claim.Claim{asking(in(), "httproute"), route("10.0.0.2")}, both, moved,
			"comes first"},
		{"an override reverses the order", allowed(routeFirst()), []*claim.Claim{in(), asking(route("10.0.0.2"), "ingress, httproute")},
			both, old, "comes first"},
		{"a disabled override", routeFirst(), []*claim.Claim{asking(in(), "ingress"), route("10.0.0.2")}, both, moved,
			"switched off"},
		{"an invalid override", allowed(routeFirst()), []*claim.Claim{asking(in(), "route"), route("10.0.0.2")}, both, moved,
			`"route": must be kinds of objects`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := adjust(t, tt.config, policy.Facts{Claims: objects(tt.claims...)}, tt.in...)
			same(t, r.Endpoints, eps(tt.want))
			if got := r.Decisions[0].String(); !strings.Contains(got, tt.message) || tt.message == "" && strings.Contains(got, "comes first") {
				t.Errorf("the decision is %q, want %q", got, tt.message)
			}
		})
	}
}

func TestPreferIsValidated(t *testing.T) {
	for kinds, want := range map[string]string{
		"httproute,route":     `views[0].prefer: "route": must be kinds of objects, for example httproute or ingress`,
		"crd,DNSEndpoint":     `views[0].prefer: "DNSEndpoint": must have each kind once`,
		"ingress,*":           `views[0].prefer: "*"`,
		"dnsendpoint,service": "",
	} {
		c := oneView()
		c.Views[0].Prefer = strings.Split(kinds, ",")
		if err := c.Validate(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", kinds, err, want)
		}
	}
}

// The answer always has the addresses of exactly one kind: the preferred one of those with ready endpoints.
func TestPreferPublishesExactlyOneKind(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		order := rapid.Permutation([]string{"httproute", "grpcroute", "ingress", "service"}).Draw(t, "order")
		var claims []*claim.Claim
		var in []*endpoint.Endpoint
		ready := map[string]string{}
		for i, kind := range order {
			if !rapid.Bool().Draw(t, kind) {
				continue
			}
			address := "10.0.0." + string(rune('1'+i))
			has := rapid.Bool().Draw(t, kind+" has an address")
			claims = append(claims, object(kind+"/shop/front", shop, func(c *claim.Claim) {
				if has {
					c.Targets = []string{address}
				}
			}))
			if has {
				ready[kind] = address
				in = append(in, ep(shop+" A "+address, from(kind+"/shop/front")))
			}
		}
		if len(in) == 0 {
			return
		}
		slices.SortFunc(claims, func(a, b *claim.Claim) int { return a.Compare(b.Ref) })
		c := oneView()
		c.Views[0].Prefer = order
		p, err := policy.New(c)
		if err != nil {
			t.Fatal(err)
		}
		r, err := p.Adjust(rapid.Permutation(in).Draw(t, "endpoints"), policy.Facts{Claims: objects(claims...)})
		if err != nil {
			t.Fatal(err)
		}
		want := ready[order[slices.IndexFunc(order, func(kind string) bool { return ready[kind] != "" })]]
		if len(r.Endpoints) != 1 || !slices.Equal(r.Endpoints[0].Targets, endpoint.Targets{want}) {
			t.Fatalf("%v, want %s", r.Endpoints, want)
		}
	})
}
