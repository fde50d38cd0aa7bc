package tree_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// site is what the targets read, and what the webhook remembers.
type site struct {
	targets   tree.Targets
	readings  map[string]tree.Reading
	lookups   map[string]tree.Lookup
	responds  map[string]bool // by address; the others have not been checked yet
	groups    map[string]*health.Group
	checks    map[string]string // the settings of each group
	released  map[string]time.Time
	state     *tree.Tree
	check     string // its settings
	now       time.Time
	stored    []byte
	node      *tree.Node // of the target t
	published []string   // by the last call of answer
}

const (
	fiber = "203.0.113.1"
	lte   = "198.51.100.1"
)

// newSite returns a site with a target t, the lines fiber and lte, and further targets.
func newSite(t tree.Target, others tree.Targets) *site {
	all := tree.Targets{
		"t": t, "fiber": {WANIP: &tree.WANIP{}}, "lte": {WANIP: &tree.WANIP{}}, "checked": {WANIP: &tree.WANIP{}, Check: &tree.Check{}},
		"nat": {NAT: map[string]string{"10.0.0.0/24": "192.0.2.0/24"}},
	}
	for name, other := range others {
		all[name] = other
	}
	return &site{
		targets: all, readings: map[string]tree.Reading{}, lookups: map[string]tree.Lookup{},
		responds: map[string]bool{}, groups: map[string]*health.Group{}, checks: map[string]string{}, released: map[string]time.Time{},
		now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
	}
}

func (s *site) Of(h tree.Host) tree.Lookup { return s.lookups[h.Name] }

// runChecks checks the addresses that each target had at the last decision.
func (s *site) runChecks() {
	for _, n := range s.state.Nodes() {
		var addresses []netip.Addr
		answers := map[netip.Addr]error{}
		for _, address := range n.Unchecked() {
			addresses = append(addresses, netip.MustParseAddr(address))
			if passes, isChecked := s.responds[address]; isChecked {
				answers[netip.MustParseAddr(address)] = map[bool]error{false: errors.New("refused")}[passes]
			}
		}
		group := cmp.Or(s.groups[n.Name()], &health.Group{}).Reconfigured(addresses, 1, s.checks[n.Name()] == s.check)
		group.Record(answers, s.now)
		group.Release(s.released[n.Name()])
		s.groups[n.Name()], s.checks[n.Name()] = &group, s.check
	}
}

func (s *site) results(target string) tree.CheckResults {
	return tree.CheckResults{Settings: "port " + s.check, ByAddress: cmp.Or(s.groups[target], &health.Group{}).Results()}
}

// step applies events such as "fiber=203.0.113.1,2001:db8::1", "fiber=down", "fiber=?", "203.0.113.1=fails" or "5m". Then it decides,
// with a memory that has been stored.
func (s *site) step(t rapid.TB, events string) {
	for event := range strings.FieldsSeq(events) {
		name, value, _ := strings.Cut(event, "=")
		delay, err := time.ParseDuration(event)
		switch r := s.readings[name]; {
		case err == nil:
			s.now = s.now.Add(delay)
		case name == "port":
			s.check = value
		case value == "passes" || value == "fails":
			s.responds[name] = value == "passes"
		case value == "released":
			s.released[name] = s.now
		case value == "down":
			r.Down[tree.IPv4] = "no provider responds"
			s.readings[name] = r
		case value == "noprefix":
			r.Families[tree.IPv6], r.Why = tree.Family{IsUnknown: true}, "stale"
			s.readings[name] = r
		case value == "?":
			delete(s.readings, name)
		case value == "servfail":
			s.lookups[name] = tree.Lookup{Addresses: s.lookups[name].Addresses, Problem: "SERVFAIL"}
		case strings.Contains(name, "."):
			s.lookups[name] = tree.Lookup{Addresses: strings.Split(value, ","), IsCurrent: true}
		default:
			s.readings[name] = tree.Reading{Value: tree.ValueOf(strings.Split(value, ","))}
		}
	}
	read := func(name string) tree.Reading {
		if r, isKnown := s.readings[name]; isKnown {
			return r
		}
		return tree.Reading{Value: tree.Unknown("not read")}
	}
	var before tree.Memory
	if err := json.Unmarshal(s.stored, &before); err != nil && s.stored != nil {
		t.Fatal(err)
	}
	in := tree.Input{Read: read, Lookups: s, Checks: s.results, Released: s.released, Now: s.now}
	s.state = tree.New(s.targets, in, cmp.Or(s.state, &tree.Tree{}).With(before))
	s.runChecks()
	s.state = tree.New(s.targets, in, s.state.With(before))
	s.node = s.state.Node("t")
	s.stored, _ = json.Marshal(s.state.Memory()) // it has no type that could fail
}

