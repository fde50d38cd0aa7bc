package policy_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// inNoViewWarnings returns the warnings of all decisions, each after the name of its view.
func inNoViewWarnings(r policy.Result) string {
	var all []string
	for _, d := range r.Decisions {
		if d.Detail != nil && d.Detail.InNoView != "" {
			all = append(all, d.View+": "+d.Detail.InNoView)
		}
	}
	return strings.Join(all, "\n")
}

func TestAnAnnotationThatLeavesANameInNoViewIsAWarning(t *testing.T) {
	const view, target = newer + "webhook-view", newer + "webhook-target"
	const noPrivate = "view public: addresses: public does not allow 10.0.0.1"
	for _, c := range []struct {
		name, class, host string
		annotations       []string
		want              string
	}{
		{
			"the rules of the view drop the object", "nginx-internal", "www.example.org", []string{view, "public"},
			`internal: webhook-view "public" of ingress/a/www leaves the name in no view (view public: drop by rule 1)`,
		},
		{
			"only the cause is named", "nginx-internal", "www.example.org", []string{view, "public", target, "hub"},
			`internal: webhook-view "public" of ingress/a/www leaves the name in no view (view public: drop by rule 1)`,
		},
		{
			"the view lacks the zone", "nginx", "www.corp.example", []string{view, "public"},
			`internal: webhook-view "public" of ingress/a/www leaves the name in no view`,
		},
		{
			"no view allows the target", "nginx", "www.example.net", []string{target, "10.0.0.1"},
			`public: webhook-target "10.0.0.1" of ingress/a/www leaves the name in no view (` + noPrivate + ")",
		},
		{
			"no view allows the object's own address", "nginx", "www.example.net", []string{target, "keep"},
			`public: webhook-target "keep" of ingress/a/www leaves the name in no view (` + noPrivate + ")",
		},
		{
			"another operator's annotation", "nginx", "www.example.net", []string{"bindy.firestoned.io/ip", "10.0.0.1"},
			`public: bindy.firestoned.io/ip "10.0.0.1" of ingress/a/www leaves the name in no view (` + noPrivate + ")",
		},
		{
			"each of two annotations is enough", "nginx", "www.example.net", []string{view, "internal", target, "keep"},
			`public: webhook-view "internal" of ingress/a/www with webhook-target "keep" of ingress/a/www leaves the name in no view`,
		},
		{"the name is hidden from one view", "nginx", "www.example.org", []string{view, "internal"}, ""},
		{"one view allows the target", "nginx", "www.example.org", []string{target, "keep"}, ""},
		{"the rules alone publish it nowhere", "nginx-internal", "www.example.net", []string{view, "internal"}, ""},
		{"a misspelt view holds the name", "nginx-internal", "www.example.org", []string{view, "pubic"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := splitHorizon()
			config.Overrides.Scout = new(true)
			config.Views[0].Zones = []string{"example.org", "example.net"}
			config.Views[0].Addresses = policy.Addresses{"public"}
			facts := policy.Facts{Claims: objects(annotated(ingress("a/www", c.class, c.host, "10.0.0.1"), c.annotations...)), Published: records()}
			if got := inNoViewWarnings(adjust(t, config, facts, ep(c.host+" A 10.0.0.1", from("ingress/a/www")))); got != c.want {
				t.Errorf("got the warnings %q, want %q", got, c.want)
			}
		})
	}
}

func TestAnAnnotationThatCannotBeMetLeavesAnInternalName(t *testing.T) {
	const host = "www.example.org"
	published := func(address, view string) *endpoint.Endpoint {
		return ep(host+" A "+address, id(view), from("ingress/a/www"))
	}
	for name, c := range map[string]struct {
		class, view    string
		isLocal        bool
		existing, want []*endpoint.Endpoint
	}{
		"it follows its address": {
			"nginx-internal", "public", false, eps(published("10.0.0.9", "internal")), eps(published("10.0.0.1", "internal")),
		},
		"a new name is not published": {"nginx-internal", "public", false, nil, nil},
		"except in a local view":      {"nginx-internal", "public", true, nil, eps(published("10.0.0.1", "internal"))},
		"a public name goes":          {"nginx", "internal", false, eps(published("203.0.113.10", "public")), nil},
		"a public answer does not turn into a private one": {
			"nginx-internal", "public", false, eps(published("203.0.113.10", "internal")), nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			config := splitHorizon()
			config.Views[1].Rules = []policy.Rule{{Match: policy.Match{IngressClasses: []string{"nginx"}}, Action: policy.Drop}}
			facts := policy.Facts{
				Claims:    objects(annotated(ingress("a/www", c.class, host, "10.0.0.1"), newer+"webhook-view", c.view)),
				Published: records(c.existing...), Local: func(view string) bool { return c.isLocal && view == "internal" },
			}
			got := adjust(t, config, facts, ep(host+" A 10.0.0.1", from("ingress/a/www")))
			if same(t, got.Endpoints, c.want); inNoViewWarnings(got) == "" {
				t.Error("got no warning")
			}
		})
	}
}

func TestANameThatAViewMayPublishGetsNoWarning(t *testing.T) {
	reported := ep("www.example.org A 10.0.0.1", from("ingress/a/www"))
	inView := func(class, view string) *claim.Claim {
		return annotated(ingress("a/www", class, "www.example.org", "10.0.0.1"), newer+"webhook-view", view)
	}
	for name, facts := range map[string]policy.Facts{
		"another object has the name": {
			Claims: objects(inView("nginx-internal", "public"), ingress("a/api", "nginx", "www.example.org", "10.0.0.1")),
		},
		"the view cannot be read": {
			Claims: objects(inView("nginx", "internal")), Unreadable: func(view, _ string) bool { return view == "internal" },
		},
	} {
		if got := inNoViewWarnings(adjust(t, splitHorizon(), facts, reported)); got != "" {
			t.Errorf("%s: got the warnings %q, want none", name, got)
		}
	}
}

func TestAPropertyThatLeavesANameInNoViewIsAWarning(t *testing.T) {
	reported := ep("wiki.corp.example TXT text", from("crd/a/wiki"), prop("webhook/view", "public"))
	const want = `internal: webhook-view "public" of crd/a/wiki leaves the name in no view`
	if got := inNoViewWarnings(adjust(t, splitHorizon(), policy.Facts{}, reported)); got != want {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}
