package detect

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	nextCanaryIn = time.Second // delay after an unanswered canary, which is a query of a single source to check the address
	maxMissed    = 5           // consecutive unanswered canaries, after which a round queries all sources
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
	return now.Add(jitter(w.plan.pace(len(providers))))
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
	if verified && w.routerConfirms(now) {
		w.confirm(w.routerAnswer)
		return
	}

	s := w.pick(now)
	if s == nil {
		w.nextCanary = w.nextCanaryTime(now)
		return
	}

	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	a := w.ask(ctx, s)
	switch {
	case a.Err == nil && verified && a.Addr == w.state.Current:
		w.seen = w.seen.add(a.At, []Answer{a})
		if w.seen.settled() {
			w.findings = slices.DeleteFunc(slices.Clone(w.findings), func(f Finding) bool { return f.Trait == SeveralEgresses })
		}
		w.confirm(a)
	case a.Err == nil:
		w.seen = w.seen.add(a.At, []Answer{a})
		w.roundNow(a)
	case !verified && KindOf(a.Err) != NoAnswer:
		w.roundNow() // no address, but the site is online again
	case !verified:
		// The site is still offline. The query has reached no provider, so it does not count against the hourly query budget.
		w.budget.refund(now)
		w.nextCanary = w.nextCanaryTime(a.At)
	default:
		w.missed++
		if w.missed >= min(maxMissed, len(w.sources)) {
			w.missed = 0
			w.roundNow()
			return
		}
		w.nextCanary = a.At.Add(nextCanaryIn)
	}
}

// confirm reports that a single source has confirmed the address.
func (w *watch) confirm(a Answer) {
	now := time.Now()
	w.missed = 0
	w.nextCanary = w.nextCanaryTime(now)
	w.report(Report{
		Decision: w.published, Family: w.plan.Family, At: now, Answers: []Answer{a}, Findings: w.findings,
		Previous: w.state.Current, plan: w.plan,
	})
}

// pick returns the next source that is fit and whose provider has query budget left. If no source is fit, it chooses among all sources that
// are not paused. It returns nil if no source can be queried now.
func (w *watch) pick(now time.Time) *source {
	isFit := func(s *source) bool { return s.fit(now) }
	if s, anyFit := w.nextWithBudget(now, isFit); anyFit {
		return s // waits until a fit source has budget again, instead of using an unfit source
	}
	s, _ := w.nextWithBudget(now, func(s *source) bool { return !s.paused(now) })
	return s
}

// nextWithBudget returns the next eligible source whose provider has query budget left, or nil. It counts the query.
func (w *watch) nextWithBudget(now time.Time, isEligible func(*source) bool) (_ *source, anyEligible bool) {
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

// routerConfirms reports whether the latest answer of the router is recent and has the published address.
func (w *watch) routerConfirms(now time.Time) bool {
	maxAge := 3 * w.plan.RouterEvery
	return w.routerAnswer.Addr == w.state.Current && now.Sub(w.routerAnswer.At) <= maxAge
}

// askRouter queries the router. That needs no external query, so it is done more often than other canaries.
func (w *watch) askRouter(ctx context.Context) { w.noteRouter(w.lookUpRouter(ctx)) }

func (w *watch) lookUpRouter(ctx context.Context) Answer {
	ctx, cancel := context.WithTimeout(ctx, w.plan.RouterEvery)
	defer cancel()
	return w.ask(ctx, w.router)
}

// routerDown reports whether the router supports our queries, but has no address or does not respond now. Both usually end with a new
// address.
func (w *watch) routerDown() bool {
	if w.routerAnswer.Err == nil {
		return false
	}
	return w.routerAddr.IsValid() || errors.Is(w.routerAnswer.Err, errDisconnected)
}

// interruptible returns an action that ends early if a router that is down reports a new address. Without a connection, queries to
// providers last until their timeout, which would delay the round for that address.
func (w *watch) interruptible(action func(context.Context)) func(context.Context) {
	if !w.routerDown() {
		return action
	}
	return func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		before := w.routerAddr
		wait := time.Until(w.nextRouter)
		moved := make(chan Answer, 1)
		go func() {
			defer close(moved)
			for sleep.For(ctx, wait) == nil {
				if a := w.lookUpRouter(ctx); a.Err == nil && a.Addr != before {
					moved <- a
					cancel()
					return
				}
				wait = w.plan.RouterEvery
			}
		}()
		action(ctx)
		cancel()
		if a, ok := <-moved; ok {
			w.noteRouter(a)
		}
	}
}

// noteRouter schedules the next query of the router. If the router reports a new address, a round starts at once, but only once for each
// address.
func (w *watch) noteRouter(a Answer) {
	const maxWait = time.Minute
	w.routerAnswer = a
	if a.Err != nil && !w.routerDown() { // the router may not support our queries, so back off
		doubled := min(2*w.routerWait, maxWait)
		w.routerWait = max(doubled, w.plan.RouterEvery)
		w.nextRouter = a.At.Add(w.routerWait)
		return
	}
	w.routerWait = 0
	w.nextRouter = a.At.Add(w.plan.RouterEvery)
	if a.Err != nil {
		return
	}

	moved := w.routerAddr.IsValid() && a.Addr != w.routerAddr
	w.routerAddr = a.Addr
	// If the router's address is not public, a change only shows that the site's address may have changed, too.
	isUntriedPublic := check(a.Addr, w.plan.Family) == nil && a.Addr != w.triedAddr
	suggestsChange := isUntriedPublic || moved
	if a.Addr != w.state.Current && suggestsChange && !w.state.Waiting() {
		w.triedAddr = a.Addr
		w.roundNow()
	}
}
