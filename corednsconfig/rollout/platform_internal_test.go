package rollout

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// Two management clusters must not keep removing each other's forwarding rules.
func TestSecondManagementClusterKeepsRulesOfTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		withID := func(id string) func(context.Context) (string, error) {
			return func(context.Context) (string, error) { return id, nil }
		}
		first := spoke.engine(Options{Platform: withID("uid-1")})
		second := spoke.engine(Options{Platform: withID("uid-2")})
		other := Wish{
			Gate:     GateOff,
			Forwards: []corefile.Forward{{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.2:53")}}},
		}
		if r, err := first.Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil || !r.Is(Resolving) {
			t.Fatalf("%v, %+v", err, r.Conditions)
		}

		text, writes := spoke.corefile(), spoke.writes
		for range 3 {
			r, err := second.Apply(t.Context(), spoke.cluster(), other)
			if err != nil {
				t.Fatal(err)
			}
			expectConditions(t, r, map[string]string{Validated: "False/KeptElsewhere", Applied: "False/Refused"})
			if c := r.Condition(Validated); !strings.Contains(c.Message, "uid-1") || !strings.Contains(c.Message, SecretName) {
				t.Errorf("the message is %q", c.Message)
			}
			time.Sleep(time.Minute)
			if r, err := first.Check(t.Context(), spoke.cluster(), spoke.wish()); err != nil || r.Drifted {
				t.Errorf("the first one's: %v, %+v", err, r.Conditions)
			}
		}

		p, err := second.Plan(t.Context(), spoke.cluster(), other)
		if err != nil || p.Diff != "" {
			t.Errorf("%v, it would write\n%s", err, p.Diff)
		}
		expectConditions(t, p.Report, map[string]string{Validated: "False/KeptElsewhere"})

		// The second one has written nothing, so it removes nothing.
		r, err := second.Remove(t.Context(), spoke.cluster())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "False/" + Removed})
		if spoke.corefile() != text || spoke.writes != writes {
			t.Errorf("%d mutating calls, and there is\n%s", spoke.writes-writes, spoke.corefile())
		}

		// After the first one has removed its rules, the second one can write.
		if _, err := first.Remove(t.Context(), spoke.cluster()); err != nil {
			t.Fatal(err)
		}
		r, err = second.Apply(t.Context(), spoke.cluster(), other)
		if err != nil || !r.Is(Applied) || !strings.Contains(spoke.corefile(), "192.0.2.2") {
			t.Errorf("%v, %+v", err, r.Conditions)
		}
	})
}
