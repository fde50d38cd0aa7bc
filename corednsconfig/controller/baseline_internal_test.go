package controller

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestNextByBaseline(t *testing.T) {
	for name, c := range map[string]struct {
		failing, working []Outcome
		want             string
	}{
		"each has a canary":         {[]Outcome{Waiting, Waiting}, []Outcome{Waiting, Waiting}, "Canary [2 0]"},
		"a good change reaches all": {[]Outcome{Unproven, Waiting}, []Outcome{Good, Good}, "Rest [1]"},
		"a bad change stops":        {[]Outcome{Waiting}, []Outcome{Unproven, Waiting}, "Canary []"},
		"all were failing":          {[]Outcome{Unproven, Waiting}, nil, "Canary []"},
		"the change repairs them":   {[]Outcome{Good, Waiting, Waiting}, nil, "Part [1]"},
		"and then all others":       {[]Outcome{Good, Good, Waiting, Waiting}, nil, "Rest [2 3]"},
		"a rollback halts both":     {[]Outcome{RolledBack, Waiting}, []Outcome{Good, Waiting}, "Halted []"},
		"only old failures remain":  {[]Outcome{Unproven}, []Outcome{Good}, "Done []"},
	} {
		stage, next := nextByBaseline(slices.Concat(c.failing, c.working), func(i int) bool { return i < len(c.failing) }, Steps{})
		if got := fmt.Sprint(stage, " ", next); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestFailingClustersDoNotChangeWhichOthersAreNext(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		working := rapid.SliceOf(rapid.SampledFrom([]Outcome{Waiting, Waiting, Blocked, UnderWay, Good, Unproven})).Draw(t, "working")
		failing := rapid.SliceOf(rapid.SampledFrom([]Outcome{Waiting, Skipped, UnderWay, Unproven})).Draw(t, "failing")
		steps := Steps{Canary: rapid.IntRange(1, 3).Draw(t, "canary"), Percent: rapid.IntRange(0, 100).Draw(t, "percent")}
		wasFailing := func(i int) bool { return i >= len(working) }
		_, got := nextByBaseline(slices.Concat(working, failing), wasFailing, steps)
		if _, want := Next(working, steps); !slices.Equal(slices.DeleteFunc(got, wasFailing), want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestTheManagementClusterOnlyWaitsForRunningChangesOfFailingClusters(t *testing.T) {
	for other, want := range map[Outcome][]int{Unproven: {1}, UnderWay: nil, Waiting: {0}} {
		_, got := nextByBaseline([]Outcome{other, Waiting}, func(i int) bool { return i == 0 }, Steps{LastAlone: true})
		if !slices.Equal(got, want) {
			t.Errorf("beside outcome %d: got %v, want %v", other, got, want)
		}
	}
}
