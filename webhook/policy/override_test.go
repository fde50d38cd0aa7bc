package policy_test

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

const (
	older        = "external-dns.alpha.kubernetes.io/"
	newer        = "external-dns.kubernetes.io/"
	hubTargetKey = "hub-dns-operator.io/target-hostname"
	hubTypeKey   = "hub-dns-operator.io/record-type"
)

// www returns an Ingress for www.example.org with annotations, of a class that is rewritten.
func www(pairs ...string) *claim.Claim {
	return annotated(ingress("a/www", "nginx", "www.example.org", "10.0.0.1"), pairs...)
}

// wants returns the expected records of the Ingress that www returns. Each is written like "A 10.0.0.1".
func wants(s ...string) (out []*endpoint.Endpoint) {
	for _, x := range s {
		out = append(out, ep("www.example.org "+x, from("ingress/a/www")))
	}
	return out
}

func TestOverrides(t *testing.T) {
	rewritten := "A 203.0.113.10" // the hub's address, which the rules publish without an override
	for _, tt := range []struct {
		name    string
		claim   *claim.Claim
		want    []*endpoint.Endpoint
		ignored string // part of what is reported as ignored
	}{
		{"keep", www(older+"webhook-target", "keep"), wants("A 10.0.0.1"), ""},
		{"a named target", www(newer+"webhook-target", "other"), wants("A 198.51.100.7"), ""},
		{"addresses", www(newer+"webhook-target", "2001:DB8::1, 192.0.2.1"), wants("A 192.0.2.1", "AAAA 2001:db8::1"), ""},
		{"a host name", www(newer+"webhook-target", "LB.example.net."), wants("CNAME lb.example.net"), ""},
		{"the newer prefix wins", www(older+"webhook-target", "keep", newer+"webhook-target", "other"), wants("A 198.51.100.7"), ""},
		{"an unknown target", www(newer+"webhook-target", "hubb"), wants(rewritten), `webhook-target "hubb"`},
		{"an impossible address", www(newer+"webhook-target", "192.0.2.300"), wants(rewritten), `"192.0.2.300" is neither`},
		{"an address with a port", www(newer+"webhook-target", "192.0.2.1:443"), wants(rewritten),
			`"192.0.2.1:443" is neither "keep" nor a configured target, so it must be 192.0.2.1 alone`},
		{"a URL", www(newer+"webhook-target", "https://lb.example.net"), wants(rewritten), "must be lb.example.net alone"},
		{"the hub operator's URL", www(hubTargetKey, "https://lb.example.net"), wants(rewritten), "must be lb.example.net alone"},
		{"address and name", www(newer+"webhook-target", "192.0.2.1 lb.example.net"), wants(rewritten), "webhook-target"},
		{"nothing but commas", www(newer+"webhook-target", " , "), wants(rewritten), "names nothing"},
		{"a view", www(newer+"webhook-view", "public"), wants(rewritten), ""},
		{"one of two views is unknown", www(newer+"webhook-view", "pubic, public"), wants(rewritten), "no such view: pubic"},
		{"a wrong TTL", www(newer+"webhook-ttl", "soon"), wants(rewritten), "webhook-ttl"},
		{"a TTL of 0", www(newer+"webhook-ttl", "0"), wants(rewritten), "webhook-ttl"},
		{"the hub operator's host name is not rewritten", www(hubTargetKey, "lb.example.net"), wants("CNAME lb.example.net"), ""},
		{"the hub operator's address is rewritten", www(hubTargetKey, "10.0.0.7"), wants(rewritten), ""},
		{"the hub operator's type", www(hubTypeKey, "cname"), wants(rewritten), "record-type"},
		{"the hub operator's type with an address", www(hubTypeKey, "CNAME", hubTargetKey, "10.0.0.7"), wants(rewritten), "record-type"},
		// Scout is bindy's controller for Ingresses. Its annotations begin with bindy.firestoned.io.
		{"scout's addresses", www("bindy.firestoned.io/ip", "192.0.2.1,192.0.2.2"), wants("A 192.0.2.1 192.0.2.2"), ""},
		{"scout's address is wrong", www("bindy.firestoned.io/ip", "192.0.2.300"), wants(rewritten), `bindy.firestoned.io/ip "192.0.2.300"`},
		{"our override before scout's", www(newer+"webhook-target", "other", "bindy.firestoned.io/ip", "192.0.2.1"), wants("A 198.51.100.7"), ""},
		{"scout's TTL is wrong", www("bindy.firestoned.io/ttl", "soon"), wants(rewritten), "bindy.firestoned.io/ttl"},
		{"ours overrides the hub operator's", www(newer+"webhook-target", "other", hubTargetKey, "lb.example.net"), wants("A 198.51.100.7"), ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			config := hubAndSpoke()
			config.Targets["other"] = tree.Target{Static: []string{"198.51.100.7"}}
			config.Overrides.Scout = new(true)
			r := adjust(t, config, policy.Facts{Claims: objects(tt.claim)}, ep("www.example.org A 10.0.0.1", from("ingress/a/www")))
			same(t, r.Endpoints, tt.want)
			got := r.Decisions[0].String()
			isIgnored := strings.Contains(got, "ignored")
			wantIgnored := tt.ignored != ""
			if isIgnored != wantIgnored || !strings.Contains(got, tt.ignored) {
				t.Errorf("decision %q, want ignored: %q", got, tt.ignored)
			}

			// If overrides are disabled, no annotation has an effect.
			off := false
			config.Overrides = policy.Overrides{Target: &off, View: &off, TTL: &off}
			r = adjust(t, config, policy.Facts{Claims: objects(tt.claim)}, ep("www.example.org A 10.0.0.1", from("ingress/a/www")))
			same(t, r.Endpoints, wants(rewritten))
		})
	}
}

