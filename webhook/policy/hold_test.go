package policy_test

import (
	"errors"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func gatewayRule() policy.Config {
	return oneView(
		policy.Rule{Match: policy.Match{GatewayClasses: []string{"internal"}}, Action: policy.Keep},
		policy.Rule{Action: policy.Rewrite, Target: "hub"},
	)
}

// If required information is unavailable, the name is held. Other names are not affected.
func TestNameIsHeldIfInformationIsMissing(t *testing.T) {
	unknown := func(c *claim.Claim) { c.Unknown = "gateway infra/public: forbidden" }
	partlyKnown := func(c *claim.Claim) {
		c.Unknown = "gateway infra/public: forbidden"
		c.GatewayClasses = []string{"internal"}
	}

	team := map[string]string{"team": "shop"}
	published := records(
		ep("www.example.org A 198.51.100.9", ttl(77)), ep("www.example.org TXT other"), ep("www.example.org AAAA 2001:db8::9"))
	held := eps(
		ep("www.example.org A 198.51.100.9", ttl(77), from("httproute/a/x")), ep("www.example.org AAAA 2001:db8::9", from("httproute/a/x")))
	in := ep("www.example.org A 10.0.0.1", from("httproute/a/x"))
	rewritten := eps(ep("www.example.org A 203.0.113.10", from("httproute/a/x")))

	for _, tt := range []struct {
		name   string
		config policy.Config
		claims *cluster
		want   []*endpoint.Endpoint
		reason string // part of the reason; empty: not held
	}{
		{
			name:   "a class that cannot be read",
			config: gatewayRule(),
			claims: objects(object("httproute/a/x", "www.example.org", unknown)),
			want:   held,
			reason: "infra/public: forbidden",
		},
		{
			name:   "a class that no rule needs",
			config: hubAndSpoke(),
			claims: objects(object("httproute/a/x", "www.example.org", unknown)),
			want:   rewritten,
		},
		{
			name:   "a class that matches whatever the other is",
			config: gatewayRule(),
			claims: objects(object("httproute/a/x", "www.example.org", partlyKnown)),
			want:   eps(in),
		},
		{
			name:   "a kind that cannot be watched",
			config: gatewayRule(),
			claims: objects().deny("httproute", "httproutes: forbidden"),
			want:   held,
			reason: "httproutes: forbidden",
		},
		{
			name: "labels of a kind that cannot be watched",
			config: oneView(
				policy.Rule{Match: policy.Match{Kinds: []string{"httproute"}, Labels: team}, Action: policy.Drop}),
			claims: objects().deny("httproute", "httproutes: forbidden"),
			want:   held,
			reason: "httproutes: forbidden",
		},
		{
			name:   "a rule by namespace",
			config: oneView(policy.Rule{Match: policy.Match{Namespaces: []string{"a"}}, Action: policy.Rewrite, Target: "hub"}),
			claims: objects().deny("httproute", "httproutes: forbidden"),
			want:   rewritten,
		},
		{
			name:   "an object that is not there, or not yet",
			config: hubAndSpoke(),
			claims: objects(object("httproute/b/y", "other.example.org", partlyKnown)),
			want:   held,
			reason: "httproute/a/x does not exist",
		},
		{name: "a kind that is not watched", config: gatewayRule(), claims: objects(), want: held, reason: "does not read"},
		{
			name:   "another claim decides anyway",
			config: gatewayRule(),
			claims: objects(object("httproute/a/x", "www.example.org", unknown),
				ingress("b/y", "nginx", "www.example.org", "10.0.0.2")),
			want: rewritten,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := adjust(t, tt.config, policy.Facts{Claims: tt.claims, Published: published}, in, ep("free.example.org TXT x"))
			same(t, r.Endpoints, append(eps(ep("free.example.org TXT x")), tt.want...))
			wantHeld := tt.reason != ""
			d := r.Decisions[1] // the first is about free.example.org
			isHeldForReason := d.Action == policy.Hold && strings.Contains(d.String(), tt.reason)
			switch {
			case !wantHeld && d.Action == policy.Hold:
				t.Errorf("%v, want a decision", d)
			case wantHeld && !isHeldForReason:
				t.Errorf("%v, want held because of %q", d, tt.reason)
			}

			// The same in an empty zone.
			r = adjust(t, tt.config, policy.Facts{Claims: tt.claims, Published: records()}, in)
			if wantHeld && len(r.Endpoints) != 0 {
				t.Errorf("%v is published; a held name must get no new records", r.Endpoints)
			}

			// The same if the existing records are unknown.
			_, err := compiled(t, tt.config).Adjust(eps(in), policy.Facts{Claims: tt.claims})
			var unpublished *policy.UnpublishedError
			namesHostAndView := errors.As(err, &unpublished) && unpublished.Host == "www.example.org" && unpublished.View == "public"
			if wantHeld && !namesHostAndView {
				t.Errorf("error %v when it is not known what is published, want an *UnpublishedError", err)
			}
			if !wantHeld && err != nil {
				t.Error(err)
			}
		})
	}
}

