package policy_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// hubAndSpokeWith returns hubAndSpoke with a value at the path of a field. A kind or a host goes into a new first rule, which drops.
func hubAndSpokeWith(field, value string) policy.Config {
	c := hubAndSpoke()
	dropFirst := func(m policy.Match) {
		c.Views[0].Rules = slices.Insert(c.Views[0].Rules, 0, policy.Rule{Match: m, Action: policy.Drop})
	}
	switch {
	case strings.Contains(field, "zones"):
		c.Views[0].Zones = append(c.Views[0].Zones, value)
	case strings.Contains(field, "kinds"):
		dropFirst(policy.Match{Kinds: []string{value}})
	case strings.Contains(field, "hosts"):
		dropFirst(policy.Match{Hosts: []string{value}})
	default:
		c.Targets["hub"] = tree.Target{Static: []string{value}}
	}
	return c
}

// The first release accepted all of these settings. Later ones return warnings, and still publish the names.
func TestWarningsDoNotPreventPublishing(t *testing.T) {
	t.Parallel()
	for value, field := range map[string]string{
		"https://example.org":     "views[0].zones[1]",
		"example.org/":            "views[0].zones[1]",
		"10.0.0.1":                "views[0].zones[1]",
		"pool":                    "views[0].rules[0].match.kinds[0]",
		"port":                    "views[0].rules[0].match.kinds[0]",
		"httproutes":              "views[0].rules[0].match.kinds[0]",
		"*.example.org:443":       "views[0].rules[0].match.hosts[0]",
		"10.0.0.0/8":              "views[0].rules[0].match.hosts[0]",
		"hub.example.org:443":     "targets.hub.static[0]",
		"https://hub.example.org": "targets.hub.static[0]",
		"203.0.113.10/32":         "targets.hub.static[0]",
	} {
		c := hubAndSpokeWith(field, value)
		found := mistakes(errors.Join(c.Doubts()...))
		namesTheSetting := len(found) == 1 && found[0].Field == field && found[0].Value == value
		if !namesTheSetting || found[0].Want == "" {
			t.Errorf("%s %s: %v", field, value, found)
		}
		p, err := policy.New(c)
		if err != nil {
			t.Errorf("%s %s: %v", field, value, err)
			continue
		}
		want := "203.0.113.10" // the address of the hub
		if strings.HasPrefix(field, "targets") {
			want = "203.0.113.9" // with an invalid target, the existing address is held
		}
		r, err := p.Adjust(eps(ep("www.example.org A 10.0.0.1")), policy.Facts{Published: records(ep("www.example.org A 203.0.113.9"))})
		publishesWanted := len(r.Endpoints) == 1 && r.Endpoints[0].Targets[0] == want
		if err != nil || !publishesWanted {
			t.Errorf("%s %s: published %v, %v; want %s", field, value, r.Endpoints, err, want)
		}
	}
}

// Rules can have the kinds that external-dns's sources write without a warning.
func TestTheKindsOfExternalDNSCauseNoWarning(t *testing.T) {
	t.Parallel()
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "sigs.k8s.io/external-dns").Output()
	if err != nil {
		t.Fatal(err)
	}
	sources, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "source", "*.go"))
	if err != nil {
		t.Fatal(err)
	}

	// It finds the kind in code such as fmt.Sprintf("ingress/%s/%s", namespace, name).
	label := regexp.MustCompile(`Sprintf\("([A-Za-z0-9-]+)/%s`)
	// The sources create these labels from the kind of the route.
	kinds := map[string]bool{"httproute": true, "grpcroute": true, "tlsroute": true, "tcproute": true, "udproute": true}
	for _, file := range sources {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range label.FindAllStringSubmatch(string(text), -1) {
			kinds[m[1]] = true
		}
	}
	const minKinds = 20 // with fewer, the pattern no longer fits the code of external-dns
	if len(kinds) < minKinds {
		t.Fatalf("only %d kinds were found", len(kinds))
	}

	c := hubAndSpoke()
	c.Views[0].Rules[0].Match.Kinds = slices.Sorted(maps.Keys(kinds))
	if doubts := c.Doubts(); len(doubts) > 0 {
		t.Error(doubts)
	}
}

func TestNamesThatNeverMatchCauseWarnings(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{"a,b": "[a, b]", "!a": "does not negate"} {
		names := []string{value}
		for _, m := range []policy.Match{{IngressClasses: names}, {GatewayClasses: names}, {Namespaces: names}} {
			c := oneView(policy.Rule{Match: m, Action: policy.Keep})
			found := mistakes(errors.Join(c.Doubts()...))
			hasWantedWarning := len(found) == 1 && strings.Contains(found[0].Want, want)
			if c.Validate() != nil || !hasWantedWarning {
				t.Errorf("%+v: %v, want a warning with %q", m, found, want)
			}
		}
	}
}