// Misspelt annotations and classes are ignored and reported.
func TestMisspellingsAreReported(t *testing.T) {
	classes := []string{"nginx", "nginx-internal"}
	hidden := policy.Rule{Match: policy.Match{IngressClasses: []string{"nginx-internal"}}, Action: policy.Drop}
	for _, c := range []struct {
		name         string
		annotations  []string
		class        string
		inCluster    []string
		knownClasses bool // names.knownClasses
		action       policy.Action
		message      string
	}{
		{
			name:        "an annotation",
			annotations: []string{"external-dns.alpha.kubernetes.io/webhook-traget", "hub"},
			class:       "nginx",
			inCluster:   classes,
			action:      policy.Keep,
			message:     "webhook-traget: no such annotation is known; did you mean webhook-target?",
		},
		{
			name:        "one of another webhook",
			annotations: []string{"external-dns.alpha.kubernetes.io/webhook-proxied", "true"},
			class:       "nginx",
			inCluster:   classes,
			action:      policy.Keep,
		},
		{
			name:      "a class",
			class:     "nginx-internl",
			inCluster: classes,
			action:    policy.Keep,
			message:   `class "nginx-internl": the cluster has no IngressClass of this name; did you mean nginx-internal?`,
		},
		{
			name:         "a class with knownClasses",
			class:        "nginx-internl",
			inCluster:    classes,
			knownClasses: true,
			action:       policy.Hold,
			message:      `class "nginx-internl": the cluster has no IngressClass of this name`,
		},
		{name: "no IngressClasses", class: "haproxy", inCluster: []string{}, knownClasses: true, action: policy.Keep},
		{
			name:      "similar to a rule's class",
			class:     "nginx-internl",
			inCluster: []string{},
			action:    policy.Keep,
			message:   "the rules have nginx-internal, so one of the two may be misspelled",
		},
		{name: "a rule's class", class: "nginx-internal", inCluster: []string{"haproxy"}, knownClasses: true, action: policy.Drop},
		{
			name:         "unreadable IngressClasses",
			class:        "haproxy",
			knownClasses: true,
			action:       policy.Hold,
			message:      "the cluster's IngressClasses cannot be read",
		},
		{name: "a class that is right", class: "nginx-internal", inCluster: classes, knownClasses: true, action: policy.Drop},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := oneView(hidden)
			config.Names.KnownClasses = c.knownClasses
			requester := www(c.annotations...)
			requester.IngressClass = c.class
			r := adjust(t, config, policy.Facts{Claims: objects(requester), IngressClasses: c.inCluster, Published: records()},
				ep("www.example.org A 192.0.2.1", from(requester.Ref.String())))
			d := r.Decisions[0]
			got := ""
			if d.Detail != nil {
				got = d.Detail.String()
			}
			if d.Action != c.action || !hasMessage(got, c.message) {
				t.Errorf("%s, %q, want %s, %q", d.Action, got, c.action, c.message)
			}
		})
	}
}

