package batchwrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
)

// report collects the results of one Apply.
type report struct {
	op, zone       string
	startCtx       context.Context         //nolint:containedctx // after it ends, no request is begun; running requests have more time
	cancelStart    context.CancelCauseFunc // ends startCtx
	enoughFailures int                     // failed requests in a row after which no more requests are sent

	mu       sync.Mutex
	errs     []error
	done     int              // changes that were made, or were not necessary
	timedOut []backend.Change // changes that were not made before the deadline
	stopped  *backend.Error   // why no more requests are sent
	skipped  []backend.Change // changes that were not made because stopped was set
	denials  int              // forbidden units (groups of changes) since the last success
	failures int              // failed requests since the last success
}

var errNotTried = errors.New("not tried any more")

// outcome returns all errors, joined. An error about the whole zone means that no change was made.
func (r *report) outcome() error {
	if len(r.skipped) > 0 {
		r.errs = append(r.errs, r.skippedError())
	}
	unfinished := backend.Unfinished(r.startCtx, r.op, r.zone, r.timedOut, r.done) // nil if no change has timed out
	return errors.Join(append(r.errs, unfinished)...)
}

// skippedError returns one error for all changes that were not tried after the Apply was stopped.
func (r *report) skippedError() *backend.Error {
	why := fmt.Errorf("%w; %d changes were made before, %d were not tried", r.stopped.Err, r.done, len(r.skipped))
	e := backend.Unreached(r.op, r.zone, r.skipped, why)
	e.Kind = r.stopped.Kind
	isOnlyResult := r.done == 0 && len(r.errs) == 0
	if isOnlyResult {
		e.Key, e.Rest = backend.Key{}, nil // an error without keys is about the whole zone
	}
	return e
}

func (r *report) noteMade(changes []backend.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done += len(changes)
	r.denials, r.failures = 0, 0
}

func (r *report) subtractDone(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done -= n
}

// refuse records an error for each change of a unit, and returns the first of them. The culprit is the change that is impossible: its
// error is first, and the other errors refer to it. If the culprit is the zero key, all changes get the same error.
func (r *report) refuse(changes []backend.Change, kind backend.Kind, culprit backend.Key, why error) *backend.Error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var first *backend.Error
	addError := func(key backend.Key, err error) {
		e := &backend.Error{Kind: kind, Op: r.op, Zone: r.zone, Key: key, Err: err}
		r.errs = append(r.errs, e)
		first = cmp.Or(first, e)
	}

	// If the unit was sent in parts, the culprit can be in another part, which has reported it.
	if slices.ContainsFunc(changes, func(c backend.Change) bool { return c.Key() == culprit }) {
		addError(culprit, why)
	}
	isCulpritUnknown := culprit == backend.Key{}
	for _, c := range changes {
		if isCulpritUnknown {
			addError(c.Key(), why)
		} else if c.Key() != culprit {
			addError(c.Key(), fmt.Errorf("not changed, because %s is not: %w", culprit, why))
		}
	}
	return first
}

// reportConflict refuses a unit because of the conflict that was found when it was planned.
func (a *apply[R]) reportConflict(u *unit[R]) *backend.Error {
	return a.refuse(u.changes, backend.Conflict, u.conflict.key, u.conflict.err)
}

// appendCause appends more to the error e, and reports e if that has not happened yet.
func (r *report) appendCause(e *backend.Error, more error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.Err = fmt.Errorf("%w; %w", e.Err, more)
	if !slices.Contains(r.errs, error(e)) {
		r.errs = append(r.errs, e)
	}
}

// findCulprit returns the first of the changes that the service names in its refusal, with the error about it. If the service names none
// of them, the result is the zero key with the error of the whole request.
func findCulprit(changes []backend.Change, refusal Refusal) (backend.Key, error) {
	i := slices.IndexFunc(changes, func(c backend.Change) bool { return slices.Contains(refusal.Named, c.Key()) })
	if i < 0 {
		return backend.Key{}, refusal.Err
	}
	culprit := changes[i].Key()
	if errorAbout := refusal.About; errorAbout != nil {
		return culprit, errorAbout(culprit)
	}
	return culprit, refusal.Err
}

// fail reports units that the service has refused, and stops the Apply if further requests would fail, too.
func (a *apply[R]) fail(units []*unit[R], why Refusal) (failed *backend.Error) {
	for _, u := range units {
		culprit, cause := findCulprit(u.changes, why)
		reported := a.refuse(u.changes, why.Kind, culprit, cause)
		failed = cmp.Or(failed, reported)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch why.Reason {
	case Late: // the service allows the next request only after the deadline
		a.cancelStart(why.Err)
	case Forbidden:
		a.denials++
	case Failed:
		a.failures++
		if a.failures == a.enoughFailures && a.stopped == nil {
			a.stopped = &backend.Error{Kind: why.Kind, Err: why.Err}
		}
	}
	return failed
}

// deniedTooOften reports whether so many units in a row are forbidden that a forbidden request is no longer divided. That takes longer
// if some of its units may well be permitted: because other changes were, or because its names are in several subdomains.
func (r *report) deniedTooOften(isOneSubdomain bool) bool {
	const few, many = 8, 64
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.denials >= many || r.denials >= few && isOneSubdomain && r.done == 0
}

// stop ends the Apply for a reason that does not concern these units, and skips them. Only the first reason is kept.
func (a *apply[R]) stop(err error, units []*unit[R]) {
	a.mu.Lock()
	if a.stopped == nil && a.startCtx.Err() == nil {
		a.stopped = backend.Errors(err)[0]
	}
	a.mu.Unlock()
	a.skipIfEnded(units)
}

// skipIfEnded reports whether no more requests are sent. If so, it records the units as not tried, and outcome reports them.
func (a *apply[R]) skipIfEnded(units []*unit[R]) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.stopped != nil:
		for _, u := range units {
			a.skipped = append(a.skipped, u.changes...)
		}
	case a.startCtx.Err() != nil:
		for _, u := range units {
			a.timedOut = append(a.timedOut, u.changes...)
		}
	default:
		return false
	}
	return true
}

// notTried returns an error for units that were not sent. It does not report them, because the method skipIfEnded has recorded them.
func (a *apply[R]) notTried(units []*unit[R]) *backend.Error {
	return &backend.Error{Kind: backend.Temporary, Op: a.op, Zone: a.zone, Key: units[0].changes[0].Key(), Err: errNotTried}
}
