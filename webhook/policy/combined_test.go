package policy_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

type targets = tree.Targets

// withCombined returns a view that rewrites all names to the target t.
func withCombined(view string, all targets) policy.Config {
	c := withNAT(policy.Rule{Action: policy.Rewrite, Target: "t"})
	c.Views[0].Name, c.Views[0].Addresses = view, nil
	c.Targets["site"] = tree.Target{Static: []string{"203.0.113.9", "2001:db8:9::1"}}
	c.Targets["line"] = tree.Target{WANIP: &tree.WANIP{}}
	maps.Copy(c.Targets, all)
	return c
}

type lookups map[string]tree.Lookup

func (l *lookups) Of(h tree.Host) tree.Lookup { return (*l)[h.Name] }

// combinedFacts returns Facts.Targets for the first decision about the targets. A site's address is unknown.
func combinedFacts(c policy.Config) *tree.Tree {
	answers := &lookups{
		"lb.example.net":      {Addresses: []string{"2001:db8::7", "203.0.113.7"}},
		"private.example.net": {Addresses: []string{"10.0.0.7"}, IsCurrent: true},
		"mixed.example.net":   {Addresses: []string{"10.0.0.7", "203.0.113.7"}},
		"dual.example.net":    {Addresses: []string{"10.0.0.7", "2001:db8::7"}},
		"loop.example.net":    {Addresses: []string{"203.0.113.7"}, Aliases: []string{wwwHost}},
		"half.example.net":    {Addresses: []string{"2001:db8::7"}, IsCurrent: true, Unanswered: [2]bool{tree.IPv4: true}},
		"broken.example.net":  {Problem: "SERVFAIL"},
	}
	return tree.New(c.Targets, tree.Input{Lookups: answers, Now: time.Now()}, nil)
}

func TestCombinedTargets(t *testing.T) {
	const existing = "198.51.100.1"
	resolve, hostPart := tree.Target{Resolve: &tree.Resolve{}}, tree.Target{HostPart: &tree.HostPart{Prefix: "site"}}
	for name, c := range map[string]struct {
		target              tree.Target
		view, own           string
		want, wantInMessage string
	}{
		"a host name":              {resolve, "public", "lb.example.net", "203.0.113.7 2001:db8::7", "those of lb.example.net"},
		"an address":               {resolve, "public", "10.0.0.1", "10.0.0.1", "rewrite to t"},
		"a failed lookup":          {resolve, "public", "broken.example.net", existing, "is unknown: SERVFAIL"},
		"no answer for IPv4":       {resolve, "public", "half.example.net", existing + " 2001:db8::7", "no answer for one address family"},
		"a private answer":         {resolve, "outside", "private.example.net", existing, "DNS answers with 10.0.0.7"},
		"a partly private answer":  {resolve, "outside", "mixed.example.net", "203.0.113.7", "DNS answers with 10.0.0.7"},
		"a private answer, inside": {resolve, "internal", "private.example.net", "10.0.0.7", "rewrite to t"},
		"a private family":         {resolve, "outside", "dual.example.net", existing + " 2001:db8::7", "DNS answers with 10.0.0.7"},
		"an alias of itself":       {resolve, "public", "loop.example.net", existing, "resolves the name to itself"},
		"a host part":              {hostPart, "public", "10.0.0.1 fd00::80", "203.0.113.9 2001:db8:9::80", "the /64 of site"},
		"no IPv6 address":          {hostPart, "public", "10.0.0.1", "203.0.113.9", "rewrite to t"},
		"nat beside another": {
			tree.Target{All: []string{"nat", "site"}}, "public", "10.20.0.1", "203.0.113.1 203.0.113.9 2001:db8:9::1", "nat is used (203.0.113.1)",
		},
		"no mapping":        {tree.Target{First: []string{"nat"}}, "public", "10.9.0.1", "", "has no mapping for 10.9.0.1"},
		"an unknown member": {tree.Target{First: []string{"line", "site"}}, "public", "10.0.0.1", existing, "nothing is known yet"},
	} {
		config := withCombined(c.view, targets{"t": c.target})
		var in []*endpoint.Endpoint
		for own := range strings.FieldsSeq(c.own) {
			in = append(in, ep(wwwHost+" "+endpoint.SuitableType(own)+" "+own))
		}
		r := adjust(t, config, policy.Facts{Targets: combinedFacts(config), Published: records(ep(wwwHost + " A " + existing))}, in...)
		if got := fmt.Sprint(r.Decisions); valuesIn(r) != c.want || !strings.Contains(got, c.wantInMessage) {
			t.Errorf("%s: got %q by %s, want %q and %q", name, valuesIn(r), got, c.want, c.wantInMessage)
		}
	}
}