// The first rule always drops the ingress class internal, and the rules of the case follow it. Services and routes have no such class, so
// there is a warning if the view publishes all of them.
func TestDroppingOnlyAnIngressClassCausesAWarning(t *testing.T) {
	t.Parallel()
	drop := policy.Rule{Action: policy.Drop}
	toHub := policy.Rule{Action: policy.Rewrite, Target: "hub"}
	matching := func(r policy.Rule, m policy.Match) policy.Rule {
		r.Match = m
		return r
	}

	zone := policy.Match{Hosts: []string{"*.example.org"}}
	gateway := policy.Match{Gateways: []string{"a/b"}}
	service := policy.Match{Kinds: []string{"Service"}}
	for name, c := range map[string]struct {
		rules              []policy.Rule
		addresses, sources string
		want               string // the objects that the warning lists
	}{
		"the rest is kept":          {want: "all Services and all routes"},
		"the rest is rewritten":     {rules: []policy.Rule{toHub}, addresses: "public", want: "all Services and all routes"},
		"public addresses are kept": {addresses: "public"},
		"a Gateway is dropped":      {rules: []policy.Rule{matching(drop, gateway), toHub}, want: "all Services"},
		"Services are dropped":      {rules: []policy.Rule{matching(drop, service), toHub}, want: "all routes"},
		"Services are listed":       {rules: []policy.Rule{matching(toHub, service), drop}, want: "all Services"},
		"a Gateway is listed":       {rules: []policy.Rule{matching(toHub, gateway), drop}},
		"the whole zone is listed":  {rules: []policy.Rule{matching(toHub, zone), drop}, want: "all Services and all routes"},
		"all Gateways are listed":   {rules: []policy.Rule{matching(toHub, policy.Match{Gateways: []string{"*/*"}}), drop}, want: "all routes"},
		"only Ingresses are read":   {rules: []policy.Rule{toHub}, sources: "ingress"},
		"VirtualServices are read":  {rules: []policy.Rule{toHub}, sources: "ingress istio-virtualservice", want: "all routes"},
	} {
		config := oneView(append([]policy.Rule{matching(drop, policy.Match{IngressClasses: []string{"internal"}})}, c.rules...)...)
		config.Filters.Sources = strings.Fields(c.sources)
		if c.addresses != "" {
			config.Views[0].Addresses = policy.Addresses{c.addresses}
		}
		found := mistakes(errors.Join(config.Doubts()...))
		warnsAsWanted := len(found) == 0
		if c.want != "" {
			warnsAsWanted = len(found) == 1 && strings.Contains(found[0].Want, "publishes "+c.want+",")
		}
		if !warnsAsWanted {
			t.Errorf("%s: %v, want %q", name, found, c.want)
		}
	}
}

func TestWhichRulesCauseAWarning(t *testing.T) {
	const nodes = "externalDNSFilters: {sources: [connector, ingress, node]}"
	for _, s := range []situation{
		{rules: "{match: {kinds: ['*route']}, action: keep}"},
		{rules: "{match: {kinds: [ingresses]}, action: keep}", says: "did you mean ingress?"},
		{rules: "{match: {kinds: [deployment]}, action: keep}", says: "no source", omits: "did you mean"},
		{rules: "{match: {kinds: [virtualservice-v2]}, action: keep}", says: "no source", omits: "did you mean"},
		{rules: "{match: {kinds: [x]}, action: keep}", says: "no source", omits: "did you mean"},
		{
			rules: "{match: {ingressClasses: [wan]}, action: keep}, {match: {kinds: [Ingress]}, action: drop}",
			says:  "all Services and all routes",
		},
		{rules: "{match: {ingressClasses: [wan]}, action: keep}, {match: {kinds: [crd]}, action: drop}"},
		{rules: dropLAN + ", {action: keep}", says: "all Services and all routes"},
		{rules: dropLAN + ", {action: keep}", view: "addresses: [public]"},
		{rules: dropLAN + "," + allToHub, view: "addresses: [public]", says: "all Services and all routes"},
		{rules: dropLAN + "," + onlyPublicNet},
		{rules: dropLAN + "," + privateToHub + ", {action: drop}", says: "all Services and all routes"},
		{rules: dropLAN + ", {match: {serviceTypes: [NodePort]}, action: drop}", says: "publishes all routes,"},
		{
			rules: dropLAN + ", {match: {hosts: ['*.example.org'], gateways: ['*']}, action: keep}, {action: drop}",
			says:  "publishes all routes,",
		},
		{rules: dropLAN, config: "externalDNSFilters: {sources: [istio-virtualservice]}", says: "publishes all routes,"},
		{rules: dropLAN, config: "externalDNSFilters: {sources: [ingress, crd]}"},
		{otherView: "name: internal, rules: [" + dropLAN + "]", says: "view internal drops Ingresses"},
		{
			rules: "{match: {labelFilter: a}, action: drop}, {match: {labelFilter: b}, action: drop}", config: nodes, says: "rules[0]",
			omits: "rules[1]",
		},
		{rules: "{match: {kinds: [node]}, action: keep}, {match: {labelFilter: a}, action: drop}", config: nodes},
		{rules: "{match: {labelFilter: a}, action: drop}", config: "externalDNSFilters: {sources: [ingress]}"},
	} {
		got := strings.Trim(fmt.Sprint(s.configuration(t).Doubts()), "[]")
		if !hasMessage(got, s.says) || s.omits != "" && strings.Contains(got, s.omits) {
			t.Errorf("%s: got %q, want %q without %q", s.rules+s.view+s.otherView+s.config, got, s.says, s.omits)
		}
	}
}

func TestTheAdviceForAnUnusedTarget(t *testing.T) {
	for rules, want := range map[string]string{dropB: "name it in a rule", allToHub: "the rules rewrite to hub"} {
		if got := fmt.Sprint(situation{rules: rules}.configuration(t).UnusedTargets(nil)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", rules, got, want)
		}
	}
}
