package simulation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/view"
)

// convergenceTime is longer than the delays that can follow each other: of a new zone, a deletion, and missing heartbeats.
const convergenceTime = 5 * time.Minute

// checkConvergence ends all outages and blocks, and waits until each name has its final records and keeps them. Stopped clusters stay
// stopped. Caches expire early, so that a history need not wait for them.
func (f *fleet) checkConvergence(ctx context.Context) {
	for _, s := range f.spokes {
		f.deleteHeartbeats(s.formerHeartbeats)
		if f.hasNameOfUnseenObject(s) { // it may be a copy's (docs/design/clusters.md). All other names must go despite these heartbeats
			f.deleteHeartbeats(s.heartbeatsOfCopies)
		}
		if state := s.state(); !state.works() || state.loadBalancer == loadBalancerLost || f.Settings.LowLimit {
			state.unlimited = f.Settings.LowLimit
			s.enter(ctx, state.after(fleetStep{Reconnect: true, LoadBalancer: loadBalancerBack}))
		}
	}
	start := time.Now()
	for {
		f.wait(fleetInterval)
		if time.Since(start) > spokeReactionTime {
			f.expireCaches()
		}
		if done := f.checkProgress(start); done {
			return
		}
	}
}

func (f *fleet) expireCaches() {
	for _, s := range f.spokes {
		for _, cache := range s.caches {
			if cache != nil {
				cache.expire()
			}
		}
	}
}

// checkProgress records violations if the clusters have not converged within convergenceTime after start. done is true once they have
// converged, that time has passed, or a name is lost or leaked.
func (f *fleet) checkProgress(start time.Time) (done bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	limit := convergenceTime
	if slices.ContainsFunc(f.Spokes, func(s spokeSettings) bool { return !s.StateLease && !s.Elected }) { // each start is one without state
		limit += view.RestoreTime
	}
	isLate := time.Since(start) > limit
	allFinal := true
	for server := range fleetServers {
		for _, host := range f.hosts {
			at := name{server, host}
			why, isHarmful := f.whyNotFinal(at)
			if why == "" {
				continue
			}
			allFinal = false
			if isLate {
				f.violated(converges, at, "%s: it has %v", why, f.stored[at])
			}
			if isLate && isHarmful {
				f.violated(noHarm, at, "%s: it still has %v", why, f.stored[at])
			}
		}
	}

	isQuiet := time.Since(f.changedAt) > fleetInterval
	if isLate && !isQuiet {
		f.failures = append(f.failures, violation{converges, "the names still change"})
	}
	hasConverged := allFinal && isQuiet
	return hasConverged || isLate || slices.ContainsFunc(f.failures, violation.isLossOrLeak)
}

// whyNotFinal returns what a running cluster still has to change at a name, or "". isHarmful is true if the name is lost or leaked.
func (f *fleet) whyNotFinal(at name) (why string, isHarmful bool) {
	stored := f.stored[at]
	involved := f.involvedIn(at)
	var sharers []request
	for _, s := range involved {
		requested := s.requestIn(s.state(), at)
		if got := stored.parts[s.Name].Values; !slices.Equal(got, requested.values) {
			why = cmp.Or(why, fmt.Sprintf("should have %v for %s", requested.values, s.Name))
			isHarmful = isHarmful || losesOrLeaks(got, requested.values)
		}
		if requested.shares() {
			sharers = append(sharers, requested)
		}
	}

	if len(sharers) == 0 {
		if len(involved) > 0 && stored.shared {
			why = cmp.Or(why, "should not be shared")
		}
		return why, isHarmful
	}
	if want := sharedAnswer(sharers); !stored.shared || !slices.Equal(stored.answer, want) {
		why = cmp.Or(why, fmt.Sprintf("should be shared with the answer %v", want))
		isHarmful = isHarmful || losesOrLeaks(stored.answer, want)
	}
	return why, isHarmful
}

// involvedIn returns the running clusters that have records at a name, or should get some, in the order of their owner IDs.
func (f *fleet) involvedIn(at name) (involved []*spoke) {
	for _, s := range f.spokes {
		if s.state().stopped {
			continue
		}
		requested := s.requestIn(s.state(), at)
		shouldPublish := requested.exists() && !f.isTaken(at, s, requested.shares())
		if f.stored[at].has(s.Name) || shouldPublish {
			involved = append(involved, s)
		}
	}
	slices.SortFunc(involved, func(a, b *spoke) int { return cmp.Compare(a.Name, b.Name) })
	return involved
}

// sharedAnswer returns the answer that docs/shared-names.md promises for these requests: all addresses with the lowest priority
// number, or only the first of those requests if it is a CNAME.
func sharedAnswer(sharers []request) (answer []string) {
	first := slices.MinFunc(sharers, func(a, b request) int { return cmp.Compare(a.share.Priority, b.share.Priority) })
	if recordType(first.values[0]) == "CNAME" {
		return first.values
	}
	for _, r := range sharers {
		if r.share.Priority == first.share.Priority && recordType(r.values[0]) != "CNAME" {
			answer = append(answer, r.values...)
		}
	}
	slices.Sort(answer)
	return slices.Compact(answer)
}