func TestAddressesThatAViewForbidsCostNoName(t *testing.T) {
	const existing = "198.51.100.1"
	for want, target := range map[string]tree.Target{
		existing:                    {Resolve: &tree.Resolve{Target: "name"}},
		"203.0.113.9 2001:db8:9::1": {First: []string{"inside", "resolved", "site"}},
	} {
		config := withCombined("public", targets{
			"t": target, "name": {Static: []string{"private.example.net"}}, "inside": {Static: []string{"10.7.7.7"}},
			"resolved": {Resolve: &tree.Resolve{Target: "name"}},
		})
		config.Views[0].Addresses = policy.OnlyPublic()
		object := ingress("a/www", "nginx", wwwHost, "10.0.0.1")
		facts := policy.Facts{Targets: combinedFacts(config), Published: records(ep(wwwHost + " A " + existing)), Claims: objects(object)}
		if r := adjust(t, config, facts, endpointsWithTargets(object)...); valuesIn(r) != want {
			t.Errorf("got %q by %v, want %q", valuesIn(r), r.Decisions, want)
		}
	}
}

func TestInvalidCombinedTargets(t *testing.T) {
	check := &tree.Check{TCP: 443, Every: time.Second, Failures: 1}
	hostPart := func(address string, length int) targets {
		return targets{"t": {HostPart: &tree.HostPart{Prefix: "site", Address: address, Length: length}}}
	}
	for want, all := range map[string]targets{
		`targets.t.first[1]: "lte": is no other target; must be one of`:    {"t": {First: []string{"site", "lte"}}},
		`targets.t.all[0]: "u": must not lead back to target t`:            {"t": {All: []string{"u"}}, "u": {First: []string{"t"}}},
		`targets.t.first[0]: "t": must not lead back to target t`:          {"t": {First: []string{"t"}, Check: check}},
		`targets.t.first[1]: "site": must be listed only once`:             {"t": {First: []string{"site", "site"}}},
		`targets.t.first: "[]": must have the names of other targets`:      {"t": {First: []string{}}},
		`targets.t.first: set only one of all and first`:                   {"t": {First: []string{"site"}, All: []string{"site"}}},
		`targets.t.all[0]: "cdn": must have addresses`:                     {"t": {All: []string{"cdn"}}, "cdn": {Static: []string{"a.test"}}},
		`targets.t.resolve.nameServers[0]: "dns.test": must be an address`: {"t": {Resolve: &tree.Resolve{NameServers: []string{"dns.test"}}}},
		`targets.t.check: has no effect`:                                   {"t": {Resolve: &tree.Resolve{}, Check: check}},
		`targets.t.hostPart.prefix: is no other target`:                    {"t": {HostPart: &tree.HostPart{}}},
		`targets.t.hostPart.length: "32": must be from 48 to 64`:           hostPart("", 32),
		`targets.t.hostPart.address: "0.0.0.80": must be the host part`:    hostPart("0.0.0.80", 0),
		`"::1:0:0:0:80": must not have bits in the prefix; use ::80`:       hostPart("::1:0:0:0:80", 64),
		`"::2:0:0:0:80": must not have bits in the prefix; use ::80`:       hostPart("::2:0:0:0:80", 0),
		`targets.t.hostPart.prefix: "v4": must be a target with an IPv6 address`: {
			"t": {HostPart: &tree.HostPart{Prefix: "v4"}}, "v4": {First: []string{"one", "two"}},
			"one": {Static: []string{"203.0.113.1"}}, "two": {WANIP: &tree.WANIP{Families: []string{"ipv4"}}},
		},
		"<nil>": {"t": {First: []string{"one", "line"}}, "one": {Static: []string{"203.0.113.1"}, Check: check}},
	} {
		if got := fmt.Sprint(withCombined("public", all).Validate()); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAMemberIsAUsedTarget(t *testing.T) {
	got := fmt.Sprint(withCombined("public", targets{"t": {First: []string{"site"}}}).UnusedTargets(nil))
	if strings.Contains(got, "targets.site") || !strings.Contains(got, "targets.line") {
		t.Errorf("got %s", got)
	}
}

func TestAReserveThatIsNeverUsedGetsAWarning(t *testing.T) {
	for want, members := range map[string][]string{
		`[targets.t.first[0]: "site": has no check, so line never replaces it]`: {"site", "line"},
		"[]": {"line", "site"},
	} {
		if got := fmt.Sprint(withCombined("public", targets{"t": {First: members}}).Doubts()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
