package policy_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

const wwwHost = "www.example.org"

// withoutAddress returns an object for www.example.org that has no address.
func withoutAddress(ref string, with ...func(*claim.Claim)) *claim.Claim {
	return object(ref, wwwHost, func(c *claim.Claim) {
		c.WithoutAddress = c.Hosts
		for _, change := range with {
			change(c)
		}
	})
}

func annotation(name, value string) func(*claim.Claim) {
	return func(c *claim.Claim) { c.Annotations = map[string]string{newer + name: value} }
}

// including returns a rule that rewrites all objects to the hub, including those without an address.
func including() policy.Rule {
	return policy.Rule{Action: policy.Rewrite, Target: "hub", EvenWithoutAddress: true}
}

func TestObjectsWithoutAddress(t *testing.T) {
	const route, toHub = "ingressroute/a/www", "www.example.org A 203.0.113.10"
	plain := policy.Rule{Action: policy.Rewrite, Target: "hub"}
	forTeamB := policy.Rule{Match: policy.Match{Namespaces: []string{"b"}}, Action: policy.Rewrite, Target: "hub", EvenWithoutAddress: true}
	for name, c := range map[string]struct {
		rules  []policy.Rule
		object *claim.Claim
		want   string // the record; "": none
		action policy.Action
	}{
		"included": {
			rules:  []policy.Rule{including()},
			object: withoutAddress(route),
			want:   toHub,
			action: policy.Rewrite,
		},
		"off by default":  {rules: []policy.Rule{plain}, object: withoutAddress(route), want: ""},
		"by another rule": {rules: []policy.Rule{forTeamB, plain}, object: withoutAddress(route), want: ""},
		"kept":            {rules: []policy.Rule{forTeamB}, object: withoutAddress(route), want: ""},
		"dropped": {
			rules:  []policy.Rule{forTeamB, {Action: policy.Drop}},
			object: withoutAddress(route),
			want:   "",
			action: policy.Drop,
		},
		"kept by override": {
			rules:  []policy.Rule{including()},
			object: withoutAddress(route, annotation("webhook-target", "keep")),
			want:   "",
		},
		"an unknown view": {
			rules:  []policy.Rule{including()},
			object: withoutAddress(route, annotation("webhook-view", "pubic")),
			want:   "",
			action: policy.Hold,
		},
		"target by override": {
			rules:  []policy.Rule{including()},
			object: withoutAddress(route, annotation("webhook-target", "198.51.100.1")),
			want:   "www.example.org A 198.51.100.1",
			action: policy.Rewrite,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := adjust(t, oneView(c.rules...), policy.Facts{Claims: objects(c.object), WithoutAddress: c.object.Hosts, Published: records()})
			want := eps()
			if c.want != "" {
				want = eps(ep(c.want, from(route)))
			}
			same(t, r.Endpoints, want)
			decidesAsWanted := len(r.Decisions) == 0
			if c.action != "" {
				decidesAsWanted = len(r.Decisions) == 1 && r.Decisions[0].Action == c.action
			}
			if !decidesAsWanted {
				t.Errorf("the decisions are %v, want %q", r.Decisions, c.action)
			}
		})
	}
}

func TestObjectsWithoutAddressHaveTheirAnnotations(t *testing.T) {
	c := withoutAddress("ingressroute/a/www", func(c *claim.Claim) {
		c.Annotations = map[string]string{newer + "ttl": "120", newer + "set-identifier": "blue", newer + "webhook-weight": "5"}
	})
	text := ep("www.example.org TXT other", from("ingressroute/a/www"))
	r := adjust(t, oneView(including()), policy.Facts{Claims: objects(c), WithoutAddress: []string{"elsewhere.example", wwwHost}},
		ep("a.example.org A 10.0.0.1"), text, ep("z.example.org A 10.0.0.1"))
	// The endpoints are sorted: a, the address and the TXT record of www, and z.
	if len(r.Endpoints) != 4 || len(r.Outside) != 0 {
		t.Fatalf("published %v, outside %v", r.Endpoints, r.Outside)
	}
	same(t, r.Endpoints[1:2], eps(
		ep("www.example.org A 203.0.113.10", from("ingressroute/a/www"), ttl(120), id("blue"), prop("webhook/weight", "5"))))
	if got := r.Decisions[1].String(); got != "public www.example.org: rewrite to hub by rule 1 for ingressroute/a/www" {
		t.Errorf("the decision is %s", got)
	}
}

// An object that is no longer allowed to use its name keeps its records, and gets no new ones.
func TestPermissionsApplyWithoutAddress(t *testing.T) {
	c := withoutAddress("ingressroute/a/www")
	existing := ep("www.example.org A 203.0.113.9")
	config := allowing(oneView(including()), policy.Grant{Namespaces: []string{"b"}, Hosts: []string{"*"}})
	facts := policy.Facts{Claims: objects(c), WithoutAddress: c.Hosts, Published: records()}
	if r := adjust(t, config, facts); len(r.Endpoints) != 0 || r.Decisions[0].Rule != policy.Refused {
		t.Errorf("published %v, because %v", r.Endpoints, r.Decisions)
	}
	facts.Published = records(existing)
	facts.RecordObject = func(string, string, string, string) (string, bool) { return c.Ref.String(), true }
	same(t, adjust(t, config, facts).Endpoints, eps(ep("www.example.org A 203.0.113.9", from("ingressroute/a/www"))))
}

