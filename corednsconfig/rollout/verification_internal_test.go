package rollout

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestVerification(t *testing.T) {
	written := time.Unix(10_000, 0)
	expect := expectation{Hash: "new", Zones: []string{"z."}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount)}
	look := func(after time.Duration, hash string, failed float64, ok bool) round {
		m := sample{
			Pod:     "1",
			Started: written.Add(-time.Hour),
			Metrics: &metrics{Hash: hash, Failed: failed, Zones: map[string]bool{"z.": hash == "new" && failed == 0}},
		}
		p := probe{OK: ok}
		if !ok {
			p.Why = "REFUSED"
		}
		return round{At: written.Add(after), Replicas: []replica{{pod: podNamed("a"), server: &server{expect: expect}, sample: m, names: p}}}
	}
	s := time.Second
	watched := limits{Converge: 150 * s, Watched: true}
	tested := watched
	tested.Tested = true
	pending := watched
	pending.Pending = []string{"z."}
	for name, c := range map[string]struct {
		limits limits
		rounds []round
		want   outcome
	}{
		"loads": {
			watched,
			[]round{
				look(0, "old", 0, true), look(2*s, "new", 0, true), look(4*s, "new", 0, true), look(6*s, "new", 0, true), look(8*s, "new", 0, true),
			},
			finished,
		},
		"is watched a little longer": {
			watched, []round{look(0, "old", 0, true), look(2*s, "new", 0, true), look(4*s, "new", 0, true)}, keepWaiting,
		},
		"is refused":               {watched, []round{look(0, "old", 0, true), look(2*s, "new", 1, true)}, mustRollBack},
		"is refused though tested": {tested, []round{look(0, "old", 0, true), look(2*s, "new", 1, true)}, mustRollBack},
		"breaks cluster names": {
			tested,
			[]round{look(0, "old", 0, true), look(2*s, "new", 0, false), look(4*s, "new", 0, false), look(6*s, "new", 0, false)},
			mustRollBack,
		},
		"fails only twice": {
			watched,
			[]round{look(0, "old", 0, true), look(2*s, "new", 0, false), look(4*s, "new", 0, false), look(6*s, "new", 0, true)},
			keepWaiting,
		},
		"never loads, untested":      {watched, []round{look(0, "old", 0, true), look(150*s, "old", 0, true)}, mustRollBack},
		"never loads, though tested": {tested, []round{look(0, "old", 0, true), look(150*s, "old", 0, true)}, stopWaiting},
		"is resumed late":            {watched, []round{look(200*s, "new", 0, true)}, keepWaiting},
		"is resumed late, and loaded": {
			watched,
			[]round{look(200*s, "new", 0, true), look(202*s, "new", 0, true), look(204*s, "new", 0, true), look(206*s, "new", 0, true)},
			finished,
		},
		"is rendered by another": {
			pending, []round{look(0, "old", 0, true), look(20*s, "new", 0, true), look(22*s, "new", 0, true)}, keepWaiting,
		},
		"is not rendered": {pending, []round{look(0, "old", 0, true), look(150*s, "old", 0, true)}, stopWaiting},
		"needs a restart": {
			limits{Converge: 150 * s, Tested: true}, []round{look(0, "old", 0, true), look(16*s, "old", 0, true)}, stopWaiting,
		},
		"no replicas": {watched, []round{{At: written.Add(150 * s)}}, stopWaiting},
	} {
		t.Run(name, func(t *testing.T) {
			v := verification{Written: written, Replicas: map[string]progress{}}
			var got outcome
			var why string
			for _, r := range c.rounds {
				v, got, why = v.step(r, c.limits)
			}
			if got != c.want || (got == mustRollBack || got == stopWaiting) && why == "" {
				t.Errorf("got %s (%s), want %s", got, why, c.want)
			}
		})
	}
}

// A change that passed the load test is never rolled back unless the cluster's names fail or a replica rejects it.
func TestHarmlessTestedChangeIsNeverRolledBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		written := time.Unix(10_000, 0)
		expect := expectation{Hash: "new", Zones: []string{"z."}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount)}
		c := verification{Written: written, Replicas: map[string]progress{}}
		now := written
		for range rapid.IntRange(1, 60).Draw(t, "rounds") {
			now = now.Add(time.Duration(rapid.IntRange(1, 20).Draw(t, "pause")) * time.Second)
			r := round{At: now}
			for _, name := range []string{"a", "b"} {
				m := sample{Pod: "1", Started: written.Add(-time.Hour)}
				if rapid.Bool().Draw(t, "seen") {
					m.Metrics = &metrics{
						Hash:  rapid.SampledFrom([]string{"", "old", "other", "new"}).Draw(t, "hash"),
						Zones: map[string]bool{"z.": rapid.Bool().Draw(t, "zone")},
					}
				}
				answered := probe{OK: rapid.Bool().Draw(t, "answered")} // false: the pod is unreachable
				r.Replicas = append(r.Replicas, replica{pod: podNamed(name), server: &server{expect: expect}, sample: m, names: answered})
			}
			var what outcome
			c, what, _ = c.step(r, limits{Converge: 150 * time.Second, Tested: true, Watched: true})
			if what == mustRollBack {
				t.Fatal("rolled back without a failure")
			}
		}
	})
}