// answer returns the values for an object, with ? for each family whose records stay as they are.
func (s *site) answer(own string) string {
	v := s.node.For(tree.Question{Own: strings.Fields(own), Published: s.published})
	if !v.HasUnknown() {
		s.published = v.All()
	}
	parts := strings.Fields(v.Host)
	for _, f := range v.Families {
		if f.IsUnknown {
			f.Addresses = []string{"?"}
		}
		parts = append(parts, f.Addresses...)
	}
	return strings.Join(parts, " ")
}

func TestHistories(t *testing.T) {
	const both, six = "fiber=" + fiber + " lte=" + lte, "2001:db8:1:100::1"
	first, all := tree.Target{First: []string{"fiber", "lte"}}, tree.Target{All: []string{"fiber", "lte"}}
	type others = tree.Targets
	for name, c := range map[string]struct {
		target tree.Target
		others others
		own    string
		steps  []string // events → answer
	}{
		"first fails over, and returns later each time": {target: first, steps: []string{
			both + " → " + fiber, "fiber=down → " + lte, both + " → " + lte, "4m → " + lte, "1m → " + fiber,
			"fiber=down → " + lte, both + " → " + lte, "9m → " + lte, "1m → " + fiber,
		}},
		"an unknown member stays, and an unknown one is not chosen": {target: first, steps: []string{
			both + " → " + fiber, "fiber=? 1h → ?", "fiber=" + fiber + " fiber=down → " + lte, "fiber=? 1h → " + lte,
		}},
		"none works": {target: first, steps: []string{
			both + " → " + fiber, "fiber=down → " + lte, "lte=down → " + lte, "lte=100.64.0.1 lte=down → " + lte,
			"fiber=" + fiber + " → " + fiber,
		}},
		"a line that has never worked": {target: first, steps: []string{"fiber=100.64.0.1 fiber=down lte=down → ? ?"}},
		"a family leaves with its line": {target: first, steps: []string{
			both + " fiber=" + fiber + "," + six + " → " + fiber + " " + six, "fiber=noprefix → " + fiber + " ?", "fiber=down → " + lte,
		}},
		"all": {target: all, steps: []string{
			both + " → " + lte + " " + fiber, "fiber=? → " + lte + " " + fiber, "lte=down → " + fiber, both + " → " + fiber,
			"5m → " + lte + " " + fiber, "fiber=down lte=down → " + lte + " " + fiber, "lte=" + lte + " → " + lte,
		}},
		"all keeps the only member of a family": {target: all, steps: []string{
			"fiber=" + six + " lte=" + lte + " → " + lte + " " + six, "fiber=down → " + lte + " " + six,
		}},
		"a check": {target: tree.Target{First: []string{"checked", "lte"}}, steps: []string{
			"checked=" + fiber + " → " + fiber, fiber + "=passes lte=" + lte + " → " + fiber, fiber + "=fails → " + lte,
		}},
		"a check that has never passed": {target: tree.Target{First: []string{"checked", "lte"}}, steps: []string{
			"checked=" + fiber + " lte=" + lte + " lte=down " + fiber + "=fails → " + fiber,
		}},
		"an edited check that has never passed": {target: tree.Target{First: []string{"checked", "lte"}}, steps: []string{
			"checked=" + fiber + " lte=" + lte + " " + fiber + "=passes → " + fiber, "port=433 " + fiber + "=fails → " + fiber,
			"1h → " + fiber, fiber + "=passes → " + fiber, fiber + "=fails → " + lte,
		}},
		"a check of several addresses": {target: tree.Target{First: []string{"checked", "lte"}}, steps: []string{
			both + " checked=192.0.2.1,192.0.2.2 192.0.2.1=passes 192.0.2.2=passes → 192.0.2.1 192.0.2.2", "192.0.2.1=fails → 192.0.2.2",
		}},
		"nat with a mapping": {target: tree.Target{First: []string{"nat", "lte"}}, own: "10.0.0.7", steps: []string{both + " → 192.0.2.7"}},
		"nat without":        {target: tree.Target{First: []string{"nat", "lte"}}, own: "10.1.0.7", steps: []string{both + " → " + lte}},
		"nat without, while the other is down": {target: tree.Target{First: []string{"nat", "lte"}}, own: "10.1.0.7", steps: []string{
			both + " → " + lte, "lte=down → ? ?", both + " → " + lte,
		}},
		"a host name that was never found": {
			target: tree.Target{All: []string{"own", "fiber", "lte"}}, others: others{"own": {Resolve: &tree.Resolve{}}}, own: "lb.example.net",
			steps: []string{both + " → ? ?", "lb.example.net=servfail fiber=down → " + lte},
		},
		"a Service loses its prefix": {target: tree.Target{HostPart: &tree.HostPart{Prefix: "fiber", Address: "::25"}}, steps: []string{
			"fiber=" + fiber + "," + six + " → " + fiber + " 2001:db8:1:100::25", "fiber=" + lte + " → " + lte + " ?",
		}},
		"resolve": {target: tree.Target{Resolve: &tree.Resolve{Target: "fiber"}}, steps: []string{
			"fiber=lb.example.net → ? ?", "lb.example.net=" + lte + " → " + lte, "lb.example.net=servfail → " + lte, both + " → " + fiber,
		}},
		"resolve of an object": {target: tree.Target{Resolve: &tree.Resolve{}}, own: "lb.example.net", steps: []string{
			"lb.example.net=" + six + "," + lte + " → " + lte + " " + six,
		}},
		"the host part of an object": {
			target: tree.Target{HostPart: &tree.HostPart{Prefix: "fiber", Length: 56}}, own: "10.0.0.1 fd00:1:2:3ab::80",
			steps: []string{
				"fiber=" + fiber + "," + six + " → " + fiber + " 2001:db8:1:1ab::80", "fiber=" + lte + " fiber=noprefix → " + lte + " ?",
				"fiber=2001:db8:2:2ff::1 → 2001:db8:2:2ab::80",
			},
		},
		"a fixed host part in two prefixes": {
			target: tree.Target{HostPart: &tree.HostPart{Prefix: "both", Address: "::25"}}, others: others{"both": all},
			steps: []string{"fiber=" + six + " lte=2001:db8:2::1 → 2001:db8:1:100::25 2001:db8:2::25", "lte=down → 2001:db8:1:100::25"},
		},
		"IPv6 behind carrier-grade NAT": {target: tree.Target{HostPart: &tree.HostPart{Prefix: "fiber", Address: "::25"}}, steps: []string{
			"fiber=" + fiber + "," + six + " fiber=down → 2001:db8:1:100::25",
		}},
	} {
		s := newSite(c.target, c.others)
		for _, step := range c.steps {
			events, want, _ := strings.Cut(step, " → ")
			if s.step(t, events); s.answer(c.own) != want {
				t.Errorf("%s: after %q: got %q, want %q", name, events, s.answer(c.own), want)
			}
		}
	}
}

