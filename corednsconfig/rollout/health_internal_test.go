package rollout

import (
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// probed is a round of probes of the cluster's own names, by replica.
func probed(at time.Time, probes map[string]probe) round {
	seen := round{At: at}
	for _, name := range slices.Sorted(maps.Keys(probes)) {
		probed := replica{pod: podNamed(name), server: &server{domain: fallbackDomain}, clusterNameProbe: probes[name]}
		seen.Replicas = append(seen.Replicas, probed)
	}
	return seen
}

// A replica that has answered before is broken after three failures (failureLimit) within 15 seconds (failureWindow).
// The same rule applies to all replicas together, under the name wholeDNS.
func TestHealth(t *testing.T) {
	const ok, bad, down = "ok", "SERVFAIL", "" // down: the query cannot be sent, which is no failure
	replicaNames := [2]string{"a", "b"}
	for name, c := range map[string]struct {
		rounds [][2]string // what the replicas a and b answer
		every  time.Duration
		broken string // who is reported as broken; empty: nobody
	}{
		"all is well":                         {[][2]string{{ok, ok}, {ok, ok}, {ok, ok}}, 2 * time.Second, ""},
		"three failures of one":               {[][2]string{{ok, ok}, {ok, bad}, {ok, bad}, {ok, bad}}, 2 * time.Second, "b"},
		"two failures":                        {[][2]string{{ok, ok}, {ok, bad}, {ok, bad}, {ok, ok}}, 2 * time.Second, ""},
		"three, with answers in between":      {[][2]string{{ok, ok}, {ok, bad}, {ok, ok}, {ok, bad}, {ok, bad}}, 2 * time.Second, "b"},
		"three, too far apart":                {[][2]string{{ok, ok}, {ok, bad}, {ok, bad}, {ok, bad}}, 8 * time.Second, ""},
		"one that never answered":             {[][2]string{{ok, bad}, {ok, bad}, {ok, bad}, {ok, bad}}, 2 * time.Second, ""},
		"neither ever answered":               {[][2]string{{bad, bad}, {bad, bad}, {bad, bad}}, 2 * time.Second, ""},
		"the pods cannot be reached":          {[][2]string{{ok, ok}, {down, down}, {down, down}, {down, down}}, 2 * time.Second, ""},
		"one unreachable, one never answered": {[][2]string{{ok, down}, {down, bad}, {down, bad}, {down, bad}}, 2 * time.Second, wholeDNS},
	} {
		t.Run(name, func(t *testing.T) {
			var history health
			now := time.Unix(1000, 0)
			for _, r := range c.rounds {
				round := map[string]probe{}
				for i, message := range r {
					result := probe{OK: true}
					if message != ok {
						result = probe{Why: message}
					}
					round[replicaNames[i]] = result
				}
				history = history.add(probed(now, round))
				now = now.Add(c.every)
			}
			if who, _, _ := history.broken(); who != c.broken {
				t.Errorf("got %q, want %q", who, c.broken)
			}
		})
	}
}

// Fewer than three failures never count as broken. Three consecutive failures of a replica that has responded before always do.
func TestHealthProperty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var history health
		now := time.Unix(1000, 0)
		failed := 0
		history = history.add(probed(now, map[string]probe{"a": {OK: true}, "b": {OK: true}}))
		for range rapid.IntRange(0, 30).Draw(t, "rounds") {
			now = now.Add(time.Duration(rapid.IntRange(1, 10).Draw(t, "pause")) * time.Second)
			round := map[string]probe{}
			for _, name := range []string{"a", "b"} {
				switch rapid.IntRange(0, 9).Draw(t, name) {
				case 0: // one query in ten fails
					round[name] = probe{Why: "SERVFAIL"}
					failed++
				case 1: // one in ten cannot be sent
					round[name] = probe{}
				default:
					round[name] = probe{OK: true}
				}
			}
			history = history.add(probed(now, round))
			who, why, isBroken := history.broken()
			isUnfounded := failed < failureLimit || who == "" || why == ""
			if isBroken && isUnfounded {
				t.Fatalf("broken by %q (%s) after %d failures", who, why, failed)
			}
		}

		for range failureLimit {
			now = now.Add(2 * time.Second)
			history = history.add(probed(now, map[string]probe{"a": {Why: "SERVFAIL"}, "b": {OK: true}}))
		}
		if who, _, _ := history.broken(); who != "a" && who != "b" { // b may be broken by the random rounds
			t.Fatal("three failures in a row went unnoticed")
		}
	})
}

// A replica fails every 18 seconds, so each failure has left the window of 15 seconds before the next one.
func TestHealthDropsFailuresOutsideTheWindow(t *testing.T) {
	var history health
	now := time.Unix(1000, 0)
	history = history.add(probed(now, map[string]probe{"a": {OK: true}}))
	for i := range 100 {
		result := probe{OK: true}
		if i%3 == 0 {
			result = probe{Why: "x"}
		}
		at := now.Add(time.Duration(i) * 6 * time.Second)
		history = history.add(probed(at, map[string]probe{"a": result}))
	}
	if n := len(history.failed["a"]); n > failureLimit {
		t.Errorf("%d failures are kept, want those of the window", n)
	}
}