// Each view keeps its own published records, with its own set identifiers. Only the view public needs the class of the
// unreadable Ingress, so it holds its address, while the view internal gets the reported one.
func TestEachViewHoldsItsOwnRecords(t *testing.T) {
	config := splitHorizon()
	facts := policy.Facts{
		Claims: objects().deny("ingress", "ingresses: forbidden"),
		Published: func(view, name string) []*endpoint.Endpoint {
			return map[string][]*endpoint.Endpoint{
				"public":   eps(ep(name+" A 203.0.113.10", id("public")), ep(name+" A 203.0.113.11", id("public/blue"))),
				"internal": eps(ep(name+" A 10.9.9.9", id("internal"))),
			}[view]
		},
	}
	r := adjust(t, config, facts, ep("www.example.org A 10.0.0.1", from("ingress/a/x")))
	same(t, r.Endpoints, eps(
		ep("www.example.org A 10.0.0.1", id("internal"), from("ingress/a/x")),
		ep("www.example.org A 203.0.113.10", id("public"), from("ingress/a/x"))))
}

// An invalid endpoint is reported and held. The others are published.
func TestInvalidEndpointsAreHeld(t *testing.T) {
	published := policy.Facts{Published: records(ep("bad.example.org A 198.51.100.9"))}
	in := eps(
		ep("a..b.example.org A 10.0.0.1"),
		ep("bad.example.org A 10.0.0.300 10.0.0.1"),
		ep("empty.example.org A"),
		ep("good.example.org A 10.0.0.2"),
		ep("mixed.example.org A fd00::1"),
		nil,
	)
	r := adjust(t, oneView(), published, in...)
	same(t, r.Endpoints, eps(ep("bad.example.org A 198.51.100.9"), ep("good.example.org A 10.0.0.2")))

	held := 0
	for _, d := range r.Decisions {
		if d.Action == policy.Hold && d.Detail != nil && d.Detail.Reason != "" {
			held++
		}
	}
	if held != 4 { // all names except good.example.org
		t.Errorf("%d decisions are holds with a reason, want 4: %v", held, r.Decisions)
	}

	// An invalid address does not matter if the name is rewritten.
	withInvalidAddress := in[1]
	r = adjust(t, oneView(policy.Rule{Action: policy.Rewrite, Target: "hub"}), policy.Facts{}, withInvalidAddress)
	same(t, r.Endpoints, eps(ep("bad.example.org A 203.0.113.10")))
}

// Objects of two namespaces have the same host and load balancer. The view drops one of them, and the status of the other one cannot be
// read. Its record is kept, although the dropped object has the same address.
func TestAnAddressOfADroppedAndAKeptObjectIsKept(t *testing.T) {
	c := oneView(policy.Rule{Match: policy.Match{Namespaces: []string{"canary"}}, Action: policy.Drop}, policy.Rule{Action: policy.Keep})
	canary := ingress("canary/front", "nginx", shop, "203.0.113.5")
	prod := ingress("prod/front", "nginx", shop)
	prod.Unknown = "forbidden"
	facts := policy.Facts{Claims: objects(canary, prod), Published: records(ep(shop + " A 203.0.113.5"))}
	recordsLeftByOwner := map[*claim.Claim]int{prod: 1, canary: 0} // by the object in the ownership record
	for owner, want := range recordsLeftByOwner {
		facts.RecordObject = func(string, string, string, string) (string, bool) { return owner.Ref.String(), true }
		r := adjust(t, c, facts, ep(shop+" A 203.0.113.5", from(canary.Ref.String())))
		if len(r.Endpoints) != want {
			t.Errorf("published for %s: %v stays, want %d", owner.Ref, r.Endpoints, want)
		}
		for _, e := range r.Endpoints {
			if got := e.Labels[endpoint.ResourceLabelKey]; got != prod.Ref.String() {
				t.Errorf("it is published for %s from now on", got)
			}
		}
	}
}

