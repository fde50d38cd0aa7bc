package chain

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	// delayFactor leaves most of the time to other changes: if a request fails after 10 seconds, its retry waits 30 seconds.
	delayFactor = 3
	// maxDelay limits the delay of a change that is accepted again and again without effect.
	maxDelay = time.Hour
	// unlistedDelay is the delay if the record probably exists, and the provider does not list its type.
	unlistedDelay = 24 * time.Hour
)

// attempts contains what the next Apply must know about failed units (changes that are made together). It is protected by peer.applying.
type attempts struct {
	searches [stages]search
	failures map[string]failure // by unit
	capacity capacity
}

// failure is the last error of a unit. The unit is not retried before until, unless other records are requested for it.
type failure struct {
	missing string // the desired records that did not exist; see unit.describeMissing
	err     error
	times   int // the number of consecutive failures
	until   time.Time
}

// noteFailures updates the failures after a request with the sent units. The units that are still pending are postponed in two cases: the
// request was accepted but the listing does not show their changes, or a single unit was rejected slowly.
func (a *applyCall) noteFailures(sent []string, err error, took time.Duration) {
	for _, name := range sent {
		if isFinished := a.pending[name] == nil; isFinished {
			delete(a.attempts.failures, name)
		}
	}

	failed := a.remaining(sent)
	slowlyRejected := concernsRecord(err) && len(failed) == 1 && took > a.backend.config.Timeout/2
	switch {
	case errors.Is(err, errNotListed):
		for _, name := range failed {
			u := a.pending[name]
			times := a.earlierFailures(u, len(failed)) + 1
			a.attempts.postponeUnit(u, err, times, a.delayOfUnlisted(u, took, times))
		}
	case slowlyRejected:
		const times = 1 // the delay after a rejection does not grow
		a.attempts.postponeUnit(a.pending[failed[0]], err, times, failureBackoff(took, times))
	}
}

// earlierFailures returns how many earlier failures lengthen the delay of u, which is one of the failedUnits of a request.
func (a *applyCall) earlierFailures(u *unit, failedUnits int) int {
	last := a.attempts.failures[u.name]
	if last.missing != u.describeMissing() {
		return 0 // they were about other records
	}
	// If many units fail, the cause is probably a rate limit. The delay then only grows for a unit that loses records in each attempt.
	const fewUnits = minChanges // as many as fit into the first, smallest request
	isRateLimited := failedUnits > fewUnits
	if isRateLimited && !u.hasLostRecords(a.existing) {
		return 0
	}
	return last.times
}

// delayOfUnlisted returns the delay of a unit that was accepted, but is missing in the listing.
func (a *applyCall) delayOfUnlisted(u *unit, took time.Duration, times int) time.Duration {
	if !a.hasListedType(u) {
		return unlistedDelay
	}
	return failureBackoff(took, times)
}

// hasListedType reports whether a listing would show one of the missing writes of a unit, which can be nil.
func (a *applyCall) hasListedType(u *unit) bool {
	return u != nil && slices.ContainsFunc(u.writes, func(w write) bool { return a.backend.listsType(w.Key().Type) })
}

// failureBackoff returns the delay after a number of consecutive failures. It doubles with each failure after the first.
func failureBackoff(took time.Duration, times int) time.Duration {
	return sleep.Doubled(delayFactor*took, maxDelay, min(times-1, maxDoublings))
}

func (a *attempts) postponeUnit(u *unit, err error, times int, delay time.Duration) {
	if a.failures == nil {
		a.failures = map[string]failure{}
	}
	a.failures[u.name] = failure{missing: u.describeMissing(), err: err, times: times, until: time.Now().Add(delay)}
}

// failPostponed adds errors for the pending units that must not be sent again yet, and returns their names. They are no longer pending.
// It also forgets the failures whose delay ended long ago.
func (a *applyCall) failPostponed(now time.Time) map[string]bool {
	maps.DeleteFunc(a.attempts.failures, func(_ string, f failure) bool { return now.Sub(f.until) > maxDelay })

	names := map[string]bool{}
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		f := a.attempts.failures[name]
		if now.Before(f.until) && f.missing == u.describeMissing() {
			err := fmt.Errorf("%w; the next attempt is at %s", f.err, f.until.UTC().Format(time.DateTime+" MST"))
			unmadeChanges := u.unfinishedChanges()
			a.errs = append(a.errs, a.errorsOf(unmadeChanges, err)...)
			names[name] = true
			delete(a.pending, name)
		}
	}
	return names
}

// listsType reports whether the provider is known to list records of a type. Every provider lists A, CNAME and TXT if it stores them.
func (b *Backend) listsType(typ string) bool {
	_, listed := b.listedTypes.Load(typ)
	return listed || typ == "A" || typ == "CNAME" || typ == "TXT"
}
