package policy_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

// Two Ingresses have one host: a rule rewrites the public one to the hub, and keeps the internal one. In any state of the public one, the
// name has the hub's address. An HTTPRoute of a preferred kind only replaces that address if the route is ready and has a public address.
func TestTheAddressOfAnInternalObjectIsNotPublished(t *testing.T) {
	public := ingress("shop/front", "nginx", shop, "10.0.0.1")
	internal := ingress("shop/inside", "nginx-internal", shop, "10.0.0.2")
	waiting := ingress("shop/front", "nginx", shop)
	waiting.Pending = true
	route := func(address string) *claim.Claim {
		return object("httproute/shop/route", shop, func(c *claim.Claim) { c.Targets = []string{address} })
	}
	unreadyRoute := route("198.51.100.3")
	readyExcept := func(down ...*claim.Claim) func(*claim.Claim, string, time.Duration) health.State {
		return func(c *claim.Claim, _ string, _ time.Duration) health.State {
			if slices.Contains(down, c) {
				return health.Down
			}
			return health.Up
		}
	}

	allReady := readyExcept()
	for _, tt := range []struct {
		name    string
		claims  []*claim.Claim
		ready   func(*claim.Claim, string, time.Duration) health.State
		prefer  []string
		want    string
		message string
	}{
		{
			name:    "its pods fail",
			claims:  []*claim.Claim{public, internal},
			ready:   readyExcept(public),
			want:    "203.0.113.10",
			message: "no ready endpoints: ingress/shop/front",
		},
		{name: "its load balancer is replaced", claims: []*claim.Claim{waiting, internal}, ready: allReady, want: "203.0.113.10"},
		{
			name:    "the other kind is preferred",
			claims:  []*claim.Claim{public, route("10.0.0.3")},
			ready:   allReady,
			prefer:  []string{"httproute", "ingress"},
			want:    "203.0.113.10",
			message: "httproute/shop/route comes first, but it is unknown whether it has a public address",
		},
		{
			name:    "the other kind is preferred, and public",
			claims:  []*claim.Claim{public, route("198.51.100.3")},
			ready:   allReady,
			prefer:  []string{"httproute", "ingress"},
			want:    "198.51.100.3",
			message: "httproute/shop/route is ready and comes first",
		},
		{
			name:   "the preferred kind has no ready pods",
			claims: []*claim.Claim{public, unreadyRoute},
			ready:  readyExcept(unreadyRoute),
			prefer: []string{"httproute", "ingress"},
			want:   "203.0.113.10",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := oneView(
				policy.Rule{Match: policy.Match{IngressClasses: []string{"nginx"}}, Action: policy.Rewrite, Target: "hub", Ready: true},
				policy.Rule{Action: policy.Keep, Ready: true},
			)
			c.Views[0].Prefer = tt.prefer
			var in []*endpoint.Endpoint
			for _, cl := range tt.claims {
				if len(cl.Targets) > 0 {
					in = append(in, ep(shop+" A "+cl.Targets[0], from(cl.Ref.String())))
				}
			}

			r := adjust(t, c, policy.Facts{Claims: objects(tt.claims...), Ready: tt.ready, Published: records()}, in...)
			if len(r.Endpoints) != 1 || strings.Join(r.Endpoints[0].Targets, " ") != tt.want {
				t.Errorf("%v is published, want %s", r.Endpoints, tt.want)
			}
			if got := r.Decisions[0].String(); !strings.Contains(got, tt.message) {
				t.Errorf("the decision is %q, want %q", got, tt.message)
			}
		})
	}
}

// drawnObject is an object with the host, and the action of the view's rule for it.
type drawnObject struct {
	*claim.Claim
	action policy.Action
	state  health.State
	seen   bool // by external-dns
}

// drawObjects draws the objects with the host, each with its own addresses, or none yet.
func drawObjects(t *rapid.T) (all []drawnObject) {
	// Repeated values are drawn more often. The namespace of an object is the action of its rule.
	kinds := []string{"ingress", "ingress", "httproute", "service", "grpcroute"}
	states := []health.State{health.Up, health.Up, health.Down, health.Recovering, health.Unknown, health.Unchecked}
	for i := range rapid.IntRange(1, 5).Draw(t, "objects") {
		action := rapid.SampledFrom([]policy.Action{policy.Rewrite, policy.Keep, policy.Drop}).Draw(t, "action")
		o := drawnObject{
			Claim:  object(fmt.Sprintf("%s/%s/o%d", rapid.SampledFrom(kinds).Draw(t, "kind"), action, i), shop, func(*claim.Claim) {}),
			action: action,
			state:  rapid.SampledFrom(states).Draw(t, "state"),
			seen:   rapid.IntRange(0, 4).Draw(t, "seen") > 0, // most objects are seen
		}
		switch rapid.IntRange(0, 5).Draw(t, "address") {
		case 0:
			o.Pending = true
		case 1:
			o.Targets = []string{fmt.Sprintf("198.51.100.%d", i+1)}
		case 2:
			o.Targets = []string{fmt.Sprintf("10.0.0.%d", i+1), fmt.Sprintf("fd00::%d", i+1)}
		default:
			o.Targets = []string{fmt.Sprintf("10.0.0.%d", i+1)}
		}
		o.Created = time.Unix(int64(rapid.IntRange(0, 3).Draw(t, "age")), 0)
		value := rapid.SampledFrom([]string{"", "", "", "keep", "10.9.9.9", "198.51.100.99"}).Draw(t, "webhook-target")
		if value != "" && action != policy.Drop {
			annotated(o.Claim, newer+"webhook-target", value)
			o.action = policy.Rewrite
			if value == "keep" || value == "10.9.9.9" {
				o.action = policy.Keep // the annotation may request a private address, so the object does not count as rewritten
			}
		}
		all = append(all, o)
	}
	return all
}

