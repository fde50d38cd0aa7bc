package policy_test

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

// If two objects have one name, the address of the one with ready endpoints is published.
func TestReadyObjectIsPublished(t *testing.T) {
	blue := ingress("blue/front", "nginx", shop, "10.0.0.1")
	green := ingress("green/front", "nginx", shop, "10.0.0.2")
	both := ep(shop+" A 10.0.0.1 10.0.0.2", from("ingress/blue/front"))
	for _, tt := range []struct {
		name        string
		blue, green health.State
		want        *endpoint.Endpoint
		message     string
	}{
		{name: "both are ready", blue: health.Up, green: health.Up, want: both},
		{name: "both are unknown", blue: health.Unknown, green: health.Unknown, want: both},
		{
			name:    "one is down",
			blue:    health.Up,
			green:   health.Down,
			want:    ep(shop+" A 10.0.0.1", from("ingress/blue/front")),
			message: "no ready endpoints: ingress/green/front",
		},
		{
			name:    "both are down",
			blue:    health.Down,
			green:   health.Down,
			want:    both,
			message: "no ready endpoints: ingress/blue/front, ingress/green/front",
		},
		{
			name:  "one recovers",
			blue:  health.Recovering,
			green: health.Up,
			want:  ep(shop+" A 10.0.0.2", from("ingress/green/front")),
		},
		{
			name:    "one recovers, the other is down",
			blue:    health.Recovering,
			green:   health.Down,
			want:    ep(shop+" A 10.0.0.1", from("ingress/blue/front")),
			message: "no ready endpoints: ingress/green/front",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ready := func(c *claim.Claim, host string, ttl time.Duration) health.State {
				if host != shop || ttl != 90*time.Second {
					t.Errorf("Ready was called for %s with the TTL %v", host, ttl)
				}
				if c.Namespace == "blue" {
					return tt.blue
				}
				return tt.green
			}
			r := adjust(t, oneView(policy.Rule{Action: policy.Keep, Ready: true, TTL: 90 * time.Second}),
				policy.Facts{Claims: objects(blue, green), Ready: ready}, both)
			want := *tt.want
			want.RecordTTL = 90 // from the rule
			same(t, r.Endpoints, eps(&want))
			got := r.Decisions[0].String()
			hasUnwantedMessage := tt.message == "" && strings.Contains(got, "no ready endpoints")
			if !strings.Contains(got, tt.message) || hasUnwantedMessage {
				t.Errorf("the decision is %q, want %q", got, tt.message)
			}
		})
	}
}

// While the API server is unreachable, and just after a start, excluded objects stay excluded.
func TestUnknownReadinessChangesNothing(t *testing.T) {
	blue := ingress("blue/front", "nginx", shop, "10.0.0.1")
	green := ingress("green/front", "nginx", shop, "10.0.0.2")
	both := ep(shop+" A 10.0.0.1 10.0.0.2", from("ingress/blue/front"))
	for existing, want := range map[string]string{
		"10.0.0.1": "10.0.0.1", "10.0.0.2": "10.0.0.2", "10.0.0.1 10.0.0.2": "10.0.0.1 10.0.0.2",
		"10.0.0.9": "10.0.0.1 10.0.0.2", // another address is published
	} {
		r := adjust(t, oneView(policy.Rule{Action: policy.Keep, Ready: true}), policy.Facts{
			Claims: objects(blue, green), Published: records(ep(shop + " A " + existing)),
			Ready: func(*claim.Claim, string, time.Duration) health.State { return health.Unknown },
		}, both)
		if got := strings.Join(r.Endpoints[0].Targets, " "); got != want {
			t.Errorf("with %s in the zone, %q is published, want %q", existing, got, want)
		}
	}
}

