package controller_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A healthy cluster gets a quick check every minute, and a full check every ten. After errors, the delay doubles from 10 seconds up to 5
// minutes. It is three times as long for a cluster that does not resolve the zones yet.
func TestChecksAreRegularAndRetriesBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(3)...)
		w.clusters["kubeconfig/dns/c001"].behavior = "error"
		w.clusters["kubeconfig/dns/c002"].behavior = "unresolved"
		w.start(forwarding("landscape", zone))
		start := time.Now()
		time.Sleep(50 * time.Minute)
		w.mu.Lock()
		defer w.mu.Unlock()
		actions := map[string]int{}
		for _, c := range w.clusters["kubeconfig/dns/c000"].calls {
			if c.at.Sub(start) > 19*time.Minute { // about the last half hour
				actions[c.what]++
			}
		}
		fullChecks, quickChecks := actions["check"], actions["plan"]
		isAboutEveryMinute := 25 <= quickChecks && quickChecks <= 29
		if fullChecks != 3 || !isAboutEveryMinute || actions["apply"] > 0 {
			t.Errorf("in half an hour %v, want 3 full checks, and quick checks in between", actions)
		}
		if diff := cmp.Diff("10s 20s 40s 1m20s 2m40s 5m0s 5m0s", w.gaps("c001", "plan")); diff != "" {
			t.Errorf("tries: -want +got\n%s", diff)
		}
		if diff := cmp.Diff("1m0s 2m0s 4m0s 5m0s 5m0s 5m0s 5m0s", w.gaps("c002", "check")); diff != "" {
			t.Errorf("checks of the unresolved cluster: -want +got\n%s", diff)
		}
	})
}

func TestACorrectedClusterIsConfiguredWithinAMinute(t *testing.T) {
	for _, behavior := range []string{"refuse", "unsupported"} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, numbered(1)...)
			cluster := w.clusters["kubeconfig/dns/c000"]
			cluster.behavior, cluster.applyTime = behavior, callTime
			w.start(forwarding("landscape", zone))
			time.Sleep(time.Hour + time.Minute)
			w.repair(cluster)
			time.Sleep(time.Minute)
			if w.configured() != 1 {
				t.Errorf("%s: a minute after the correction: %s", behavior, w.states("landscape"))
			}
		})
	}
}

// gaps returns the intervals between the first calls of one kind to a cluster, rounded to ten seconds.
func (w *fixture) gaps(name, what string) string {
	const maxGaps = 7
	var last time.Time
	var gaps []string
	for _, c := range w.clusters["kubeconfig/dns/"+name].calls {
		if c.what != what {
			continue
		}
		if !last.IsZero() && len(gaps) < maxGaps {
			gap := c.at.Sub(last).Round(10 * time.Second)
			gaps = append(gaps, gap.String())
		}
		last = c.at
	}
	return strings.Join(gaps, " ")
}

// The order matters if there are more clusters than workers.
func TestClustersAreProcessedInNameOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(120)...)
		w.start(forwarding("landscape", zone))
		time.Sleep(10 * time.Second)
		w.mu.Lock()
		defer w.mu.Unlock()
		var firstCalls []time.Time
		for _, id := range numbered(120) {
			firstCalls = append(firstCalls, w.clusters[id].calls[0].at)
		}
		if !slices.IsSortedFunc(firstCalls, time.Time.Compare) {
			t.Errorf("first calls are not in the order of the names: %v", firstCalls)
		}
	})
}
