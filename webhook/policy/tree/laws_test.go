package tree_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// subject is a target of one kind, with the name x. It has the addresses a and b, or only one of them.
type subject struct {
	// having returns its settings, and the events that give it some addresses. "?" makes these unknown.
	having   func(addresses string) (tree.Target, string)
	a, b     string
	own      string // the values of the object, which some kinds need
	isFixed  bool   // its addresses are never unknown
	isSingle bool   // it has at most one address of a family, or does not know its addresses without an object
}

const one, two, reserve = "203.0.113.1", "203.0.113.2", "198.51.100.1"

func subjects() map[string]subject {
	read := func(t tree.Target, source string) func(string) (tree.Target, string) {
		return func(addresses string) (tree.Target, string) { return t, source + "=" + addresses }
	}
	object := &tree.Object{Namespace: "infra", Name: "edge"}
	return map[string]subject{
		"static": {a: one, b: two, isFixed: true, having: func(addresses string) (tree.Target, string) {
			return tree.Target{Static: strings.Split(addresses, ",")}, ""
		}},
		"wanIP":   {a: one, b: two, isSingle: true, having: read(tree.Target{WANIP: &tree.WANIP{}}, "x")},
		"service": {a: one, b: two, having: read(tree.Target{Service: object}, "x")},
		"gateway": {a: one, b: two, having: read(tree.Target{Gateway: object}, "x")},
		"first":   {a: one, b: two, having: read(tree.Target{First: []string{"fiber"}}, "fiber")},
		"all":     {a: one, b: two, having: read(tree.Target{All: []string{"fiber"}}, "fiber")},
		"nat": {a: one, b: two, own: "10.0.0.1", isFixed: true, isSingle: true, having: func(address string) (tree.Target, string) {
			return tree.Target{NAT: map[string]string{"10.0.0.1": address}}, ""
		}},
		"resolve": {a: one, b: two, having: func(addresses string) (tree.Target, string) {
			return tree.Target{Resolve: &tree.Resolve{Target: "fiber"}}, "fiber=lb.test lb.test=" + strings.Replace(addresses, "?", "servfail", 1)
		}},
		"hostPart": {a: "2001:db8:1::25", b: "2001:db8:2::25", having: func(addresses string) (tree.Target, string) {
			return tree.Target{HostPart: &tree.HostPart{Prefix: "fiber", Address: "::25"}}, "fiber=" + strings.ReplaceAll(addresses, "::25", "::1")
		}},
	}
}

func TestEachKindIsASubject(t *testing.T) {
	for _, field := range config.Fields(reflect.TypeFor[tree.Target]()) {
		if _, exists := subjects()[field.Name]; !exists && field.Name != "check" {
			t.Errorf("the laws do not run on %s", field.Name)
		}
	}
}

// law is a history. In its steps, "has=A,B" gives the subject addresses. Each step ends with the answer of the target alone, then that of
// first with a reserve R, and then a ! if that has a failure. ~ is any answer without another address than before.
type law struct {
	steps                            string
	hasCheck, needsTwo, needsUnknown bool
}