func TestHubOperatorAnnotationsOnKeptObjects(t *testing.T) {
	config := oneView()
	in := ep("www.example.org A 10.0.0.1", from("ingress/a/www"))
	r := adjust(t, config, policy.Facts{Claims: objects(www(hubTargetKey, "10.0.0.7"))}, in)
	same(t, r.Endpoints, wants("A 10.0.0.7"))
	scout := objects(www("bindy.firestoned.io/ttl", "60"))
	same(t, adjust(t, config, policy.Facts{Claims: scout}, in).Endpoints, eps(in)) // by default, scout's annotation is ignored
	config.Overrides.Scout = new(true)
	r = adjust(t, config, policy.Facts{Claims: scout}, in)
	same(t, r.Endpoints, eps(ep("www.example.org A 10.0.0.1", from("ingress/a/www"), ttl(60))))

	lb := annotated(ingress("a/www", "nginx", "www.example.org", "lb.example.net"), hubTypeKey, "CNAME")
	r = adjust(t, hubAndSpoke(), policy.Facts{Claims: objects(lb)}, ep("www.example.org CNAME lb.example.net", from("ingress/a/www")))
	same(t, r.Endpoints, wants("CNAME lb.example.net"))
}

// If the annotations of an object are unknown, its overrides are read from properties, which are never published.
func TestOverridesByProperty(t *testing.T) {
	withOverrides := func(ref string) *endpoint.Endpoint {
		return ep("www.example.org A 10.0.0.1", from(ref), prop("webhook/target", "keep"), prop("webhook/view", "public"),
			prop("webhook/ttl", "90"), prop("webhook/weight", "1"))
	}
	withoutOverrides := func(s, ref string, seconds int64) *endpoint.Endpoint {
		return ep("www.example.org "+s, from(ref), ttl(seconds), prop("webhook/weight", "1"))
	}
	// A DNSEndpoint with no further settings: the properties keep the address and set the TTL.
	crd := object("crd/a/x", "www.example.org", func(*claim.Claim) {})
	r := adjust(t, hubAndSpoke(), policy.Facts{Claims: objects(crd)}, withOverrides("crd/a/x"))
	same(t, r.Endpoints, eps(withoutOverrides("A 10.0.0.1", "crd/a/x", 90)))
	// An unknown object: the properties apply too.
	r = adjust(t, hubAndSpoke(), policy.Facts{}, withOverrides("route/a/x"))
	same(t, r.Endpoints, eps(withoutOverrides("A 10.0.0.1", "route/a/x", 90)))
	// The annotations of this Ingress are known, so the properties override neither the address nor the TTL.
	r = adjust(t, hubAndSpoke(), policy.Facts{Claims: objects(www())}, withOverrides("ingress/a/www"))
	same(t, r.Endpoints, eps(withoutOverrides("A 203.0.113.10", "ingress/a/www", 0)))
}

// An override can restrict the views of an object, but cannot publish it where a rule drops it.
func TestViewOverride(t *testing.T) {
	in := ep("www.example.org A 10.0.0.1", from("ingress/a/www"))
	for _, tt := range []struct {
		name  string
		claim *claim.Claim
		want  []*endpoint.Endpoint
	}{
		{"one of two", www(newer+"webhook-view", "internal"), eps(ep("www.example.org A 10.0.0.1", id("internal"), from("ingress/a/www")))},
		{"a rule's drop has priority", annotated(ingress("a/www", "nginx-internal", "www.example.org", "10.0.0.1"),
			newer+"webhook-view", "public", newer+"webhook-target", "keep"), nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			same(t, adjust(t, splitHorizon(), policy.Facts{Claims: objects(tt.claim)}, in).Endpoints, tt.want)
		})
	}
}

