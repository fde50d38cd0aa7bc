package simulation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// convergenceTime is longer than the delays that can follow each other: of a new zone, a deletion, and missing heartbeats.
const convergenceTime = 5 * time.Minute

// checkConvergence ends all outages, and waits until each name has its final records and keeps them. Stopped clusters stay
// stopped. Caches expire early, so that a history need not wait for them.
func (f *fleet) checkConvergence(ctx context.Context) {
	for _, s := range f.spokes {
		f.deleteFormerHeartbeats(s)
		if !s.state().works() {
			s.enter(ctx, s.state().after(fleetStep{Reconnect: true}))
		}
	}
	start := time.Now()
	for {
		f.wait(fleetInterval)
		for _, s := range f.spokes {
			for _, cache := range s.caches {
				if cache != nil && time.Since(start) > spokeReactionTime {
					cache.expire()
				}
			}
		}
		if f.isDone(start) {
			return
		}
	}
}

// isDone reports whether the clusters have converged, or a property is violated.
func (f *fleet) isDone(start time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	isLate := time.Since(start) > convergenceTime
	isFinal := true
	for server := range fleetServers {
		for _, host := range f.hosts {
			at := name{server, host}
			why := f.whyNotFinal(at)
			if why != "" && isLate {
				f.violated(converges, at, "%s: it has %v", why, f.stored[at])
			}
			isFinal = isFinal && why == ""
		}
	}

	isQuiet := time.Since(f.changedAt) > fleetInterval
	if isLate && !isQuiet {
		f.failures = append(f.failures, violation{converges, "the names still change"})
	}
	hasConverged := isFinal && isQuiet
	return hasConverged || len(f.failures) > 0
}

// whyNotFinal returns what a running cluster still has to change at a name, or "".
func (f *fleet) whyNotFinal(at name) string {
	n := f.stored[at]
	var sharers []request // in the order of their owner IDs
	wantedAlone := false
	byOwnerID := slices.SortedFunc(slices.Values(f.spokes), func(a, b *spoke) int { return cmp.Compare(a.Name, b.Name) })
	for _, s := range byOwnerID {
		r := s.requestIn(s.state(), at)
		if s.state().stopped {
			continue
		}
		isRightlyAbsent := !n.has(s.Name) && (!r.exists() || f.isTaken(at, s, r.shares()))
		if isRightlyAbsent {
			continue
		}
		switch {
		case !slices.Equal(n.parts[s.Name].Values, r.values):
			return fmt.Sprintf("should have %v for %s", r.values, s.Name)
		case r.shares():
			sharers = append(sharers, r)
		default:
			wantedAlone = true
		}
	}

	switch {
	case sharers != nil && (!n.shared || !slices.Equal(n.answer, sharedAnswer(sharers))):
		return fmt.Sprintf("should be shared with the answer %v", sharedAnswer(sharers))
	case sharers == nil && wantedAlone && n.shared:
		return "should not be shared"
	}
	return ""
}

// sharedAnswer returns the answer that docs/shared-names.md promises for these requests.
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
