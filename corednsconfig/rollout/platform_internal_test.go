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

// Otherwise, two management clusters would remove each other's forwarding rules forever.
func TestSecondManagementClusterKeepsRulesOfTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		withID := func(id string) func(context.Context) (string, error) {
			return func(context.Context) (string, error) { return id, nil }
		}
		first := w.engine(Options{Platform: withID("uid-1")})
		second := w.engine(Options{Platform: withID("uid-2")})
		other := Wish{
			Gate:     GateOff,
			Forwards: []corefile.Forward{{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.2:53")}}},
		}
		if r, err := first.Apply(t.Context(), w.cluster(), w.wish()); err != nil || !r.Is(Resolving) {
			t.Fatalf("%v, %+v", err, r.Conditions)
		}

		text, writes := w.text(), w.writes
		for range 3 {
			r, err := second.Apply(t.Context(), w.cluster(), other)
			if err != nil {
				t.Fatal(err)
			}
			expectConditions(t, r, map[string]string{Validated: "False/KeptElsewhere", Applied: "False/Refused"})
			if c := r.Condition(Validated); !strings.Contains(c.Message, "uid-1") || !strings.Contains(c.Message, SecretName) {
				t.Errorf("the message is %q", c.Message)
			}
			time.Sleep(time.Minute)
			if r, err := first.Check(t.Context(), w.cluster(), w.wish()); err != nil || r.Drifted {
				t.Errorf("the first one's: %v, %+v", err, r.Conditions)
			}
		}

		p, err := second.Plan(t.Context(), w.cluster(), other)
		if err != nil || p.Diff != "" {
			t.Errorf("%v, it would write\n%s", err, p.Diff)
		}
		expectConditions(t, p.Report, map[string]string{Validated: "False/KeptElsewhere"})

		// The second one has written nothing, so it removes nothing.
		r, err := second.Remove(t.Context(), w.cluster())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "False/" + Removed})
		if w.text() != text || w.writes != writes {
			t.Errorf("%d mutating calls, and there is\n%s", w.writes-writes, w.text())
		}

		// After the first one has removed its rules, the second one can write.
		if _, err := first.Remove(t.Context(), w.cluster()); err != nil {
			t.Fatal(err)
		}
		if r, err := second.Apply(t.Context(), w.cluster(), other); err != nil || !r.Is(Applied) || !strings.Contains(w.text(), "192.0.2.2") {
			t.Errorf("%v, %+v", err, r.Conditions)
		}
	})
}
