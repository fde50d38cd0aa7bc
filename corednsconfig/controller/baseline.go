package controller

import (
	"slices"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// nextByBaseline is Next for clusters of which some failed before the change. Their failures say nothing about the change, so the others
// have a rollout without them. They can still have something to lose, so they have steps of their own, and wait while a working cluster
// shows that the change is bad. A success or a rollback in any cluster counts for both.
func nextByBaseline(outcomes []Outcome, wasFailing func(i int) bool, s Steps) (v1alpha1.Stage, []int) {
	var working, failing []int
	evidence := outcomeCounts{}
	for i, o := range outcomes {
		countsForBoth := o == Good || o == RolledBack
		if wasFailing(i) || countsForBoth {
			failing = append(failing, i)
		}
		if !wasFailing(i) || countsForBoth {
			working = append(working, i)
			evidence[o]++
		}
	}
	outcomes = slices.Clone(outcomes)
	for _, i := range failing {
		if outcomes[i] == Unproven && evidence.mostAreGood() { // it is no worse than before, so it keeps nobody waiting
			outcomes[i] = Good
		}
	}

	stage, next := nextAmong(working, outcomes, s)
	if isBad := evidence[Unproven] > 0 && !evidence.mostAreGood(); !isBad {
		laterStage, more := nextAmong(failing, outcomes, s)
		if next = append(next, more...); stage == v1alpha1.StageDone {
			stage = laterStage
		}
	}
	if s.LastAlone {
		evidence[UnderWay] = countOutcomes(outcomes)[UnderWay]
		next = withLastAlone(next, outcomes, evidence)
	}
	return stage, next
}

// nextAmong is Next for the outcomes with these indexes, without Steps.LastAlone.
func nextAmong(indexes []int, all []Outcome, s Steps) (v1alpha1.Stage, []int) {
	outcomes := make([]Outcome, len(indexes))
	for k, i := range indexes {
		outcomes[k] = all[i]
	}
	stage, next := Next(outcomes, Steps{Canary: s.Canary, Percent: s.Percent})
	for k := range next {
		next[k] = indexes[next[k]]
	}
	return stage, next
}