// A name has the addresses of its target that respond. Addresses of unknown health are kept unchanged.
func TestOnlyHealthyAddressesArePublished(t *testing.T) {
	config := oneView(policy.Rule{Action: policy.Rewrite, Target: "hub"})
	config.Targets = tree.Targets{"hub": {
		Static: []string{"203.0.113.2", "203.0.113.1", "2001:db8::1"}, Check: &tree.Check{TCP: 443, Every: time.Second, Failures: 3},
	}}

	for _, tt := range []struct {
		name          string
		states        []health.State // of 203.0.113.1 and 203.0.113.2
		neverAnswered bool           // the checks of an address of unknown health fail
		existing      string
		want          string
		message       string
	}{
		{
			name:     "both answer",
			states:   []health.State{health.Up, health.Up},
			existing: "203.0.113.1",
			want:     "203.0.113.1 203.0.113.2",
		},
		{
			name:     "one fails",
			states:   []health.State{health.Up, health.Down},
			existing: "203.0.113.1 203.0.113.2",
			want:     "203.0.113.1",
			message:  "the health check of target hub fails for 203.0.113.2 (refused). Such an address is published only",
		},
		{
			name:     "both fail",
			states:   []health.State{health.Down, health.Down},
			existing: "203.0.113.2",
			want:     "203.0.113.2",
			message:  "fails for 203.0.113.1 (refused), 203.0.113.2 (refused): no address responds, so the published addresses are kept",
		},
		{
			name:     "just started",
			states:   []health.State{health.Unknown, health.Unknown},
			existing: "203.0.113.2",
			want:     "203.0.113.2",
		},
		{
			name:          "it never answered",
			neverAnswered: true,
			states:        []health.State{health.Up, health.Unknown},
			existing:      "203.0.113.2",
			want:          "203.0.113.1 203.0.113.2",
			message:       "203.0.113.2 (refused; the check has never succeeded",
		},
		{name: "a new name", states: []health.State{health.Unknown, health.Unknown}, want: "203.0.113.1 203.0.113.2"},
		{
			name:     "another address is published",
			states:   []health.State{health.Unknown, health.Up},
			existing: "10.0.0.1",
			want:     "203.0.113.1 203.0.113.2",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			states := map[string]health.State{"203.0.113.1": tt.states[0], "203.0.113.2": tt.states[1]}
			if tt.neverAnswered {
				states["203.0.113.2"] = treetest.NeverAnswered
			}
			facts := policy.Facts{Published: records(), Targets: treetest.Checked(config.Targets, states)}
			if tt.existing != "" {
				facts.Published = records(ep(shop + " A " + tt.existing))
			}
			r := adjust(t, config, facts, ep(shop+" A 10.0.0.9"))
			same(t, r.Endpoints, eps(ep(shop+" A "+tt.want), ep(shop+" AAAA 2001:db8::1")))
			if got := r.Decisions[0]; !strings.Contains(got.String(), tt.message) || got.Follows != "hub" {
				t.Errorf("the decision is %q, want %q, of target %q", got, tt.message, got.Follows)
			}
		})
	}
}

func TestChecksAreValidated(t *testing.T) {
	for want, target := range map[string]tree.Target{
		"requires several static addresses of one family, or a place in first or all": {
			Static: []string{"203.0.113.1", "2001:db8::1"}, Check: &tree.Check{TCP: 443},
		},
		"set either tcp or https, not both": {
			Check: &tree.Check{TCP: 443, HTTPS: "www.example.org/"},
		},
		"must have tcp with a port, such as 443, or https with a host name and a path": {Check: &tree.Check{}},
		`targets.hub.check.tcp: "70000"`:                                               {Check: &tree.Check{TCP: 70000}},
		`targets.hub.check.https: "/healthz"`:                                          {Check: &tree.Check{HTTPS: "/healthz"}},
		`targets.hub.check.every: "10ms"`: {
			Check: &tree.Check{TCP: 443, Every: 10 * time.Millisecond},
		},
		`targets.hub.check.failures: "0"`: {Check: &tree.Check{TCP: 443}},
		"has no effect with wanIP":        {WANIP: &tree.WANIP{}, Check: &tree.Check{TCP: 443}},
	} {
		if target.Static == nil && target.WANIP == nil {
			target.Static = []string{"203.0.113.1", "203.0.113.2"}
		}
		c := oneView()
		c.Targets = tree.Targets{"hub": target}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// An object that external-dns omits, or that has no address yet, does not replace another one.
func TestUnreportedObjectDoesNotReplaceAnUnreadyOne(t *testing.T) {
	public := ingress("front/www", "nginx", shop, "203.0.113.1")
	found := ep(shop+" A 203.0.113.1", from("ingress/front/www"))
	pending := ingress("inside/www", "internal", shop)
	pending.Pending = true
	for name, other := range map[string]*claim.Claim{
		"left out": ingress("inside/www", "internal", shop, "10.0.0.1"), "without an address": pending,
	} {
		t.Run(name, func(t *testing.T) {
			ready := func(c *claim.Claim, _ string, _ time.Duration) health.State {
				if c == public {
					return health.Down
				}
				return health.Up
			}
			r := adjust(t, oneView(policy.Rule{Action: policy.Keep, Ready: true}),
				policy.Facts{Claims: objects(public, other), Ready: ready, Published: records()}, found)
			same(t, r.Endpoints, eps(found))
		})
	}
}
