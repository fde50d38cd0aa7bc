package rollout

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// After a Corefile is written, its replicas are polled. The change is rolled back if a replica rejects it, if the cluster's names fail
// three times, or if it is untested and never loaded. Each case checks the outcome after its last round.
func TestVerification(t *testing.T) {
	written := time.Unix(10_000, 0)
	expect := expectation{Hash: "new", Zones: []string{"z."}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount)}
	// poll returns a round, some time after the write, in which the only replica reports the hash of the "old" or the "new" Corefile.
	poll := func(after time.Duration, hash string, rejectedReloads float64, names probe) round {
		s := sample{
			Pod:     "1",
			Started: written.Add(-time.Hour),
			Metrics: &metrics{Hash: hash, Failed: rejectedReloads, Zones: map[string]bool{"z.": hash == "new" && rejectedReloads == 0}},
		}
		probed := replica{pod: podNamed("a"), server: &server{expect: expect}, sample: s, clusterNameProbe: names}
		return round{At: written.Add(after), Replicas: []replica{probed}}
	}

	up, down := probe{OK: true}, probe{Why: "REFUSED"} // whether the cluster's own names resolve
	const sec = time.Second
	untested := limits{Converge: 150 * sec, Watched: true} // the replicas reload automatically, and have 150 s for it
	tested := untested
	tested.Tested = true // a CoreDNS has loaded the change before it was written
	pending := untested
	pending.Pending = []string{"z."} // another program has not rendered this zone yet
	for name, c := range map[string]struct {
		limits limits
		rounds []round
		want   outcome
	}{
		"loads": {
			limits: untested,
			rounds: []round{
				poll(0, "old", 0, up), poll(2*sec, "new", 0, up), poll(4*sec, "new", 0, up), poll(6*sec, "new", 0, up), poll(8*sec, "new", 0, up),
			},
			want: finished,
		},
		"is watched a little longer": {
			limits: untested,
			rounds: []round{poll(0, "old", 0, up), poll(2*sec, "new", 0, up), poll(4*sec, "new", 0, up)},
			want:   keepWaiting,
		},
		"is refused": {
			limits: untested,
			rounds: []round{poll(0, "old", 0, up), poll(2*sec, "new", 1, up)},
			want:   mustRollBack,
		},
		"is refused though tested": {
			limits: tested,
			rounds: []round{poll(0, "old", 0, up), poll(2*sec, "new", 1, up)},
			want:   mustRollBack,
		},
		"breaks cluster names": {
			limits: tested,
			rounds: []round{poll(0, "old", 0, up), poll(2*sec, "new", 0, down), poll(4*sec, "new", 0, down), poll(6*sec, "new", 0, down)},
			want:   mustRollBack,
		},
		"fails only twice": {
			limits: untested,
			rounds: []round{poll(0, "old", 0, up), poll(2*sec, "new", 0, down), poll(4*sec, "new", 0, down), poll(6*sec, "new", 0, up)},
			want:   keepWaiting,
		},
		"never loads, untested": {
			limits: untested,
			rounds: []round{poll(0, "old", 0, up), poll(150*sec, "old", 0, up)},
			want:   mustRollBack,
		},
		"never loads, though tested": {
			limits: tested,
			rounds: []round{poll(0, "old", 0, up), poll(150*sec, "old", 0, up)},
			want:   stopWaiting,
		},
		"is resumed late": {
			limits: untested,
			rounds: []round{poll(200*sec, "new", 0, up)},
			want:   keepWaiting,
		},
		"is resumed late, and loaded": {
			limits: untested,
			rounds: []round{poll(200*sec, "new", 0, up), poll(202*sec, "new", 0, up), poll(204*sec, "new", 0, up), poll(206*sec, "new", 0, up)},
			want:   finished,
		},
		"is rendered by another": {
			limits: pending,
			rounds: []round{poll(0, "old", 0, up), poll(20*sec, "new", 0, up), poll(22*sec, "new", 0, up)},
			want:   keepWaiting,
		},
		"is not rendered": {
			limits: pending,
			rounds: []round{poll(0, "old", 0, up), poll(150*sec, "old", 0, up)},
			want:   stopWaiting,
		},
		"needs a restart": {
			limits: limits{Converge: 150 * sec, Tested: true},
			rounds: []round{poll(0, "old", 0, up), poll(16*sec, "old", 0, up)}, // just after failureWindow
			want:   stopWaiting,
		},
		"no replicas": {limits: untested, rounds: []round{{At: written.Add(150 * sec)}}, want: stopWaiting},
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
		v := verification{Written: written, Replicas: map[string]progress{}}
		now := written
		for range rapid.IntRange(1, 60).Draw(t, "rounds") {
			now = now.Add(time.Duration(rapid.IntRange(1, 20).Draw(t, "pause")) * time.Second)
			r := round{At: now}
			for _, name := range []string{"a", "b"} {
				s := sample{Pod: "1", Started: written.Add(-time.Hour)}
				if rapid.Bool().Draw(t, "seen") {
					s.Metrics = &metrics{
						Hash:  rapid.SampledFrom([]string{"", "old", "other", "new"}).Draw(t, "hash"),
						Zones: map[string]bool{"z.": rapid.Bool().Draw(t, "zone")},
					}
				}
				answered := probe{OK: rapid.Bool().Draw(t, "answered")} // false: the pod is unreachable
				r.Replicas = append(r.Replicas, replica{pod: podNamed(name), server: &server{expect: expect}, sample: s, clusterNameProbe: answered})
			}
			var result outcome
			v, result, _ = v.step(r, limits{Converge: 150 * time.Second, Tested: true, Watched: true})
			if result == mustRollBack {
				t.Fatal("rolled back without a failure")
			}
		}
	})
}
