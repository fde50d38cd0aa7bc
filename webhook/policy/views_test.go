package policy_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
)

// splitHorizon returns a configuration that publishes the hub's address in a public view, and private addresses in an internal one.
func splitHorizon() policy.Config {
	return policy.Config{
		Targets: hub,
		Names:   policy.Names{Exclusive: new(false)},
		Views: []policy.View{
			{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{
				{Match: policy.Match{IngressClasses: []string{"nginx-internal"}}, Action: policy.Drop},
				{Action: policy.Rewrite, Target: "hub", TTL: time.Minute},
			}},
			{Name: "internal", Zones: []string{"example.org", "corp.example"}},
		},
	}
}

func TestSplitHorizon(t *testing.T) {
	facts := policy.Facts{Claims: objects(
		ingress("shop/front", "nginx", "shop.example.org", "10.0.0.1"),
		ingress("ops/grafana", "nginx-internal", "grafana.example.org", "10.0.0.2"),
	)}
	r := adjust(t, splitHorizon(), facts,
		ep("shop.example.org A 10.0.0.1", from("ingress/shop/front")),
		ep("grafana.example.org A 10.0.0.2", from("ingress/ops/grafana")),
		ep("wiki.corp.example A 10.0.0.3", id("blue")),
		ep("elsewhere.example A 10.0.0.4", id("public")),
	)
	want := eps(
		ep("elsewhere.example A 10.0.0.4", id("public")),
		ep("grafana.example.org A 10.0.0.2", id("internal"), from("ingress/ops/grafana")),
		ep("shop.example.org A 10.0.0.1", id("internal"), from("ingress/shop/front")),
		ep("shop.example.org A 203.0.113.10", id("public"), ttl(60), from("ingress/shop/front")),
		ep("wiki.corp.example A 10.0.0.3", id("internal/blue")),
	)
	same(t, r.Endpoints, want)
	again := adjust(t, splitHorizon(), facts, r.Endpoints...)
	same(t, again.Endpoints, want)
}

// An endpoint with the name of a view in its set identifier is only published in that view.
func TestSetIdentifierChoosesTheView(t *testing.T) {
	r := adjust(t, splitHorizon(), policy.Facts{},
		ep("www.example.org A 10.0.0.1", id("internal")),
		ep("www.example.org A 10.0.0.2"),
		ep("blue.example.org A 10.0.0.3", id("public/blue")))
	same(t, r.Endpoints, eps(
		ep("blue.example.org A 203.0.113.10", id("public/blue"), ttl(60)),
		ep("www.example.org A 10.0.0.1 10.0.0.2", id("internal")),
		ep("www.example.org A 203.0.113.10", id("public"), ttl(60))))
}

func TestSetID(t *testing.T) {
	views := []string{"public", "internal"}
	for _, tt := range []struct {
		id, view, orig string
		ok             bool
	}{
		{id: "public", view: "public", orig: "", ok: true},
		{id: "internal/blue", view: "internal", orig: "blue", ok: true},
		{id: "internal/a/b", view: "internal", orig: "a/b", ok: true},
		{id: "blue", view: "", orig: "blue", ok: false},
		{id: "publicity", view: "", orig: "publicity", ok: false},
		{id: "public/", view: "", orig: "public/", ok: false},
		{id: "", view: "", orig: "", ok: false},
	} {
		view, orig, ok := policy.SplitSetID(views, tt.id)
		if view != tt.view || orig != tt.orig || ok != tt.ok {
			t.Errorf("SplitSetID(%q) = %q, %q, %v; want %q, %q, %v", tt.id, view, orig, ok, tt.view, tt.orig, tt.ok)
		}
		if ok && policy.SetID(view, orig) != tt.id {
			t.Errorf("SetID(%q, %q) = %q, want %q", view, orig, policy.SetID(view, orig), tt.id)
		}
	}
	if view, orig, ok := policy.SplitSetID(views[:1], "internal/blue"); view != "public" || orig != "internal/blue" || !ok {
		t.Errorf("with one view: %q, %q, %v; want every set identifier to be its own", view, orig, ok)
	}
}

func TestWhichViewsASetIdentifierLeaves(t *testing.T) {
	checkRecords(t, map[string]situation{
		"it names one view": {
			otherView: internalView, objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: internal}}",
			reported: "ingress/a/x 10.0.0.1 #internal", want: "ingress/a/x 10.0.0.1 #internal",
			says: "the set identifier of ingress/a/x names the only view",
		},
		"a DNSEndpoint names one view": {
			otherView: internalView, objects: "crd/a/x 10.0.0.1 {setIDs: [internal], hostSetIDs: {HOST: [internal]}}",
			reported: "crd/a/x 10.0.0.1 #internal", want: "crd/a/x 10.0.0.1 #internal", says: "names the only view",
		},
		"it names no view": {
			otherView: internalView, objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: blue}}",
			reported: "ingress/a/x 10.0.0.1 #blue", want: "ingress/a/x 10.0.0.1 #internal/blue; ingress/a/x 10.0.0.1 #public/blue",
		},
		"external-dns does not read the annotation": {
			otherView: internalView, config: "externalDNSFilters: {annotationPrefixes: [" + newer + "]}",
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: internal}}", reported: "ingress/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1 #internal; ingress/a/x 10.0.0.1 #public",
		},
		"the annotation has the older prefix": {
			otherView: internalView, objects: "ingress/a/x 10.0.0.1 {annotations: {" + older + "set-identifier: internal}}",
			reported: "ingress/a/x 10.0.0.1 #internal", want: "ingress/a/x 10.0.0.1 #internal", says: "names the only view",
		},
		"external-dns has not read it yet": {
			otherView: internalView, config: "externalDNSFilters: {annotationPrefixes: [" + newer + "]}", before: "ingress/a/x 10.0.0.1",
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: internal}}", reported: "ingress/a/x 10.0.0.1",
			says: "public www.example.org: drop",
		},
		"external-dns may never read its prefix": {
			otherView: internalView, before: "ingress/a/x 10.0.0.1",
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: internal}}", reported: "ingress/a/x 10.0.0.1",
			says: "public www.example.org: hold",
		},
		"webhook-view names the other view": {
			otherView: internalView,
			objects:   "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: internal, DNS/webhook-view: public}}",
			reported:  "ingress/a/x 10.0.0.1 #internal", says: "leaves the name in no view",
		},
		"its object has no address": {
			rules: evenWithout, otherView: internalView,
			objects: "ingress/a/x {withoutAddress: [HOST], annotations: {DNS/set-identifier: public}}",
			want:    "ingress/a/x 203.0.113.10 #public",
		},
		"its object is not reported": {
			rules: "{match: {namespaces: [a]}, action: rewrite, target: hub}", otherView: internalView,
			objects:  "ingress/a/x 10.0.0.1 {annotations: {DNS/set-identifier: internal}}; ingress/b/x 10.0.0.2",
			reported: "ingress/b/x 10.0.0.2", want: "ingress/b/x 10.0.0.2 #internal; ingress/b/x 10.0.0.2 #public",
		},
		"a held record belongs to the other view": {
			rules: dropLAN, otherView: internalView, objects: "ingress/a/x 10.0.0.1 {unknown: forbidden}",
			reported: "ingress/a/x 10.0.0.1", published: "ingress/a/x 10.0.0.8 #internal; ingress/a/x 10.0.0.9 #blue",
			want: "ingress/a/x 10.0.0.1 #internal",
		},
	})
}
