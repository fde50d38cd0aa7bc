package rollout

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

func TestEveryZoneAndUpstreamIsQueried(t *testing.T) {
	first, second := netip.MustParseAddrPort("10.0.0.53:53"), netip.MustParseAddrPort("10.0.1.53:53")
	rules := []corefile.Forward{
		{Zones: []string{"a.example"}, Upstreams: []netip.AddrPort{first}},
		{Zones: []string{"db.a.example", "b.example"}, Upstreams: []netip.AddrPort{first, second}},
	}
	r := &rollout{wish: Wish{Forwards: rules, Probe: []string{"ns.db.a.example"}}, state: &state{Good: rules[1:]}}
	changed, proven := r.gateQuestions()

	for want, queries := range map[string][]question{
		"ns.db.a.example. a.example. b.example.": r.questions(),
		"ns.db.a.example. b.example.":            r.questionsByUpstream()[second],
		"a.example.":                             changed,
	} {
		var names []string
		for _, q := range queries {
			names = append(names, q.Name)
		}
		if strings.Join(names, " ") != want {
			t.Errorf("%v, want %s", names, want)
		}
	}
	if proven {
		t.Error("a new zone counts as proven")
	}
}

func TestApplyBesideKeepsOtherZonesWithoutQueryingThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		e, wish := spoke.engine(Options{}), spoke.wish()
		wish.Forwards[0].Zones = append(wish.Forwards[0].Zones, "unanswered.example")
		wish.Probe = []string{"ns.openmcp.cluster"}
		r, err := e.Apply(t.Context(), spoke.cluster(), wish)
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Resolving: "False/UpstreamsFailing"})
		wish = spoke.wish()
		wish.Beside = true
		if r, err = e.Apply(t.Context(), spoke.cluster(), wish); err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Resolving: "True"})
		if !slices.Contains(r.Forwarded, "unanswered.example") || !strings.Contains(spoke.corefile(), "unanswered.example") {
			t.Errorf("%v\n%s", r.Forwarded, spoke.corefile())
		}
	})
}
