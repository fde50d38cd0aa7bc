package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

func TestAZoneThatMovesIsNeverMissing(t *testing.T) {
	const moved, back = "moved.example", "back.example"
	for name, c := range map[string]struct{ olderBefore, newerBefore, older, newer []string }{
		"to the newer one": {olderBefore: []string{moved}, newer: []string{moved}},
		"to the older one": {newerBefore: []string{moved}, older: []string{moved}},
		"both ways":        {[]string{moved}, []string{back}, []string{back}, []string{moved}},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, restarts), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newFixture(t, numbered(6)...)
					own := func(name string, zones []string) *v1alpha1.DNSForwarding {
						return forwarding(name, append(slices.Clone(zones), name+".example")...)
					}
					w.start(own("a", c.olderBefore), own("b", c.newerBefore))
					time.Sleep(20 * time.Minute)
					count := func() int { return strings.Count(w.contents(), ">") }
					want := 6 * (2 + len(c.older) + len(c.newer))

					w.change("a", func(f *v1alpha1.DNSForwarding) { f.Spec = own("a", c.older).Spec })
					w.change("b", func(f *v1alpha1.DNSForwarding) { f.Spec = own("b", c.newer).Spec })
					for step := range 120 {
						time.Sleep(10 * time.Second)
						if restarts && step%10 == 9 {
							w.restart()
						}
						if count() != want {
							t.Fatalf("after %d steps, the clusters have %s", step, w.contents())
						}
					}
					for _, status := range slices.Concat(w.get("a").Status.Clusters, w.get("b").Status.Clusters) {
						if status.State != v1alpha1.StateReady || len(status.MovingRules) > 0 {
							t.Errorf("the move has not ended: %+v", status)
						}
					}
				})
			})
		}
	}
}

func TestAZoneMovesAlthoughAReconciliationComesBetweenBothEdits(t *testing.T) {
	for _, pause := range []time.Duration{100 * time.Millisecond, time.Second, 4 * time.Second} {
		t.Run(pause.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, numbered(1)...)
				w.start(forwarding("a", "a.example", "moved.example"), forwarding("b", "b.example"))
				time.Sleep(20*time.Minute + 10*time.Second)

				w.wake() // this event is handled after 500 ms
				time.Sleep(450 * time.Millisecond)
				w.change("a", func(f *v1alpha1.DNSForwarding) { f.Spec = forwarding("a", "a.example").Spec })
				time.Sleep(pause)
				w.change("b", func(f *v1alpha1.DNSForwarding) { f.Spec = forwarding("b", "b.example", "moved.example").Spec })
				for step := range 60 {
					time.Sleep(10 * time.Second)
					if !strings.Contains(w.contents(), "moved.example") {
						t.Fatalf("after %d steps, the cluster has %s", step, w.contents())
					}
				}
				w.wantStates("a", "c000=Ready")
				w.wantStates("b", "c000=Ready")
			})
		})
	}
}

func TestAMovingZoneGoesIfNobodySpecifiesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(1)...)
		w.served, w.hasGate = []string{"a.example>10.0.0.53", "b.example>10.0.0.53", "moved.example>10.0.0.53"}, true
		w.start(forwarding("a", "a.example", "moved.example"), forwarding("b", "b.example"))
		time.Sleep(5 * time.Minute)
		w.change("a", func(f *v1alpha1.DNSForwarding) { f.Spec = forwarding("a", "a.example").Spec })
		w.change("b", func(f *v1alpha1.DNSForwarding) {
			f.Spec = forwarding("b", "b.example", "moved.example", "refused.example").Spec
		})
		time.Sleep(10 * time.Minute)
		if got := w.contents(); !strings.Contains(got, "moved.example") || strings.Contains(got, "refused.example") {
			t.Errorf("while the new DNSForwarding is refused: %s", got)
		}
		w.change("b", func(f *v1alpha1.DNSForwarding) { f.Spec = forwarding("b", "b.example").Spec })
		time.Sleep(10 * time.Minute)
		if got := w.contents(); strings.Contains(got, "moved.example") {
			t.Errorf("after the zone is removed: %s", got)
		}
	})
}
