package policy_test

import (
	"slices"
	"strconv"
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
	return object("httproute/shop/front", shop, func(c *claim.Claim) {
		c.Targets = targets
		c.Created = time.Unix(2, 0)
	})
}

func TestPreferredKindIsPublished(t *testing.T) {
	old := ep(shop+" A 10.0.0.1", from("ingress/shop/front"))
	both := eps(ep(shop+" A 10.0.0.1", from("ingress/shop/front")), ep(shop+" A 10.0.0.2", from("httproute/shop/front")))
	moved := ep(shop+" A 10.0.0.2", from("httproute/shop/front"))
	oldIngress := func() *claim.Claim {
		c := ingress("shop/front", "nginx", shop, "10.0.0.1")
		c.Created = time.Unix(1, 0) // older than the route
		return c
	}
	broken := func() *claim.Claim {
		c := route("10.0.0.2")
		c.UnresolvedRefs, c.Created = true, time.Unix(0, 1)
		return c
	}
	preferring := func(c *claim.Claim, kinds string) *claim.Claim { return annotated(c, newer+"webhook-prefer", kinds) }
	withOverrideEnabled := func(c policy.Config) policy.Config {
		on := true
		c.Overrides.Prefer = &on
		return c
	}

	for _, tt := range []struct {
		name    string
		config  policy.Config
		claims  []*claim.Claim
		in      []*endpoint.Endpoint
		want    *endpoint.Endpoint
		message string
	}{
		{
			name:    "both are ready",
			config:  routeFirst(),
			claims:  []*claim.Claim{oldIngress(), route("10.0.0.2")},
			in:      both,
			want:    moved,
			message: "httproute/shop/front is ready and comes first, so ingress/shop/front is not published",
		},
		{
			name:    "an older route has a backend that does not exist",
			config:  routeFirst(),
			claims:  []*claim.Claim{oldIngress(), broken()},
			in:      both,
			want:    old,
			message: "httproute/shop/front is not published, because its Gateway cannot use one of its backends",
		},
		{name: "only a broken route is left", config: routeFirst(), claims: []*claim.Claim{broken()}, in: eps(moved), want: moved},
		{name: "the route has no address", config: routeFirst(), claims: []*claim.Claim{oldIngress(), route()}, in: eps(old), want: old},
		{
			name:   "external-dns does not look at routes",
			config: routeFirst(),
			claims: []*claim.Claim{oldIngress(), route("10.0.0.2")},
			in:     eps(old),
			want:   old,
		},
		{
			name:   "a rule keeps the route out",
			config: routeFirst(policy.Rule{Match: policy.Match{Kinds: []string{"httproute"}}, Action: policy.Drop}),
			claims: []*claim.Claim{oldIngress(), route("10.0.0.2")},
			in:     both,
			want:   old,
		},
		{
			name:   "the Ingress is gone",
			config: routeFirst(),
			claims: []*claim.Claim{route("10.0.0.2")},
			in:     eps(moved),
			want:   moved,
		},
		{
			name:    "an enabled override",
			config:  withOverrideEnabled(oneView()),
			claims:  []*claim.Claim{preferring(oldIngress(), "httproute"), route("10.0.0.2")},
			in:      both,
			want:    moved,
			message: "comes first",
		},
		{
			name:    "an override reverses the order",
			config:  withOverrideEnabled(routeFirst()),
			claims:  []*claim.Claim{oldIngress(), preferring(route("10.0.0.2"), "ingress, httproute")},
			in:      both,
			want:    old,
			message: "comes first",
		},
		{
			name:    "a disabled override",
			config:  routeFirst(),
			claims:  []*claim.Claim{preferring(oldIngress(), "ingress"), route("10.0.0.2")},
			in:      both,
			want:    moved,
			message: "switched off",
		},
		{
			name:    "an invalid override",
			config:  withOverrideEnabled(routeFirst()),
			claims:  []*claim.Claim{preferring(oldIngress(), "route"), route("10.0.0.2")},
			in:      both,
			want:    moved,
			message: `"route": must be kinds of objects`,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := adjust(t, tt.config, policy.Facts{Claims: objects(tt.claims...)}, tt.in...)
			same(t, r.Endpoints, eps(tt.want))
			got := r.Decisions[0].String()
			hasUnwantedPreference := tt.message == "" && strings.Contains(got, "comes first")
			if !strings.Contains(got, tt.message) || hasUnwantedPreference {
				t.Errorf("the decision is %q, want %q", got, tt.message)
			}
		})
	}
}

// external-dns and the webhook watch the objects separately, so external-dns can report a route first.
func TestAnUnreadRouteDoesNotAddItsAddressToAnIngress(t *testing.T) {
	pending, unserved := route(), route()
	pending.Pending = true
	unserved.Hosts, unserved.Unserved = nil, []string{shop}
	for state, known := range map[string]*claim.Claim{
		"unknown":            object("httproute/shop/other", "other.example.org", func(*claim.Claim) {}),
		"without an address": pending,
		"not accepted":       unserved,
	} {
		for setting, config := range map[string]policy.Config{"prefer": routeFirst(), "default": oneView()} {
			t.Run(state+"/"+setting, func(t *testing.T) {
				old := ep(shop+" A 10.0.0.1", from("ingress/shop/front"))
				facts := policy.Facts{Claims: objects(ingress("shop/front", "nginx", shop, "10.0.0.1"), known)}
				r := adjust(t, config, facts, old, ep(shop+" A 10.0.0.2", from("httproute/shop/front")))
				same(t, r.Endpoints, eps(old))
			})
		}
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
		err := c.Validate()
		isAsWanted := err == nil
		if want != "" {
			isAsWanted = err != nil && strings.Contains(err.Error(), want)
		}
		if !isAsWanted {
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
			address := "10.0.0." + strconv.Itoa(i+1)
			hasAddress := rapid.Bool().Draw(t, kind+" has an address")
			claims = append(claims, object(kind+"/shop/front", shop, func(c *claim.Claim) {
				if hasAddress {
					c.Targets = []string{address}
				}
			}))
			if hasAddress {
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
		firstReady := slices.IndexFunc(order, func(kind string) bool { return ready[kind] != "" })
		want := ready[order[firstReady]]
		if len(r.Endpoints) != 1 || !slices.Equal(r.Endpoints[0].Targets, endpoint.Targets{want}) {
			t.Fatalf("%v, want %s", r.Endpoints, want)
		}
	})
}