// external-dns ignores the annotation target of a Route without a warning.
func TestTargetAnnotationOfRoutes(t *testing.T) {
	for kind, ignored := range map[string]bool{"httproute": true, "ingress": false, "ingressroute": false} {
		c := www(newer+"target", "other.example.net")
		c.Kind = kind
		r := adjust(t, hubAndSpoke(), policy.Facts{Claims: objects(c)}, ep("www.example.org A 10.0.0.1", from(kind+"/a/www")))
		if got := strings.Contains(r.Decisions[0].String(), "from the Gateway only; use "+newer+"webhook-target"); got != ignored {
			t.Errorf("%s: %s", kind, r.Decisions[0])
		}
	}
}

// A misspelt view changes nothing: the name is neither published in all views nor deleted.
func TestUnknownViewHoldsTheName(t *testing.T) {
	in := ep("www.example.org A 10.0.0.1", from("ingress/a/www"))
	existing := ep("www.example.org A 10.0.0.7", id("internal"))
	facts := policy.Facts{
		Claims: objects(www(newer+"webhook-view", "intrenal")),
		Published: func(view, _ string) []*endpoint.Endpoint {
			if view == "internal" {
				return []*endpoint.Endpoint{existing}
			}
			return nil
		},
	}
	r := adjust(t, splitHorizon(), facts, in)
	same(t, r.Endpoints, eps(ep("www.example.org A 10.0.0.7", id("internal"), from("ingress/a/www"))))
	want := `held: ingress/a/www: webhook-view "intrenal": no such view: intrenal (there are public, internal)`
	for _, d := range r.Decisions {
		if d.Action != policy.Hold || !strings.Contains(d.String(), want) {
			t.Errorf("decision %q, want %q", d, want)
		}
	}
}

// Other mistakes that could publish an internal name in every view.
func TestMistakesInTheViewOverridePublishNothing(t *testing.T) {
	in := ep("www.example.org A 10.0.0.1", from("ingress/a/www"))
	for annotation, value := range map[string]string{"webhook-veiw": "internal", "webhook-views": "internal", "webhook-view": " , "} {
		r := adjust(t, splitHorizon(), policy.Facts{Claims: objects(www(newer+annotation, value)), Published: records()}, in)
		if len(r.Endpoints) != 0 || r.Decisions[0].Action != policy.Hold {
			t.Errorf("%s: %q: published %v, because %v", annotation, value, r.Endpoints, r.Decisions)
		}
	}
	// An annotation of another webhook only has a similar name.
	r := adjust(t, splitHorizon(), policy.Facts{Claims: objects(www(newer+"webhook-vip", "true"))}, in)
	if len(r.Endpoints) != 2 {
		t.Errorf("published %v, want the name in both views", r.Endpoints)
	}
}

// An unknown view holds the name, even if another object decides the address of its host.
func TestUnknownViewHoldsRecordsBesideAnAddress(t *testing.T) {
	// This object requests no address for its host, only another record beside the address.
	text := object("crd/a/text", "www.example.org", func(c *claim.Claim) { c.Beside = c.Hosts })
	r := adjust(t, hubAndSpoke(), policy.Facts{Claims: objects(www(), text), Published: records(wants("A 203.0.113.10")...)},
		ep("www.example.org A 10.0.0.1", from("ingress/a/www")),
		ep("www.example.org TXT internal", from("crd/a/text"), prop("webhook/view", "intrenal")))
	same(t, r.Endpoints, wants("A 203.0.113.10"))
	if got := r.Decisions[0].String(); !strings.Contains(got, "no such view: intrenal") {
		t.Errorf("the decision is %q", got)
	}
}

// Conflicts between claims are reported, and the result does not depend on their order.
func TestConflictsAreReported(t *testing.T) {
	a := annotated(ingress("a/x", "nginx", "www.example.org", "10.0.0.1"), newer+"webhook-target", "other", newer+"webhook-ttl", "60")
	b := annotated(ingress("b/x", "nginx", "www.example.org", "10.0.0.1"), newer+"webhook-ttl", "30s", newer+"webhook-weight", "1")
	config := hubAndSpoke()
	config.Targets["other"] = tree.Target{Static: []string{"198.51.100.7"}}
	for _, label := range []string{"ingress/a/x", "ingress/b/x"} {
		r := adjust(t, config, policy.Facts{Claims: objects(a, b)}, ep("www.example.org A 10.0.0.1", from(label)))
		same(t, r.Endpoints, eps(ep("www.example.org A 198.51.100.7", from("ingress/a/x"), ttl(30), prop("webhook/weight", "1"))))
		want := "public www.example.org: rewrite to other by annotation for ingress/a/x, ingress/b/x; " +
			"conflict: ingress/a/x is for rewrite to other, ingress/b/x is for rewrite to hub"
		if got := r.Decisions[0].String(); got != want {
			t.Errorf("decision %q, want %q", got, want)
		}
	}
}