func TestAChoiceWithoutAFormerOneIsTentative(t *testing.T) {
	s := newSite(tree.Target{First: []string{"fiber", "lte"}}, nil)
	for i, events := range []string{"lte=" + lte, "9m", "1m"} {
		if s.step(t, events); s.node.IsTentative() != (i < 2) || s.answer("") != lte {
			t.Errorf("after %q: got %s, tentative: %t", events, s.answer(""), s.node.IsTentative())
		}
	}
}

func TestARenamedMemberIsAwaited(t *testing.T) {
	s := newSite(tree.Target{First: []string{"fiber", "lte"}}, nil)
	s.step(t, "fiber="+fiber+" lte="+lte)
	s.targets = newSite(tree.Target{First: []string{"cable", "lte"}}, tree.Targets{"cable": {WANIP: &tree.WANIP{}}}).targets
	if s.step(t, "1h"); !s.node.IsTentative() {
		t.Error("the records may have the address of the new member")
	}
}

func TestACommandKeepsAStoredFailure(t *testing.T) {
	s := newSite(tree.Target{First: []string{"checked", "lte"}}, nil)
	s.step(t, "checked="+fiber+" lte="+lte+" "+fiber+"=passes")
	s.step(t, fiber+"=fails")
	var stored tree.Memory
	err := json.Unmarshal(s.stored, &stored)
	in := tree.Input{Read: func(name string) tree.Reading { return s.readings[name] }, Now: s.now}
	got := tree.Describe(s.state.With(stored).Next(in).Node("t"), tree.Question{}).Text
	if err != nil || !strings.Contains(got, "checked is down") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestEachMemberIsDescribed(t *testing.T) {
	s := newSite(tree.Target{First: []string{"fiber", "lte"}}, nil)
	for _, step := range [][2]string{
		{"fiber=" + fiber, "target t: fiber is used (203.0.113.1); lte is not known to work"},
		{"lte=" + lte, "target t: fiber is used (203.0.113.1); lte is in reserve"},
		{"fiber=down", "target t: fiber is down (no provider responds); lte is used (198.51.100.1)"},
		{"fiber=" + fiber, "target t: fiber works again, and can be used from 00:05:00 UTC; lte is used (198.51.100.1)"},
	} {
		s.step(t, step[0])
		got := tree.Describe(s.node, tree.Question{})
		if got.Text != step[1] || (got.Failures != nil) != strings.Contains(got.Text, "lte is used") {
			t.Errorf("got %+v, want %q", got, step[1])
		}
	}
}

func TestStoredMemory(t *testing.T) {
	s := newSite(tree.Target{All: []string{"fiber", "lte"}}, nil)
	s.stored = []byte(`{"t": {"chosen": ["lte"]}, "lte": {"last": ["198.51.100.1"], "health": {"up": true, "since": "2026-12-01T00:00:00Z"}},
		"fiber": {"health": {"up": false, "since": "2026-12-31T23:00:00Z", "falls": 1}}}`)
	if s.step(t, "fiber="+fiber); s.answer("") != lte {
		t.Errorf("got %q", s.answer(""))
	}
}

func TestNoAnswerIsEmptyOrDeadBesideAWorkingMember(t *testing.T) {
	addresses := map[string]string{"fiber": fiber, "lte": lte, "sat": "192.0.2.9"}
	rapid.Check(t, func(t *rapid.T) {
		list := func(label string, members ...string) tree.Target {
			if members = rapid.Permutation(members).Draw(t, label); rapid.Bool().Draw(t, "first") {
				return tree.Target{First: members}
			}
			return tree.Target{All: members}
		}
		s := newSite(list("outer", "fiber", "inner"), tree.Targets{"inner": list("inner", "lte", "sat"), "sat": {WANIP: &tree.WANIP{}}})
		states := map[string]string{"fiber": "up", "lte": "up", "sat": "up"}
		s.step(t, "fiber="+fiber+" lte="+lte+" sat="+addresses["sat"])
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			before := s.node.For(tree.Question{})
			line := rapid.SampledFrom([]string{"fiber", "lte", "sat"}).Draw(t, "line")
			was := states[line]
			states[line] = rapid.SampledFrom([]string{"up", "down", "?"}).Draw(t, "state")
			s.step(t, strings.Replace(line+"="+addresses[line]+" "+line+"="+states[line], " "+line+"=up", "", 1))
			after := s.node.For(tree.Question{})
			anyWorks := states["fiber"] == "up" || states["lte"] == "up" || states["sat"] == "up"
			for name, address := range addresses {
				if isPublished := slices.Contains(after.All(), address); isPublished && anyWorks && states[name] == "down" {
					t.Fatalf("%v has the dead address of %s: %v", after.All(), name, states)
				}
			}
			if len(after.All()) == 0 || was == "up" && states[line] == "?" && !slices.Equal(before.All(), after.All()) {
				t.Fatalf("%v has become %v: %v", before.All(), after.All(), states)
			}
			s.step(t, rapid.SampledFrom([]string{"1s", "6m", "2h"}).Draw(t, "wait"))
		}
	})
}

func FuzzHostPart(f *testing.F) {
	f.Add("2001:db8:1:1ff::1", "fd00:1:2:3::80", uint8(8))
	f.Fuzz(func(t *testing.T, ofSite, ofObject string, bits uint8) {
		prefix, _ := netip.ParseAddr(ofSite)
		host, _ := netip.ParseAddr(ofObject)
		if !prefix.Is6() || !host.Is6() || prefix.Zone()+host.Zone() != "" {
			return
		}
		length := 48 + int(bits%17)
		s := newSite(tree.Target{HostPart: &tree.HostPart{Prefix: "fiber", Length: length}}, nil)
		s.step(t, "fiber="+prefix.String())
		got := netip.MustParseAddr(s.answer(host.String()))
		if !netip.PrefixFrom(prefix, length).Contains(got) || [8]byte(got.AsSlice()[8:]) != [8]byte(host.AsSlice()[8:]) {
			t.Errorf("got %s", got)
		}
	})
}