// external-dns names one object of a merged endpoint. The second address may be that of an object in a namespace that the view drops.
func TestMergedAddressesOfAnUnreadableKindAreHeld(t *testing.T) {
	c := oneView(policy.Rule{Match: policy.Match{Namespaces: []string{"a"}}, Action: policy.Keep}, policy.Rule{Action: policy.Drop})
	published := ep(shop+" A 198.51.100.1", from("ingress/a/www"))
	facts := policy.Facts{Claims: objects().deny("ingress", "forbidden"), Published: records(published)}
	same(t, adjust(t, c, facts, ep(shop+" A 10.0.0.2 198.51.100.1", from("ingress/a/www"))).Endpoints, eps(published))
}

// An object that the webhook does not read may have any labels and annotations, and any class that its kind can have.
func TestUnreadObjectIsOnlyHeldByRulesThatCanMatch(t *testing.T) {
	internal := map[string]string{"dns": "internal"}
	for _, c := range []struct {
		object, source        string
		match                 policy.Match
		wantHeld, wantWarning bool
	}{
		{"route/a/x", "openshift-route", policy.Match{Labels: internal}, true, false},
		{"route/a/x", "openshift-route", policy.Match{LabelFilter: "!public"}, true, false},
		{"route/a/x", "openshift-route", policy.Match{Labels: internal, Namespaces: []string{"b"}}, false, false},
		{"route/a/x", "openshift-route", policy.Match{IngressClasses: []string{"internal"}}, false, false},
		{"route/a/x", "openshift-route", policy.Match{GatewayClasses: []string{"internal"}}, false, false},
		{"httpproxy/a/x", "contour-httpproxy", policy.Match{IngressClasses: []string{"internal"}}, true, false},
		{"node/x", "node", policy.Match{Annotations: internal}, true, true},
		{"node/x", "node", policy.Match{Annotations: internal, Kinds: []string{"ingress"}}, false, false},
		{"", "pod", policy.Match{Labels: internal}, true, true},
	} {
		config := oneView(policy.Rule{Match: c.match, Action: policy.Drop})
		config.Filters.Sources = []string{c.source}
		r := adjust(t, config, policy.Facts{Claims: objects(), Published: records()}, ep("www.example.org A 10.0.0.1", from(c.object)))
		if isHeld := r.Decisions[0].Action == policy.Hold; isHeld != c.wantHeld || isHeld != (len(r.Endpoints) == 0) {
			t.Errorf("%q, %+v: got %v", c.object, c.match, r.Decisions[0])
		}
		if got := config.Doubts(); (len(got) > 0) != c.wantWarning {
			t.Errorf("%s, %+v: got the warnings %v", c.source, c.match, got)
		}
	}
}

func TestWhichDecisionsNeedTheExistingRecords(t *testing.T) {
	checked := func(addresses string) string {
		return "targets: {hub: {static: [" + addresses + "], check: {tcp: 1, every: 1s, failures: 1}}}"
	}
	for _, c := range []struct {
		rules, config, reported string
		fails                   bool
	}{
		{"{match: {labelFilter: dns}, action: drop}", "", "www.example.org TXT hello", true},
		{allToHub, checked("192.0.2.1, 192.0.2.2"), "www.example.org A 10.0.0.1", true},
		{allToHub, checked("'fd00::1', 'fd00::2'"), "www.example.org A 10.0.0.1", true},
		{evenWithout, "names: {exclusive: true}", "_dmarc.example.org TXT hello", false},
	} {
		p := compiled(t, situation{rules: c.rules, config: c.config}.configuration(t))
		_, err := p.Adjust(eps(ep(c.reported, from("crd/a/x"))), policy.Facts{})
		if errors.As(err, new(*policy.UnpublishedError)) != c.fails {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