// With split-horizon DNS, each view can have its own object for a name.
func TestOnlyPublishedObjectsConflict(t *testing.T) {
	const host = "www.example.org"
	config := splitHorizon()
	config.Targets = tree.Targets{"hub": hub["hub"], "other": {Static: []string{"198.51.100.7"}}}
	public, dropped := ingress("a/public", "nginx", host, "10.0.0.1"), ingress("a/internal", "nginx-internal", host, "10.0.0.2")
	differing := annotated(ingress("a/other", "nginx", host, "10.0.0.1"), newer+"webhook-target", "other")
	inPublicView := func(claims ...*claim.Claim) *policy.Detail {
		r := adjust(t, config, policy.Facts{Claims: objects(claims...)}, ep(host+" A 10.0.0.1 10.0.0.2", from("ingress/a/public")))
		return r.Decisions[slices.IndexFunc(r.Decisions, func(d policy.Decision) bool { return d.View == "public" })].Detail
	}
	if d := inPublicView(public, dropped); d == nil || d.Conflict != "" || !slices.Equal(d.Dropped, []claim.Ref{dropped.Ref}) {
		t.Errorf("%v, want a dropped object without a conflict", d)
	}
	if d := inPublicView(public, dropped, differing); d == nil || !strings.Contains(d.Conflict, "ingress/a/other is for rewrite to other") {
		t.Errorf("%v, want a conflict of the published objects", d)
	}
}

func TestTheLimitsOfAnnotations(t *testing.T) {
	checkRecords(t, map[string]situation{
		"the lowest TTL": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-ttl: 1s}}", reported: "ingress/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", omits: "ignored",
		},
		"the highest TTL": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-ttl: '2147483647'}}", reported: "ingress/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", omits: "ignored",
		},
		"a TTL above the highest": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-ttl: 2147483648s}}", reported: "ingress/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", says: "must be seconds",
		},
		"two host names": {
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-target: a.test b.test}}", reported: "ingress/a/x 10.0.0.1",
			want: "ingress/a/x 10.0.0.1", says: `"b.test" is neither`,
		},
		"a list with tabs and line breaks": {
			config:   "overrides: {target: true}",
			objects:  `ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-target: "192.0.2.1\t192.0.2.2\n"}}`,
			reported: "ingress/a/x 10.0.0.1", want: "ingress/a/x 192.0.2.1 192.0.2.2",
		},
		"an override that is explicitly off": {
			config: "overrides: {share: false}", objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-share: 'true'}}",
			reported: "ingress/a/x 10.0.0.1", want: "ingress/a/x 10.0.0.1", says: "switched off",
		},
		"a route repeats the target of its Gateway": {
			objects: "httproute/a/x lb.test {annotations: {DNS/target: lb.test.}}", reported: "httproute/a/x lb.test",
			want: "httproute/a/x lb.test", omits: "ignored",
		},
		"a CNAME for node addresses": {
			rules: allToHub, objects: "service/a/x {annotations: {hub-dns-operator.io/record-type: CNAME}}",
			reported: "service/a/x 10.0.0.1", want: "service/a/x 203.0.113.10", says: "the object has none",
		},
		"a TXT record does not prevent the warning about no view": {
			view: "addresses: [public]", objects: "ingress/a/x 192.0.2.1 {annotations: {DNS/webhook-target: lan}}",
			reported: "ingress/a/x 192.0.2.1; ingress/a/x hello", want: "ingress/a/x hello",
			says: "in no view (view public: addresses: public does not allow 10.9.9.9)",
		},
		"a name that would be held gets no such warning": {
			rules: allToHub, view: "addresses: [public]", config: "targets: {hub: {wanIP: {}}}",
			objects: "ingress/a/x 10.0.0.1 {annotations: {DNS/webhook-target: 10.0.0.9}}", reported: "ingress/a/x 10.0.0.1",
			omits: "in no view",
		},
	})
}
