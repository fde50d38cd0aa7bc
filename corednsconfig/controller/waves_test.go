package controller_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/controller"
)

// outcomes reads one letter for each cluster.
func outcomes(t *testing.T, text string) []controller.Outcome {
	t.Helper()
	byLetter := map[rune]controller.Outcome{
		'w': controller.Waiting,
		'b': controller.Blocked,
		's': controller.Skipped,
		'u': controller.UnderWay,
		'g': controller.Good,
		'n': controller.Unproven,
		'r': controller.RolledBack,
	}
	var out []controller.Outcome
	for _, letter := range text {
		outcome, known := byLetter[letter]
		if !known {
			t.Fatalf("%c", letter)
		}
		out = append(out, outcome)
	}
	return out
}

// A rollout has three stages: the canaries, a percentage of all clusters, and the rest. The next stage starts when no cluster is under way,
// and most of the started ones are good. A good cluster resolves the zones; an unproven one was changed, but does not resolve them.
func TestNext(t *testing.T) {
	const (
		canary = v1alpha1.StageCanary
		part   = v1alpha1.StagePart
		rest   = v1alpha1.StageRest
		done   = v1alpha1.StageDone
		halted = v1alpha1.StageHalted
	)
	defaults := controller.Steps{Canary: 1, Percent: 10}

	for name, c := range map[string]struct {
		steps    controller.Steps
		clusters string // w waiting, b blocked, s skipped, u under way, g good, n unproven, r rolled back
		stage    v1alpha1.Stage
		next     []int // indexes of the clusters that start now
	}{
		"none":                           {defaults, "", done, nil},
		"one":                            {defaults, "w", canary, []int{0}},
		"the first is the canary":        {defaults, "wwww", canary, []int{0}},
		"a blocked cluster is skipped":   {defaults, "bwww", canary, []int{1}},
		"while it is under way":          {defaults, "uwww", canary, nil},
		"a refused canary is replaced":   {defaults, "swww", canary, []int{1}},
		"an unresolved canary blocks":    {defaults, "nwww", canary, nil},
		"good: a tenth, at least one":    {defaults, "gwww", part, []int{1}},
		"a tenth of 20":                  {defaults, "gwwwwwwwwwwwwwwwwwww", part, []int{1, 2}},
		"a tenth of 21, rounded up":      {defaults, "gwwwwwwwwwwwwwwwwwwww", part, []int{1, 2, 3}},
		"the tenth under way":            {defaults, "gugwwwwwwwwwwwwwwwww", part, nil},
		"the rest":                       {defaults, "ggwww", rest, []int{2, 3, 4}},
		"one of three does not resolve":  {controller.Steps{Canary: 1, Percent: 40}, "ggnww", rest, []int{3, 4}},
		"half do not resolve":            {controller.Steps{Canary: 1, Percent: 20}, "gnwww", part, nil},
		"most of the rest do not":        {controller.Steps{Canary: 1, Percent: 20}, "ggnnnw", rest, nil},
		"the rest, with a newcomer":      {defaults, "gggggw", rest, []int{5}},
		"done":                           {defaults, "ggggsbg", done, nil},
		"rolled back":                    {defaults, "gggrwww", halted, nil},
		"rolled back at the canary":      {defaults, "rwww", halted, nil},
		"several canaries":               {controller.Steps{Canary: 3, Percent: 10}, "wwwww", canary, []int{0, 1, 2}},
		"more canaries than clusters":    {controller.Steps{Canary: 9, Percent: 10}, "wwb", canary, []int{0, 1}},
		"several canaries, one refused":  {controller.Steps{Canary: 3, Percent: 10}, "gswuww", canary, []int{2}},
		"all at once after the canary":   {controller.Steps{Canary: 1, Percent: 100}, "gwww", part, []int{1, 2, 3}},
		"everything blocked":             {defaults, "bbss", done, nil},
		"two of three canaries are good": {controller.Steps{Canary: 3, Percent: 34}, "ggnwww", part, []int{3, 4, 5}},
	} {
		t.Run(name, func(t *testing.T) {
			stage, next := controller.Next(outcomes(t, c.clusters), c.steps)
			if stage != c.stage || !slices.Equal(next, c.next) {
				t.Errorf("%s %v, want %s %v", stage, next, c.stage, c.next)
			}
		})
	}
}

