package policy_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// The Lease stores a fingerprint of the configuration's JSON, which an upgrade must not change.
func TestUnusedSettingsAreNotInTheFingerprint(t *testing.T) {
	text, err := json.Marshal(policy.Rule{})
	if err != nil || strings.Contains(string(text), "EvenWithoutObject") || strings.Contains(string(text), "KeepAliases") {
		t.Errorf("got %s, %v", text, err)
	}
}

func TestRulesWithoutObjectAreValidated(t *testing.T) {
	const needsHosts = `views[0].rules[0].evenWithoutObject: "true": requires action rewrite, and a match that has hosts and nothing else`
	hosts := func(host string) policy.Match { return policy.Match{Hosts: []string{host}} }
	for name, c := range map[string]struct {
		match policy.Match
		want  string
	}{
		"a host":              {match: hosts("Home.example.org.")},
		"a wildcard":          {match: hosts("*.example.org")},
		"no hosts":            {want: needsHosts},
		"a further condition": {match: policy.Match{Hosts: []string{"a.example.org"}, Namespaces: []string{"a"}}, want: needsHosts},
		"a pattern":           {match: hosts("a-*.example.org"), want: `match.hosts[0]: "a-*.example.org": must be a host name to publish`},
		"a URL":               {match: hosts("https://a.example.org"), want: `match.hosts[0]: "https://a.example.org": must be`},
	} {
		rule := policy.Rule{Match: c.match, Action: policy.Rewrite, Target: "hub", EvenWithoutObject: true}
		err := policy.Config{
			Views:   []policy.View{{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{rule}}},
			Targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}},
		}.Validate()
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestAListedHostIsRequestedOnceAndIgnoresRulesForObjects(t *testing.T) {
	s := situation{
		rules: "{match: {hosts: ['*.org']}, action: drop}, " +
			"{match: {hosts: [www.example.org, WWW.example.org.]}, action: rewrite, target: hub, evenWithoutObject: true}",
	}
	listed := compiled(t, s.configuration(t)).ListedEndpoints(nil)
	same(t, listed, eps(ep("www.example.org A", from("config/hosts"))))
	got := adjust(t, s.configuration(t), policy.Facts{}, listed...).Endpoints
	same(t, got, eps(ep("www.example.org A 203.0.113.10", from("config/hosts"))))
}

func TestAListedHostDoesNotPublishTheSetIdentifierOfADroppedObject(t *testing.T) {
	s := situation{rules: dropB + ", {match: {hosts: [www.example.org]}, action: rewrite, target: hub, evenWithoutObject: true}"}
	facts := policy.Facts{Claims: objects(annotated(ingress("b/www", "nginx", wwwHost, "10.0.0.2"), newer+"set-identifier", "blue"))}
	listed, dropped := ep("www.example.org A", from("config/hosts")), ep("www.example.org A 10.0.0.2", id("blue"), from("ingress/b/www"))
	got := adjust(t, s.configuration(t), facts, listed, dropped).Endpoints
	same(t, got, eps(ep("www.example.org A 203.0.113.10", from("config/hosts"))))
}
