package rollout

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestVerification(t *testing.T) {
	written := time.Unix(10_000, 0)
	expect := expectation{Hash: "new", Zones: []string{"z."}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount)}
	poll := func(after time.Duration, hash string, failed float64, ok bool) round {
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
			limits: watched,
			rounds: []round{
				poll(0, "old", 0, true), poll(2*s, "new", 0, true), poll(4*s, "new", 0, true), poll(6*s, "new", 0, true), poll(8*s, "new", 0, true),
			},
			want: finished,
		},
		"is watched a little longer": {
			limits: watched,
			rounds: []round{poll(0, "old", 0, true), poll(2*s, "new", 0, true), poll(4*s, "new", 0, true)},
			want:   keepWaiting,
		},
		"is refused": {
			limits: watched,
			rounds: []round{poll(0, "old", 0, true), poll(2*s, "new", 1, true)},
			want:   mustRollBack,
		},
		"is refused though tested": {
			limits: tested,
			rounds: []round{poll(0, "old", 0, true), poll(2*s, "new", 1, true)},
			want:   mustRollBack,
		},
		"breaks cluster names": {
			limits: tested,
			rounds: []round{poll(0, "old", 0, true), poll(2*s, "new", 0, false), poll(4*s, "new", 0, false), poll(6*s, "new", 0, false)},
			want:   mustRollBack,
		},
		"fails only twice": {
			limits: watched,
			rounds: []round{poll(0, "old", 0, true), poll(2*s, "new", 0, false), poll(4*s, "new", 0, false), poll(6*s, "new", 0, true)},
			want:   keepWaiting,
		},
		"never loads, untested": {
			limits: watched,
			rounds: []round{poll(0, "old", 0, true), poll(150*s, "old", 0, true)},
			want:   mustRollBack,
		},
		"never loads, though tested": {
			limits: tested,
			rounds: []round{poll(0, "old", 0, true), poll(150*s, "old", 0, true)},
			want:   stopWaiting,
		},
		"is resumed late": {
			limits: watched,
			rounds: []round{poll(200*s, "new", 0, true)},
			want:   keepWaiting,
		},
		"is resumed late, and loaded": {
			limits: watched,
			rounds: []round{poll(200*s, "new", 0, true), poll(202*s, "new", 0, true), poll(204*s, "new", 0, true), poll(206*s, "new", 0, true)},
			want:   finished,
		},
		"is rendered by another": {
			limits: pending,
			rounds: []round{poll(0, "old", 0, true), poll(20*s, "new", 0, true), poll(22*s, "new", 0, true)},
			want:   keepWaiting,
		},
		"is not rendered": {
			limits: pending,
			rounds: []round{poll(0, "old", 0, true), poll(150*s, "old", 0, true)},
			want:   stopWaiting,
		},
		"needs a restart": {
			limits: limits{Converge: 150 * s, Tested: true},
			rounds: []round{poll(0, "old", 0, true), poll(16*s, "old", 0, true)},
			want:   stopWaiting,
		},
		"no replicas": {limits: watched, rounds: []round{{At: written.Add(150 * s)}}, want: stopWaiting},
	} {
		t.Run(name, func(t *testing.T) {
			v := verification{Written: written, Replicas: map[string]progress{}}
			var got outcome
			var why string
			for _, r := range c.rounds {
				v, got, why = v.step(r, c.limits)
			}
			lacksReason := (got == mustRollBack || got == stopWaiting) && why == ""
			if got != c.want || lacksReason {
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
