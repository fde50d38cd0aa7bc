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

	mu        sync.Mutex
	errs      []error
	done      int              // changes that were made, or were not necessary
	unreached []backend.Change // changes that were not made before the deadline
	stopped   *backend.Error   // why no more requests are sent
	skipped   []backend.Change // changes that were not made because stopped was set
	denials   int              // forbidden units (groups of changes) since the last success
	failures  int              // failed requests since the last success
}

var errNotTried = errors.New("not tried any more")

// outcome returns all errors, joined. An error about the whole zone means that no change was made.
func (r *report) outcome() error {
	if len(r.skipped) > 0 {
		why := fmt.Errorf("%w; %d changes were made before, %d were not tried", r.stopped.Err, r.done, len(r.skipped))
		e := backend.Unreached(r.op, r.zone, r.skipped, why)
		e.Kind = r.stopped.Kind
		if r.done == 0 && len(r.errs) == 0 {
			e.Key, e.Rest = backend.Key{}, nil // makes it an error about the whole zone
		}
		r.errs = append(r.errs, e)
	}
	unfinished := backend.Unfinished(r.startCtx, r.op, r.zone, r.unreached, r.done)
	return errors.Join(append(r.errs, unfinished)...)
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

// refuse reports changes that belong together and are not made because one of them, the culprit, is impossible. Without a culprit, all get
// the same error. It returns the culprit's error, which is reported first.
func (r *report) refuse(changes []backend.Change, kind backend.Kind, culprit backend.Key, why error) *backend.Error {
	r.mu.Lock()
	defer r.mu.Unlock()
	addError := func(key backend.Key, err error) *backend.Error {
		e := &backend.Error{Kind: kind, Op: r.op, Zone: r.zone, Key: key, Err: err}
		r.errs = append(r.errs, e)
		return e
	}

	var first *backend.Error
	if slices.ContainsFunc(changes, func(c backend.Change) bool { return c.Key() == culprit }) {
		first = addError(culprit, why)
	}
	for _, c := range changes {
		var reported *backend.Error
		switch {
		case culprit == (backend.Key{}):
			reported = addError(c.Key(), why)
		case c.Key() != culprit:
			reported = addError(c.Key(), fmt.Errorf("not changed, because %s is not: %w", culprit, why))
		}
		first = cmp.Or(first, reported)
	}
	return first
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

// blame reports changes that the service has refused.
func (r *report) blame(changes []backend.Change, why Refusal) *backend.Error {
	for _, c := range changes {
		if slices.Contains(why.Named, c.Key()) {
			if why.About != nil {
				why.Err = why.About(c.Key())
			}
			return r.refuse(changes, why.Kind, c.Key(), why.Err)
		}
	}
	return r.refuse(changes, why.Kind, backend.Key{}, why.Err)
}

// fail reports units that the service has refused, and stops the Apply if further requests would fail, too.
func (a *apply[R]) fail(units []*unit[R], why Refusal) (failed *backend.Error) {
	for _, u := range units {
		reported := a.blame(u.changes, why)
		failed = cmp.Or(failed, reported)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch why.Reason {
	case Late:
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

// deniedTooOften reports whether so many units in a row are forbidden that the remaining units are not tried one by one.
func (r *report) deniedTooOften() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.denials >= maxDenials
}

// stop ends the Apply for a reason that does not concern these units.
func (a *apply[R]) stop(err error, units []*unit[R]) {
	a.mu.Lock()
	if a.stopped == nil && a.startCtx.Err() == nil {
		a.stopped = backend.Errors(err)[0]
	}
	a.mu.Unlock()
	a.skipIfEnded(units)
}

// skipIfEnded reports whether no more requests are sent. If so, the units are reported later.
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
			a.unreached = append(a.unreached, u.changes...)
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