// endpointsOf returns the endpoints that external-dns creates for the objects that it has seen: one for each kind and type.
func endpointsOf(t *rapid.T, all []drawnObject) (in []*endpoint.Endpoint) {
	for _, o := range all {
		if !o.seen {
			continue
		}
		for _, target := range o.Targets {
			typ := endpoint.SuitableType(target)
			i := slices.IndexFunc(in, func(e *endpoint.Endpoint) bool {
				return e.RecordType == typ && strings.HasPrefix(e.Labels[endpoint.ResourceLabelKey], o.Kind+"/")
			})
			if i < 0 {
				in = append(in, ep(shop+" "+typ+" "+target, from(o.Ref.String())))
			} else {
				in[i].Targets = append(in[i].Targets, target)
			}
		}
	}
	return rapid.Permutation(in).Draw(t, "endpoints")
}

// While a rule rewrites one of a host's objects in a view, the view publishes no private address for the host, and it never publishes one
// of an object that it drops: whatever the other objects are, which of them are ready, preferred, shared or seen by external-dns, and
// whatever was published before. Run it with -rapid.checks=100000 after a change to decisions.
func TestRewrittenNamesHaveNoPrivateAddress(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawConfigByNamespace(t)
		p, err := policy.New(c)
		if err != nil {
			t.Fatal(err)
		}
		var published []*endpoint.Endpoint
		for range rapid.IntRange(1, 4).Draw(t, "steps") {
			all := drawObjects(t)
			facts := drawFacts(t, all, c.Targets)
			facts.Published = records(published...)
			r, err := p.Adjust(endpointsOf(t, all), facts)
			if err != nil {
				t.Fatal(err)
			}

			checkNoAddressLeaks(t, all, r)
			published = r.Endpoints
		}
	})
}

// drawConfigByNamespace draws a view with one rule for each action. A rule matches the namespace that is named after its action.
func drawConfigByNamespace(t *rapid.T) policy.Config {
	on := true
	c := policy.Config{
		Overrides: policy.Overrides{Prefer: &on, Share: &on},
		Names:     policy.Names{Exclusive: new(false)},
		Targets: tree.Targets{"hub": {
			Static: []string{"203.0.113.10", "203.0.113.11"}, Check: &tree.Check{TCP: 443, Every: time.Second, Failures: 3},
		}},
		Views: []policy.View{{Name: "public", Zones: []string{"example.org"}}},
	}
	v := &c.Views[0]
	if rapid.Bool().Draw(t, "prefer") {
		order := rapid.Permutation([]string{"httproute", "ingress", "service", "grpcroute"}).Draw(t, "order")
		v.Prefer = order[:rapid.IntRange(1, 4).Draw(t, "kinds")]
	}
	for _, action := range []policy.Action{policy.Drop, policy.Rewrite, policy.Keep} {
		rule := policy.Rule{Match: policy.Match{Namespaces: []string{string(action)}}, Action: action}
		if action == policy.Rewrite {
			rule.Target = "hub"
		}
		if action != policy.Drop {
			rule.Ready = rapid.Bool().Draw(t, "ready")
			if rapid.Bool().Draw(t, "share") {
				rule.Share = &policy.Share{Mode: policy.ShareAll}
			}
		}
		v.Rules = append(v.Rules, rule)
	}
	return c
}

// drawFacts returns the objects with their readiness, and draws the results of the health checks of the hub's addresses.
func drawFacts(t *rapid.T, all []drawnObject, targets tree.Targets) policy.Facts {
	claims := []*claim.Claim{}
	states := map[claim.Ref]health.State{}
	for _, o := range all {
		claims = append(claims, o.Claim)
		states[o.Ref] = o.state
	}
	anyState := rapid.SampledFrom([]health.State{health.Up, health.Down, health.Recovering, health.Unknown})
	hubStates := map[string]health.State{}
	for _, address := range targets["hub"].Static {
		hubStates[address] = anyState.Draw(t, "hub")
	}
	return policy.Facts{
		Claims:  objects(claims...),
		Ready:   func(c *claim.Claim, _ string, _ time.Duration) health.State { return states[c.Ref] },
		Targets: treetest.Checked(targets, hubStates),
	}
}

// checkNoAddressLeaks checks that the result has no address of a dropped object, and no private address if an object is rewritten.
func checkNoAddressLeaks(t *rapid.T, all []drawnObject, r policy.Result) {
	rewritten := slices.ContainsFunc(all, func(o drawnObject) bool { return o.action == policy.Rewrite })
	for _, e := range r.Endpoints {
		for _, target := range e.Targets {
			if addr := netip.MustParseAddr(target); rewritten && privateip.Is(addr) {
				t.Fatalf("%s is published though an object is rewritten: %v", target, r.Decisions)
			}
			for _, o := range all {
				if o.action == policy.Drop && slices.Contains(o.Targets, target) {
					t.Fatalf("%s of %s is published, which is dropped: %v", target, o.Ref, r.Decisions)
				}
			}
		}
	}
}
