package controller

import (
	"slices"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// Outcome is the progress of the newest rules in a cluster.
type Outcome int

// The outcomes.
const (
	Waiting    Outcome = iota // can be started
	Blocked                   // cannot be changed: unreachable, unsupported, rejected, or not checked yet
	Skipped                   // was started, and nothing was written
	UnderWay                  // was started, and is not finished
	Good                      // resolves the zones
	Unproven                  // was written, and does not resolve them
	RolledBack                // cluster names stopped resolving, and the last good state was restored
)

// Steps configure a rollout.
type Steps struct {
	Canary  int // clusters in the first step, at least 1
	Percent int // share of all clusters in the second step, at least one cluster
	// LastAlone: the last cluster is changed alone, after all others.
	LastAlone bool
}

// Next returns the step of a rollout, and the clusters that are next, as indices into the outcomes. The outcomes must be
// in the order of the rollout. It is pure.
//
// All clusters of a step start at the same time. The next step starts when no cluster is under way, and most of them are
// good. If nothing was written in a cluster, another one takes its place. A rollback in any cluster ends the rollout.
func Next(outcomes []Outcome, s Steps) (v1alpha1.Stage, []int) {
	count := countOutcomes(outcomes)
	if count[RolledBack] > 0 {
		return v1alpha1.StageHalted, nil
	}
	if count[Waiting]+count[UnderWay]+count[Unproven] == 0 {
		return v1alpha1.StageDone, nil
	}

	stages := []v1alpha1.Stage{v1alpha1.StageCanary, v1alpha1.StagePart, v1alpha1.StageRest}
	limits := s.limits(len(outcomes))
	started := count.started()
	mayAdvance := count[UnderWay] == 0 && count.mostAreGood()
	step := currentStep(limits, started, mayAdvance)
	isPastCanaries := step > 0
	if isPastCanaries && !count.mostAreGood() {
		return stages[step], nil
	}

	var next []int
	for i, o := range outcomes {
		if o == Waiting && started+len(next) < limits[step] {
			next = append(next, i)
		}
	}

	if s.LastAlone {
		next = withLastAlone(next, outcomes, count)
	}
	return stages[step], next
}

// withLastAlone reduces next, so that the last cluster is never changed together with others, or after mostly bad results.
func withLastAlone(next []int, outcomes []Outcome, count outcomeCounts) []int {
	last := len(outcomes) - 1
	if outcomes[last] == UnderWay {
		return nil
	}
	othersUnfinished := len(next) > 1 || count[UnderWay] > 0
	othersUnhealthy := count.started() > 0 && !count.mostAreGood()
	if othersUnfinished || othersUnhealthy {
		return slices.DeleteFunc(next, func(i int) bool { return i == last })
	}
	return next
}

// outcomeCounts has the number of clusters with each outcome.
type outcomeCounts map[Outcome]int

func countOutcomes(outcomes []Outcome) outcomeCounts {
	count := outcomeCounts{}
	for _, o := range outcomes {
		count[o]++
	}
	return count
}

// started returns how many clusters take a place in a step.
func (c outcomeCounts) started() int { return c[UnderWay] + c[Good] + c[Unproven] }

func (c outcomeCounts) mostAreGood() bool { return c[Good] > c[Unproven] }

// currentStep returns the first step that has room for another cluster, or the last one. A step that is exactly full remains the
// current one until the rollout may advance.
func currentStep(limits [3]int, started int, mayAdvance bool) int {
	for step, limit := range limits {
		hasRoom := started < limit
		waitsForResults := started == limit && !mayAdvance
		if hasRoom || waitsForResults {
			return step
		}
	}
	return len(limits) - 1
}

// limits returns how many clusters have been started at the end of each step.
func (s Steps) limits(total int) [3]int {
	canaries := max(s.Canary, 1)
	shareRoundedUp := (total*s.Percent + 99) / 100
	secondStep := max(shareRoundedUp, 1)

	afterCanaries := min(canaries, total)
	afterSecondStep := min(afterCanaries+secondStep, total)
	return [3]int{afterCanaries, afterSecondStep, total}
}