func laws() map[string]law {
	return map[string]law{
		"a new address is published at once":      {steps: "has=A → A | A; has=B → B | B"},
		"an unknown address moves no name":        {needsUnknown: true, steps: "has=A → A | A; has=? → ~ | ~; 2h → ~ | ~; has=B → B | B"},
		"a check that never passes moves no name": {hasCheck: true, steps: "has=A → A | A; A=fails → A | A !; 2h → A | A !"},
		"an edited check must pass again": {hasCheck: true, steps: `has=A A=passes → A | A; port=433 A=fails → A | A !; 2h → A | A !;
			A=passes → A | A; A=fails → A | R !`},
		"a pass at another address counts": {hasCheck: true, steps: "has=A A=passes → A | A; has=B B=fails → B | R !"},
		"a member returns after a pass and its delay": {hasCheck: true, steps: `has=A A=passes → A | A; A=fails → A | R !; 1h → A | R !;
			A=passes → A | R !; 4m → A | R !; 1m → A | A`},
		"an edit does not bring a member back": {hasCheck: true, steps: `has=A A=passes → A | A; A=fails → A | R !; port=433 → A | R !;
			2h → A | R !; A=passes → A | R !; 5m → A | A`},
		"a user ends the delay": {hasCheck: true, steps: `has=A A=passes → A | A; A=fails → A | R !; 1s x=released → A | R !;
			1s A=passes → A | R !; 1s x=released → A | A`},
		"a new, healthy address is added at once": {hasCheck: true, needsTwo: true, steps: `has=A A=passes → A | A;
			has=A,B → A | A; B=passes → A B | A B`},
		"an address returns after its delay, also after an edit": {hasCheck: true, needsTwo: true, steps: `
			has=A,B A=passes B=passes → A B | A B; B=fails → A | A !; B=passes → A | A !; port=433 → A | A !; 5m → A B | A B`},
		"a user ends the delay of an address": {hasCheck: true, needsTwo: true, steps: `has=A,B A=passes B=passes → A B | A B;
			B=fails → A | A !; B=passes → A | A !; 1s x=released → A B | A B`},
	}
}

func TestLawsHoldForEachKind(t *testing.T) {
	for kind, x := range subjects() {
		for name, l := range laws() {
			if l.hasCheck && x.own != "" || l.needsTwo && x.isSingle || l.needsUnknown && x.isFixed {
				continue // the kind has no such state
			}
			t.Run(kind+"/"+name, func(t *testing.T) { l.run(t, x) })
		}
	}
}

func (l law) run(t *testing.T, x subject) {
	s := newSite(tree.Target{First: []string{"x", "reserve"}}, tree.Targets{"reserve": {Static: []string{reserve}}})
	published := map[string][]string{}
	for step := range strings.SplitSeq(strings.NewReplacer("A", x.a, "B", x.b, "R", reserve).Replace(l.steps), ";") {
		events, want, _ := strings.Cut(step, " → ")
		if _, rest, isChange := strings.Cut(events, "has="); isChange {
			addresses, _, _ := strings.Cut(rest, " ")
			target, change := x.having(addresses)
			if l.hasCheck {
				target.Check = &tree.Check{}
			}
			s.targets["x"], events = target, strings.Replace(events, "has="+addresses, change, 1)
		}
		s.step(t, events)

		var got []string
		for _, name := range []string{"x", "t"} {
			v := s.state.Node(name).For(tree.Question{Own: strings.Fields(x.own), Published: published[name]})
			if isKept := v.HasUnknown() || slices.Equal(v.All(), published[name]); isKept && strings.Contains(want, "~") {
				got = append(got, "~")
				continue
			}
			got, published[name] = append(got, strings.Join(v.All(), " ")), v.All()
		}
		if alone := tree.Describe(s.state.Node("x"), tree.Question{}); strings.Contains(events, "=fails") && alone.Failures == nil {
			t.Errorf("after %q, the target alone has no failure", events)
		}
		said := tree.Describe(s.node, tree.Question{Own: strings.Fields(x.own), Published: published["t"]})
		if text := strings.Join(got, " | ") + map[bool]string{true: " !"}[said.Failures != nil]; text != want {
			t.Fatalf("after %q: got %q, want %q; %s", strings.TrimSpace(events), text, want, said.Text)
		}
	}
}

func TestANameDoesNotLeaveAWorkingMemberForAnUnprovenOne(t *testing.T) {
	for _, target := range []tree.Target{{First: []string{"checked", "lte"}}, {All: []string{"checked", "lte"}}} {
		s := newSite(target, nil)
		s.published = []string{lte} // the memory is lost
		if s.step(t, "checked="+fiber+" lte="+lte+" "+fiber+"=fails 2h"); s.answer("") != lte {
			t.Errorf("%s: got %s", target.Describe(), s.answer(""))
		}
		if s.step(t, fiber+"=passes"); !strings.Contains(s.answer(""), fiber) {
			t.Errorf("%s: got %s after a pass", target.Describe(), s.answer(""))
		}
	}
}

