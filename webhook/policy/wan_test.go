package policy_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

// atSite returns a configuration that rewrites everything to the site's addresses.
func atSite() policy.Config {
	c := oneView(policy.Rule{Action: policy.Rewrite, Target: "site"})
	c.Targets["site"] = tree.Target{WANIP: &tree.WANIP{Name: "spokedns-wan-ip"}}
	return c
}

func known(addr string) tree.Family { return tree.Family{Addresses: []string{addr}} }

// sites returns a Facts.Targets in which each site has these addresses.
func sites(c policy.Config, v4, v6 tree.Family) *tree.Tree {
	r := tree.Reading{Value: tree.Value{Families: [2]tree.Family{v4, v6}}}
	if r.HasUnknown() {
		r.Why = "stale since noon"
	}
	return treetest.Reading(c.Targets, r, nil)
}

func TestRewriteToTheSite(t *testing.T) {
	v4, v6 := known("8.8.8.8"), known("2606:4700::1")
	absent := tree.Family{}
	unknown := tree.Family{IsUnknown: true}
	in := func() *endpoint.Endpoint { return ep("www.example.org A 10.0.0.1", from("ingress/a/x"), ttl(60)) }
	oldA := ep("www.example.org A 9.9.9.9", ttl(60))
	oldAAAA := ep("www.example.org AAAA 2620:fe::9", ttl(60))
	a := func(ip string) *endpoint.Endpoint {
		return ep("www.example.org A "+ip, from("ingress/a/x"), ttl(60))
	}
	aaaa := func(ip string) *endpoint.Endpoint {
		return ep("www.example.org AAAA "+ip, from("ingress/a/x"), ttl(60))
	}

	for _, c := range []struct {
		name      string
		config    policy.Config
		v4, v6    tree.Family
		published []*endpoint.Endpoint
		want      []*endpoint.Endpoint
		reason    string // a part of the reason for the hold; empty: not held
	}{
		{
			name:      "both known",
			config:    atSite(),
			v4:        v4,
			v6:        v6,
			published: eps(oldA),
			want:      eps(a("8.8.8.8"), aaaa("2606:4700::1")),
		},
		{
			name:      "one known, the other absent",
			config:    atSite(),
			v4:        v4,
			v6:        absent,
			published: eps(oldA, oldAAAA),
			want:      eps(a("8.8.8.8")),
		},
		{
			name:      "both unknown",
			config:    atSite(),
			v4:        unknown,
			v6:        unknown,
			published: eps(oldA, oldAAAA),
			want:      eps(a("9.9.9.9"), aaaa("2620:fe::9")),
			reason:    "stale since noon",
		},
		{name: "both unknown and nothing published", config: atSite(), v4: unknown, v6: unknown, want: nil, reason: "stale"},
		{
			name:      "IPv6 unknown",
			config:    atSite(),
			v4:        v4,
			v6:        unknown,
			published: eps(oldA, oldAAAA),
			want:      eps(a("8.8.8.8"), aaaa("2620:fe::9")),
			reason:    "stale since noon",
		},
		{
			name:      "IPv6 unknown and not published",
			config:    atSite(),
			v4:        v4,
			v6:        unknown,
			published: eps(oldA),
			want:      eps(a("8.8.8.8")),
			reason:    "stale",
		},
		{
			name:      "IPv4 unknown",
			config:    atSite(),
			v4:        unknown,
			v6:        v6,
			published: eps(oldA),
			want:      eps(a("9.9.9.9"), aaaa("2606:4700::1")),
			reason:    "stale since noon",
		},
		{
			name:      "IPv4 unknown, IPv6 absent",
			config:    atSite(),
			v4:        unknown,
			v6:        absent,
			published: eps(oldA),
			want:      eps(a("9.9.9.9")),
			reason:    "stale",
		},
		{
			name:      "both absent",
			config:    atSite(),
			v4:        absent,
			v6:        absent,
			published: eps(oldA),
			want:      eps(a("9.9.9.9")),
			reason:    "it has no address",
		},
		{
			name:      "a CNAME is kept until both are known",
			config:    atSite(),
			v4:        v4,
			v6:        unknown,
			published: eps(ep("www.example.org CNAME lb.example.net")),
			want:      eps(ep("www.example.org CNAME lb.example.net", from("ingress/a/x"))),
			reason:    "stale",
		},
		{
			name:      "a CNAME is replaced",
			config:    atSite(),
			v4:        v4,
			v6:        absent,
			published: eps(ep("www.example.org CNAME lb.example.net")),
			want:      eps(a("8.8.8.8")),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			facts := policy.Facts{Targets: sites(c.config, c.v4, c.v6), Published: records(c.published...)}
			r := adjust(t, c.config, facts, in(), ep("free.example.org TXT x"))
			same(t, r.Endpoints, append(eps(ep("free.example.org TXT x")), c.want...))
			d := r.Decisions[1] // the first is about free.example.org
			isRewrittenToSite := d.Action == policy.Rewrite && d.Target == "site"
			isHeldForReason := d.Action == policy.Hold && strings.Contains(d.String(), c.reason)
			switch {
			case c.reason == "" && !isRewrittenToSite:
				t.Errorf("%v, want a rewrite to the site", d)
			case c.reason != "" && !isHeldForReason:
				t.Errorf("%v, want it held because of %q", d, c.reason)
			}
		})
	}
}