func TestReadyAndPreferApplyWithoutAddress(t *testing.T) {
	route := withoutAddress("ingressroute/a/www")
	old := ingress("a/www", "nginx", wwwHost, "10.0.0.1")
	config := oneView(policy.Rule{Match: policy.Match{Kinds: []string{"ingress"}}, Action: policy.Rewrite, Target: "old"}, including())
	config.Targets = tree.Targets{"hub": {Static: []string{"203.0.113.10"}}, "old": {Static: []string{"203.0.113.1"}}}
	config.Views[0].Prefer = []string{"ingressroute"}
	config.Views[0].Rules[1].Ready = true
	for state, want := range map[health.State]string{health.Up: "203.0.113.10", health.Down: "203.0.113.1"} {
		r := adjust(t, config, policy.Facts{
			Claims: objects(old, route), WithoutAddress: route.Hosts,
			Ready: func(*claim.Claim, string, time.Duration) health.State { return state },
		}, ep("www.example.org A 10.0.0.1", from("ingress/a/www")))
		if len(r.Endpoints) != 1 || r.Endpoints[0].Targets[0] != want {
			t.Errorf("the route's health is %v: published %v, want %s", state, r.Endpoints, want)
		}
	}
}

func TestFilters(t *testing.T) {
	c := withoutAddress("ingress/a/www", func(c *claim.Claim) {
		c.IngressClass = "nginx"
		c.Labels = map[string]string{"dns": "yes"}
		c.Annotations = map[string]string{"team": "a"}
		c.HostGateways = map[string][]claim.Gateway{wwwHost: {
			{Namespace: "infra", Name: "public", Labels: map[string]string{"edge": "yes"}}, {Namespace: "x", Name: "set", ListenerSet: true},
		}}
	})

	for _, tt := range []struct {
		filters policy.Filters
		want    string // the settings that exclude the object
	}{
		{policy.Filters{}, ""},
		{policy.Filters{Sources: []string{"ingress"}, Namespaces: []string{"a"}, IngressClasses: []string{"nginx"}}, ""},
		{policy.Filters{LabelFilter: "dns in (yes)", AnnotationFilter: "team=a", GatewayLabelFilter: "edge"}, ""},
		{policy.Filters{GatewayName: "set", ListenerSets: true, ServiceTypes: []string{"NodePort"}}, ""},
		{policy.Filters{Sources: []string{"service"}}, "sources"},
		{policy.Filters{Namespaces: []string{"b"}}, "namespaces"},
		{policy.Filters{LabelFilter: "x,!x"}, "labelFilter"},
		{policy.Filters{AnnotationFilter: "team!=a"}, "annotationFilter"},
		{policy.Filters{IngressClasses: []string{"traefik"}}, "ingressClasses"},
		{policy.Filters{GatewayName: "set"}, "gatewayName and listenerSets"},
		{policy.Filters{GatewayNamespace: "other"}, "gatewayNamespace"},
		{policy.Filters{GatewayLabelFilter: "edge=no"}, "gatewayLabelFilter"},
	} {
		config := oneView(including())
		config.Filters = tt.filters
		if got := compiled(t, config).FilteredBy(c, wwwHost); strings.TrimPrefix(got, "externalDNSFilters.") != tt.want {
			t.Errorf("%+v: filtered by %q, want %q", tt.filters, got, tt.want)
		}
		r := adjust(t, config, policy.Facts{Claims: objects(c), WithoutAddress: c.Hosts})
		isFiltered := len(r.Endpoints) == 0
		wantFiltered := tt.want != ""
		if isFiltered != wantFiltered {
			t.Errorf("%+v: published %v", tt.filters, r.Endpoints)
		}
	}

	config := oneView(including())
	config.Filters.IngressClasses = []string{"nginx"}
	c.HasDefaultClass = true
	if got := compiled(t, config).FilteredBy(c, wwwHost); got != "externalDNSFilters.ingressClasses" {
		t.Errorf("an Ingress with the default class is filtered by %q, but external-dns skips it", got)
	}
}

func TestMistakesInRewritesAndFilters(t *testing.T) {
	edge := &tree.Object{Namespace: "infra", Name: "edge"}
	for field, change := range map[string]func(*policy.Config){
		"views[0].rules[0].evenWithoutAddress": func(c *policy.Config) {
			c.Views[0].Rules[0].Action = policy.Keep
			c.Views[0].Rules[0].Target = ""
		},
		"views[0].rules[0].keepIPv6": func(c *policy.Config) {
			c.Views[0].Rules[0].KeepIPv6 = true
			c.Targets["hub"] = tree.Target{Static: []string{"hub.example.net"}}
		},
		"targets.hub.gateway":            func(c *policy.Config) { c.Targets["hub"] = tree.Target{Service: edge, Gateway: edge} },
		"targets.hub.gateway.namespace":  func(c *policy.Config) { c.Targets["hub"] = tree.Target{Gateway: &tree.Object{Name: "a"}} },
		"externalDNSFilters.labelFilter": func(c *policy.Config) { c.Filters.LabelFilter = "a in b" },
		"externalDNSFilters.sources[1]":  func(c *policy.Config) { c.Filters.Sources = []string{"node", "ingres"} },
	} {
		c := oneView(including())
		c.Targets = tree.Targets{"hub": {Static: []string{"203.0.113.10"}}}
		change(&c)
		if e, ok := errors.AsType[*setting.Error](c.Validate()); !ok || e.Field != field {
			t.Errorf("got %v, want an error about %s", c.Validate(), field)
		}
	}
}