func TestAnUnprovenMemberOnlyStandsInForAnEarlierChoice(t *testing.T) {
	const stored = `{"t": {"chosen": ["lte"], "began": "2026-01-01T00:00:00Z"}, "checked": {}, "lte": {}}`
	for memory, steps := range map[string][][2]string{
		stored: {{"checked=" + fiber + " " + fiber + "=fails lte=" + lte, lte}, {"lte=" + two, two}, {"lte=down", fiber}, {"lte=" + lte, lte}},
		"null": {{"lte=" + lte, lte}, {"1s checked=" + fiber + " " + fiber + "=fails", fiber}, {"1h", fiber}},
	} {
		s := newSite(tree.Target{First: []string{"checked", "lte"}}, nil)
		s.stored = []byte(memory)
		for _, step := range steps {
			s.step(t, step[0])
			if s.published = nil; s.answer("") != step[1] {
				t.Errorf("after %s: got %s", step[0], s.answer(""))
			}
		}
	}
}

func TestARenamedMemberKeepsItsDelay(t *testing.T) {
	line := tree.Target{Static: []string{fiber}, Check: &tree.Check{}}
	s := newSite(tree.Target{First: []string{"old", "lte"}}, tree.Targets{"old": line})
	s.step(t, "lte="+lte+" "+fiber+"=passes")
	s.step(t, fiber+"=fails")
	s.targets = newSite(tree.Target{First: []string{"new", "lte"}}, tree.Targets{"new": line}).targets
	for _, step := range [][2]string{{fiber + "=passes", lte}, {"5m", fiber}} {
		if s.step(t, step[0]); s.answer("") != step[1] {
			t.Errorf("after %s: got %s", step[0], s.answer(""))
		}
	}
}

func TestAReserveBehindAnUnknownMemberIsAFailure(t *testing.T) {
	s := newSite(tree.Target{First: []string{"fiber", "lte"}}, nil)
	for _, step := range [][2]string{{"lte=" + lte, "[]"}, {"10m", "[{fiber t fiber is not known to work false}]"}} {
		if s.step(t, step[0]); fmt.Sprint(tree.Describe(s.node, tree.Question{}).Failures) != step[1] {
			t.Errorf("after %s: got %+v", step[0], tree.Describe(s.node, tree.Question{}))
		}
	}
}

func TestATargetKnowsItsFormerAddresses(t *testing.T) {
	s := newSite(tree.Target{HostPart: &tree.HostPart{Prefix: "fiber"}}, nil)
	for _, addresses := range []string{"203.0.113.1,2001:db8:1::1", "203.0.113.2,2001:db8:2::1", "203.0.113.3,2001:db8:3::1"} {
		s.step(t, "fiber="+addresses)
	}
	for values, want := range map[string]bool{
		"203.0.113.1": true, "203.0.113.9": false, "203.0.113.1 203.0.113.9": false,
		"2001:db8:1::80": true, "2001:db8:2::80": true, "2001:db8:2::25": false,
	} {
		if got := s.state.HasHad("t", []string{"10.0.0.1", "fd00::80"}, strings.Fields(values)); got != want {
			t.Errorf("%s: got %t", values, got)
		}
	}
}

func TestAReturningAddressIsRemembered(t *testing.T) {
	s := newSite(tree.Target{First: []string{"fiber"}}, nil)
	for i := range 100 {
		if i%20 == 0 {
			s.step(t, "fiber="+one)
		}
		s.step(t, fmt.Sprint("fiber=198.51.100.", 100+i))
	}
	for address, want := range map[string]bool{one: true, "198.51.100.198": true, "198.51.100.100": false} {
		if got := s.state.HasHad("fiber", nil, []string{address}); got != want {
			t.Errorf("%s is remembered: got %t, want %t", address, got, want)
		}
	}
}