func TestTheSiteIsUnknownWithoutAReader(t *testing.T) {
	in := ep("www.example.org A 10.0.0.1")
	old := ep("www.example.org A 9.9.9.9")
	r := adjust(t, atSite(), policy.Facts{Published: records(old)}, in)
	same(t, r.Endpoints, eps(old))
	if got := r.Decisions[0].String(); !strings.Contains(got, "nothing has been read yet") {
		t.Errorf("the decision is %q", got)
	}
	_, err := compiled(t, atSite()).Adjust(eps(in), policy.Facts{})
	var unpublished *policy.UnpublishedError
	if !errors.As(err, &unpublished) || !strings.Contains(err.Error(), "unknown") {
		t.Errorf("got %v, want an UnpublishedError", err)
	}
}

// Rewrites to two sites conflict, even while both addresses are unknown.
func TestTwoSitesDisagree(t *testing.T) {
	c := atSite()
	c.Targets["other"] = tree.Target{WANIP: &tree.WANIP{Name: "other"}}
	c.Views[0].Rules = []policy.Rule{
		{Match: policy.Match{Namespaces: []string{"a"}}, Action: policy.Rewrite, Target: "site"},
		{Action: policy.Rewrite, Target: "other"},
	}
	r := adjust(t, c, policy.Facts{
		Claims:  objects(ingress("a/x", "nginx", "www.example.org", "10.0.0.1"), ingress("b/y", "nginx", "www.example.org", "10.0.0.2")),
		Targets: sites(c, known("8.8.8.8"), tree.Family{}),
	}, ep("www.example.org A 10.0.0.1 10.0.0.2", from("ingress/a/x")))
	d := r.Decisions[0]
	namesConflict := d.Detail != nil && d.Detail.Conflict != ""
	if d.Target != "site" || !namesConflict {
		t.Errorf("%v, want the earlier rule's target and the disagreement named", d)
	}
}

func TestAnAnnotationMayNameTheSite(t *testing.T) {
	c := atSite()
	c.Views[0].Rules = []policy.Rule{{Action: policy.Keep}}
	r := adjust(t, c, policy.Facts{Targets: sites(c, known("8.8.8.8"), tree.Family{})},
		ep("www.example.org A 10.0.0.1", prop("webhook/target", "site")))
	same(t, r.Endpoints, eps(ep("www.example.org A 8.8.8.8")))
}

// An unknown address never leaves a name without an answer. Only known or already published addresses are published.
func TestAnUnknownSiteRemovesNoRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		reading := func(label string, addrs ...string) tree.Family {
			choices := []tree.Family{{IsUnknown: true}, {}}
			for _, addr := range addrs {
				choices = append(choices, known(addr))
			}
			return choices[rapid.IntRange(0, len(choices)-1).Draw(t, label)]
		}

		v4 := reading("v4", "8.8.8.8", "9.9.9.9")
		v6 := reading("v6", "2606:4700::1")
		published := rapid.SampledFrom([][]*endpoint.Endpoint{
			nil, eps(ep("www.example.org A 9.9.9.9")), eps(ep("www.example.org AAAA 2620:fe::9")),
			eps(ep("www.example.org A 9.9.9.9"), ep("www.example.org AAAA 2620:fe::9")), eps(ep("www.example.org CNAME lb.example.net")),
		}).Draw(t, "published")
		facts := policy.Facts{Targets: sites(atSite(), v4, v6), Published: records(published...)}
		p, err := policy.New(atSite())
		if err != nil {
			t.Fatal(err)
		}

		once, err := p.Adjust(eps(ep("www.example.org A 10.0.0.1")), facts)
		if err != nil {
			t.Fatal(err)
		}
		if len(published) > 0 && len(once.Endpoints) == 0 {
			t.Fatalf("%v, %v: the name is left without an answer", v4, v6)
		}

		allowed := []string{}
		for _, r := range []tree.Family{v4, v6} {
			allowed = append(allowed, r.Addresses...)
		}

		for _, e := range published {
			allowed = append(allowed, e.Targets...)
		}
		types := map[string]bool{}
		for _, e := range once.Endpoints {
			types[e.RecordType] = true
			for _, target := range e.Targets {
				if !slices.Contains(allowed, target) {
					t.Fatalf("%s is published", target)
				}
			}
		}
		if types["CNAME"] && len(types) > 1 {
			t.Fatalf("a CNAME beside addresses: %v", types)
		}
		if len(once.Endpoints) == 0 {
			return
		}
		facts.Published = records(once.Endpoints...)
		again, err := p.Adjust(eps(ep("www.example.org A 10.0.0.1")), facts)
		if err != nil || diff(again.Endpoints, once.Endpoints) != "" {
			t.Fatalf("the decision changes after it is published: %v %s", err, diff(again.Endpoints, once.Endpoints))
		}
	})
}
