package detect

import (
	"context"
	"slices"
	"time"
)

const (
	nextCanaryIn = time.Second // delay after an unanswered canary, which is a query of a single source to check the address
	maxMissed    = 5           // consecutive unanswered canaries, after which a round queries all sources
	maxSilent    = 2           // the same if the last one got no response at all, because the line may be down
	maxFailures  = 3           // consecutive failed lookups, after which a source is not used as a canary until it answers in a round
)

// nextCanaryTime returns when the next canary is due, or zero if the address is configured.
func (w *watch) nextCanaryTime(now time.Time) time.Time {
	if w.plan.Static {
		return time.Time{}
	}
	providers := map[string]bool{}
	for _, s := range w.sources {
		if s.fit(now) {
			providers[s.Identity().Operator] = true
		}
	}
	return now.Add(w.jitter(w.plan.pace(len(providers))))
}

// fit reports whether a source can be used as a canary: it responds, and agreed with the last verified round.
func (s *source) fit(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.breaker.remainingPause(now) == 0 && !s.differs && s.failed < maxFailures
}

// paused reports whether a source must not be queried now.
func (s *source) paused(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.breaker.remainingPause(now) > 0
}

// sendCanary queries a single source, to check whether the address is still the same. If it differs, a round starts at once. A canary alone
// never changes the address.
func (w *watch) sendCanary(ctx context.Context) {
	now := time.Now()
	verified := w.published.Status == Verified
	if verified && !w.plan.Probe && w.routerConfirms(now) {
		w.confirm(w.routerAnswer)
		return
	}

	s := w.reserveCanary(now)
	if s == nil {
		w.nextCanary = w.nextCanaryTime(now)
		return
	}

	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	a := w.ask(ctx, s)
	switch {
	case a.Err == nil:
		w.handleCanaryAddress(a)
	case verified:
		w.handleMissedCanary(a)
	case KindOf(a.Err) == NoAnswer:
		// Without a verified address, canaries only probe whether the site is online. This one has reached no provider, so it does not
		// count against the hourly query budget.
		w.budget.refund(now)
		w.nextCanary = w.nextCanaryTime(a.At)
	default:
		w.roundNow() // an error response has no address, but shows that the site is online again
	}
}

// handleCanaryAddress confirms the verified address if a canary has reported it. Otherwise it starts a round.
func (w *watch) handleCanaryAddress(a Answer) {
	w.seen = w.seen.add(a.At, []Answer{a})
	if w.published.Status != Verified || a.Addr != w.state.Current {
		w.roundNow(a)
		return
	}
	if w.seen.endsWithOneAddress() { // the site does not alternate between several Internet connections any more
		findings := slices.Clone(w.findings) // earlier reports share the slice
		w.findings = slices.DeleteFunc(findings, func(f Finding) bool { return f.Trait == SeveralEgresses })
	}
	w.confirm(a)
}

// handleMissedCanary schedules another canary soon after one has failed. After too many failures, it starts a round instead.
func (w *watch) handleMissedCanary(a Answer) {
	w.missed++
	limit := maxMissed
	if KindOf(a.Err) == NoAnswer {
		limit = maxSilent
	}
	if w.missed >= min(limit, len(w.sources)) {
		w.missed = 0
		w.roundNow()
		return
	}
	w.nextCanary = a.At.Add(nextCanaryIn)
}

// confirm reports that a single source has confirmed the address.
func (w *watch) confirm(a Answer) {
	now := time.Now()
	w.missed = 0
	w.nextCanary = w.nextCanaryTime(now)
	w.report(Report{
		Decision: w.published, Family: w.plan.Family, At: now, Answers: []Answer{a}, Findings: w.findings,
		Previous: w.state.Current, Down: w.outage.Reason, plan: w.plan,
	})
}

// reserveCanary returns the source for the next canary, and counts the query against its provider's budget. It prefers fit sources. If none
// is fit, it chooses among all sources that are not paused. It returns nil if no source can be queried now.
func (w *watch) reserveCanary(now time.Time) *source {
	isFit := func(s *source) bool { return s.fit(now) }
	if s, anyFit := w.reserveNext(now, isFit); anyFit {
		return s // nil if no fit source has budget left: then the canary waits, instead of using an unfit source
	}
	s, _ := w.reserveNext(now, func(s *source) bool { return !s.paused(now) })
	return s
}

// reserveNext advances round-robin to the next eligible source whose provider has query budget left, and counts the query. It returns nil
// if there is no such source.
func (w *watch) reserveNext(now time.Time, isEligible func(*source) bool) (_ *source, anyEligible bool) {
	for range w.sources {
		s := w.sources[w.canaryIndex%len(w.sources)]
		w.canaryIndex++
		if !isEligible(s) {
			continue
		}
		if w.budget.spend(now, s.Identity()) {
			return s, true
		}
		anyEligible = true
	}
	return nil, anyEligible
}