// With LastAlone, the last cluster starts only after all others. There are three canaries.
func TestNextWithTheLastAlone(t *testing.T) {
	for clusters, want := range map[string][]int{ // the letters of TestNext
		"w":       {0},    // the only cluster
		"bsw":     {2},    // no other cluster can be changed
		"www":     {0, 1}, // the last one is no canary
		"guw":     nil,    // a canary is under way
		"ggw":     {2},    // all others are good
		"nnw":     nil,    // no other is good
		"gnw":     nil,    // only half are good
		"ggnw":    {3},    // most are good
		"ggggwww": {4, 5}, // the last step starts without the last cluster
		"gggggww": {5},    // one other is left
		"ggggguw": nil,    // one other is under way
		"ggggggw": {6},    // all others have finished
		"gggggwu": nil,    // the last one is under way
		"gggggwg": {5},    // the last one has finished
		"gggggwb": {5},    // the last one is blocked
	} {
		_, next := controller.Next(outcomes(t, clusters), controller.Steps{Canary: 3, Percent: 10, LastAlone: true})
		if !slices.Equal(next, want) {
			t.Errorf("%s: %v, want %v", clusters, next, want)
		}
	}
}

func TestNextKeepsItsInvariantsInRandomRollouts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 60).Draw(t, "clusters")
		s := controller.Steps{Canary: rapid.IntRange(1, 5).Draw(t, "canary"), Percent: rapid.IntRange(1, 100).Draw(t, "percent")}
		clusters := make([]controller.Outcome, n) // all are Waiting
		for range 20 * n {
			stage, next := controller.Next(clusters, s)
			checkInvariants(t, clusters, s, stage, next)
			for _, i := range next {
				clusters[i] = controller.UnderWay
			}
			// A random cluster gets its next outcome.
			i := rapid.IntRange(0, n-1).Draw(t, "cluster")
			switch clusters[i] {
			case controller.UnderWay:
				clusters[i] = rapid.SampledFrom([]controller.Outcome{
					controller.Good, controller.Good, controller.Good, controller.Skipped, controller.Unproven, controller.RolledBack,
				}).Draw(t, "becomes")
			case controller.Waiting, controller.Blocked:
				clusters[i] = rapid.SampledFrom([]controller.Outcome{controller.Waiting, controller.Blocked}).Draw(t, "is")
			case controller.Unproven:
				clusters[i] = rapid.SampledFrom([]controller.Outcome{controller.Good, controller.Unproven}).Draw(t, "later")
			}
		}
	})
}

func checkInvariants(t *rapid.T, clusters []controller.Outcome, s controller.Steps, stage v1alpha1.Stage, next []int) {
	count := map[controller.Outcome]int{}
	for _, o := range clusters {
		count[o]++
	}
	stageAgain, nextAgain := controller.Next(clusters, s)
	if diff := cmp.Diff(next, nextAgain); diff != "" || stageAgain != stage {
		t.Fatalf("two calls returned %s %v and %s %v", stage, next, stageAgain, nextAgain)
	}
	if !slices.IsSorted(next) || len(slices.Compact(slices.Clone(next))) != len(next) {
		t.Fatalf("not each once and in order: %v", next)
	}
	for _, i := range next {
		if clusters[i] != controller.Waiting {
			t.Fatalf("%d is selected and is %v", i, clusters[i])
		}
	}
	if count[controller.RolledBack] > 0 && (len(next) > 0 || stage != v1alpha1.StageHalted) {
		t.Fatalf("after a rollback %v are selected, at %s", next, stage)
	}

	if len(next) == 0 {
		return
	}
	started := count[controller.Good] + count[controller.UnderWay] + count[controller.Unproven]
	if total := started + len(next); total > s.Canary && count[controller.Good] <= count[controller.Unproven] {
		t.Fatalf("%d are selected beside %v, without a majority of good clusters", len(next), clusters)
	}
	if started < s.Canary && started+len(next) > s.Canary {
		t.Fatalf("%d started and %d selected with %d canaries", started, len(next), s.Canary)
	}
}

func TestSuccessfulRolloutEndsWithinThreeSteps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		clusters := make([]controller.Outcome, rapid.IntRange(1, 300).Draw(t, "clusters"))
		s := controller.Steps{Canary: rapid.IntRange(1, 5).Draw(t, "canary"), Percent: rapid.IntRange(1, 100).Draw(t, "percent")}
		rounds := 0
		for ; slices.Contains(clusters, controller.Waiting); rounds++ {
			stage, next := controller.Next(clusters, s)
			if len(next) == 0 {
				t.Fatalf("no cluster is next at %s", stage)
			}
			for _, i := range next {
				clusters[i] = controller.Good
			}
		}
		if rounds > 3 {
			t.Fatalf("it took %d steps", rounds)
		}
		if stage, next := controller.Next(clusters, s); stage != v1alpha1.StageDone || next != nil {
			t.Fatalf("in the end %s %v", stage, next)
		}
	})
}
