package chain

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// delayFactor is the delay after a slow failure as a multiple of its duration, so that other changes get most of the time.
	delayFactor = 3
	// maxDelay limits the delay of a change that is accepted again and again without effect.
	maxDelay = time.Hour
	// unlistedDelay is the delay if the record probably exists, and the provider does not list its type.
	unlistedDelay = 24 * time.Hour
)

// attempts contains what the next Apply must know about failed units (changes that are made together). It is protected by peer.applying.
type attempts struct {
	search   search
	failures map[string]failure // by unit
}

// failure is the last error of a unit. The unit is not retried before until, unless other records are requested for it.
type failure struct {
	missing string // the desired records that did not exist; see unit.missing
	err     error
	times   int // the number of consecutive failures
	until   time.Time
}

// noteFailures postpones the units that are still pending after a request, in two cases: the request was accepted but the listing does not
// show their changes, or only one unit is left and the rejection took more than half of the timeout.
func (a *applyCall) noteFailures(sent []string, err error, took time.Duration) {
	left := a.remaining(sent)
	notListed := errors.Is(err, errNotListed)
	slowlyRejected := concernsRecord(err) && len(left) == 1 && took > a.backend.config.Timeout/2
	for _, name := range sent {
		if a.pending[name] == nil {
			delete(a.attempts.failures, name)
		}
	}
	if !notListed && !slowlyRejected {
		return
	}

	for _, name := range left {
		u := a.pending[name]
		f := a.attempts.failures[name]
		// If many units fail, the cause is probably a rate limit. So a unit's delay then only grows if each attempt deletes records of it.
		failedAgain := f.missing == u.missing() && notListed
		rateLimited := failedAgain && len(left) > minChanges && !u.hasLostRecords(a.existing)
		if !failedAgain || rateLimited {
			f.times = 0
		}
		doublings := min(f.times, maxDoublings)
		delay := min((delayFactor*took)<<doublings, maxDelay)
		hasListedType := func(w write) bool { return a.backend.listsType(w.Key().Type) }
		if notListed && !slices.ContainsFunc(u.writes, hasListedType) {
			delay = unlistedDelay
		}
		if a.attempts.failures == nil {
			a.attempts.failures = map[string]failure{}
		}
		a.attempts.failures[name] = failure{missing: u.missing(), err: err, times: f.times + 1, until: time.Now().Add(delay)}
	}
}

// postpone reports the pending units that must not be sent again yet, and returns their names. They are no longer pending.
func (a *applyCall) postpone(now time.Time) map[string]bool {
	names := map[string]bool{}
	maps.DeleteFunc(a.attempts.failures, func(_ string, f failure) bool { return now.Sub(f.until) > maxDelay })
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		f := a.attempts.failures[name]
		if now.Before(f.until) && f.missing == u.missing() {
			err := fmt.Errorf("%w; the next attempt is at %s", f.err, f.until.UTC().Format(time.DateTime+" MST"))
			a.errs = append(a.errs, a.errorsOf(u.open(), err)...)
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
