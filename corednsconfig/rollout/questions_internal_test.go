package rollout

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// A rollout has one query for each zone, and each upstream gets those of its own zones. The gate, which tries a configuration before it is
// written, only queries the zones that are new or changed.
func TestEveryZoneAndUpstreamIsQueried(t *testing.T) {
	first, second := netip.MustParseAddrPort("10.0.0.53:53"), netip.MustParseAddrPort("10.0.1.53:53")
	rules := []corefile.Forward{
		{Zones: []string{"a.example"}, Upstreams: []netip.AddrPort{first}},
		{Zones: []string{"db.a.example", "b.example"}, Upstreams: []netip.AddrPort{first, second}},
	}
	verifiedRules := rules[1:] // so only a.example is new
	r := &rollout{wish: Wish{Forwards: rules, Probe: []string{"ns.db.a.example"}}, state: &state{Good: verifiedRules}}
	gateQueries, allVerifiedBefore := r.gateQuestions()

	// The probe name stands for its zone db.a.example. The other zones are queried by their own names.
	for _, c := range []struct {
		queries []question
		want    string
	}{
		{queries: r.questions(), want: "ns.db.a.example. a.example. b.example."},
		{queries: r.questionsByUpstream()[second], want: "ns.db.a.example. b.example."},
		{queries: gateQueries, want: "a.example."},
	} {
		var names []string
		for _, q := range c.queries {
			names = append(names, q.Name)
		}
		if strings.Join(names, " ") != c.want {
			t.Errorf("%v, want %s", names, c.want)
		}
	}
	if allVerifiedBefore {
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

		// With Beside, the failing zone is kept although the wish omits it. Resolving shows that it is no longer queried.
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
