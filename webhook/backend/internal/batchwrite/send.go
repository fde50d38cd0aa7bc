package batchwrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// sendAll sends units (groups of changes that are made together or not at all), with up to Parallel concurrent requests.
func (a *apply[R]) sendAll(ctx context.Context, units []*unit[R]) {
	for _, requests := range a.pack(units) {
		var group errgroup.Group
		group.SetLimit(a.Parallel)
		for _, units := range requests {
			group.Go(func() error {
				if panicked := backend.Caught(func() { a.sendOrSplit(ctx, units) }); panicked != nil {
					_ = a.fail(units, Refusal{Reason: Failed, Err: panicked}) // it is recorded for the result of Apply
				}
				return nil
			})
		}
		_ = group.Wait() // the goroutines return no errors
	}
}

func (a *apply[R]) sendOrSplit(ctx context.Context, units []*unit[R]) {
	if len(units) == 1 {
		if parts := a.splitUnit(units[0]); len(parts) > 1 {
			a.sendParts(ctx, units[0].changes, parts)
			return
		}
	}
	_ = a.send(ctx, units) // errors are already reported for each record
}

// send makes the changes of units in one request. If it fails, the records are read again, or the request is divided, until each unit is
// written or its error is known. It returns the first error, or nil.
func (a *apply[R]) send(ctx context.Context, units []*unit[R]) *backend.Error {
	var failed *backend.Error
	for refreshes := 0; len(units) > 0; refreshes++ {
		if a.skipIfEnded(units) {
			return cmp.Or(failed, a.notTried(units))
		}
		var edits []Edit[R]
		for _, u := range units {
			edits = append(edits, u.edits...)
		}
		err := a.Send(ctx, edits)
		if err == nil {
			a.ZoneState.wrote(edits)
			for _, u := range units {
				a.noteMade(u.changes)
			}
			return failed
		}

		r := a.Refusal(err, edits)
		isUnconfirmed := func(u *unit[R]) bool { return !u.confirmed }
		if r.Reason == Stale && refreshes < maxRefreshes && slices.ContainsFunc(units, isUnconfirmed) {
			next, refused, changed := a.refreshAndPlan(ctx, units, r.Named, refreshes)
			failed = cmp.Or(failed, refused)
			units = next
			if changed {
				continue
			}
		}
		refused := a.handleRefusal(ctx, units, r)
		return cmp.Or(failed, refused)
	}
	return failed
}

// handleRefusal reports the units of a refused request, or divides them to find those that caused the refusal.
func (a *apply[R]) handleRefusal(ctx context.Context, units []*unit[R], r Refusal) *backend.Error {
	isCausedByService := r.Reason == Failed || r.Reason == Late
	switch {
	case len(units) == 1 && isCausedByService: // this error has more details than one about the deadline
		return a.fail(units, r)
	case a.skipIfEnded(units):
		return a.notTried(units)
	case r.Reason == Closed:
		a.stop(&backend.Error{Kind: r.Kind, Err: r.Err}, units)
		return a.notTried(units)
	case len(units) == 1, isCausedByService:
		return a.fail(units, r)
	case r.Reason == Forbidden && a.deniedTooOften():
		return a.fail(units, r)
	}

	some, others := divide(units, r.Named)
	someFailed := a.send(ctx, some)
	othersFailed := a.send(ctx, others)
	return cmp.Or(someFailed, othersFailed)
}

// refreshAndPlan rereads the records that the service has reported as stale, and plans the units again. For several units, it reads the
// whole zone from the second time on, because some services name only one RRset per request. changed is false if the plan is the same as
// before.
func (a *apply[R]) refreshAndPlan(
	ctx context.Context, units []*unit[R], named []backend.Key, refreshes int,
) (next []*unit[R], refused *backend.Error, changed bool) {
	var keys []backend.Key
	if len(units) == 1 {
		for _, c := range units[0].changes {
			keys = append(keys, c.Key())
		}
	} else if refreshes == 0 {
		keys = named
	}
	if err := a.refresh(ctx, keys); err != nil {
		why := backend.Errors(err)[0]
		return nil, a.handleRefusal(ctx, units, Refusal{Reason: Failed, Kind: why.Kind, Err: why.Err}), true
	}

	for _, u := range units {
		before := u.edits
		u.plan(a.ZoneState, a.Service)
		if u.conflict != nil {
			reported := a.refuse(u.changes, backend.Conflict, u.conflict.key, u.conflict.err)
			refused = cmp.Or(refused, reported)
			changed = true
			continue
		}
		if a.Cached {
			a.checkUnchanged(u) // the keys that it returns were read before the first request
		}
		same := slices.EqualFunc(before, u.edits, samePrecondition[R])
		changed = changed || !same
		u.confirmed = same && u.wasRefreshed(keys)
		next = append(next, a.unlessAlreadyMade(u)...)
	}
	return next, refused, changed
}

// samePrecondition reports whether two edits expect the same existing record.
func samePrecondition[R any](a, b Edit[R]) bool {
	return a.Key() == b.Key() && reflect.DeepEqual(a.Before, b.Before)
}

// wasRefreshed reports whether a refresh of these keys has read an RRset of the unit. No keys mean the whole zone.
func (u *unit[R]) wasRefreshed(keys []backend.Key) bool {
	wasRead := func(c backend.Change) bool { return slices.Contains(keys, c.Key()) }
	return len(keys) == 0 || slices.ContainsFunc(u.changes, wasRead)
}

// sendParts sends a unit that needs several requests, one after the other. If a request fails, the remaining requests are not sent, and the
// earlier requests are undone.
func (a *apply[R]) sendParts(ctx context.Context, changes []backend.Change, parts [][]backend.Change) {
	var done [][]Edit[R]
	for i, part := range parts {
		u := &unit[R]{changes: part}
		var failed *backend.Error
		u.plan(a.ZoneState, a.Service)
		if u.conflict != nil {
			failed = a.refuse(part, backend.Conflict, u.conflict.key, u.conflict.err)
		} else {
			failed = a.send(ctx, a.unlessAlreadyMade(u))
		}
		if failed == nil {
			done = append(done, u.edits)
			continue
		}

		notMade := a.undo(ctx, done, failed, part)
		for _, c := range slices.Concat(parts[i+1:]...) {
			notMade = append(notMade, c.Key())
		}
		var unreported []backend.Change
		for _, c := range changes {
			if slices.Contains(notMade, c.Key()) {
				unreported = append(unreported, c)
			}
		}
		switch {
		case len(unreported) == 0: // all are reported already
		case errors.Is(failed, errNotTried):
			a.skipIfEnded([]*unit[R]{{changes: unreported}})
		default:
			_ = a.refuse(unreported, failed.Kind, failed.Key, failed.Err) // it is recorded for the result of Apply
		}
		return
	}
}

const (
	// undoTime is the time for undoing changes, even if the caller's deadline is earlier: a late response is better than a name without
	// records. It is longer than the minute for which services throttle.
	undoTime  = 75 * time.Second
	undoPause = 500 * time.Millisecond
)

// undo reverts the changes of a unit of which a later part has failed. If the failure is temporary, the changes are kept, because the next
// synchronization requests them again. Only records that were deleted to make room for the failed part are restored. Errors of restoring
// are appended to failed.
func (a *apply[R]) undo(ctx context.Context, done [][]Edit[R], failed *backend.Error, part []backend.Change) (undone []backend.Key) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTime)
	defer cancel()
	madeRoom := func(e Edit[R]) bool {
		return e.After == nil && slices.ContainsFunc(part, func(c backend.Change) bool { return c.New != nil && c.New.Name == e.Before.Name })
	}
	isKept := func(e Edit[R]) bool { return failed.Kind == backend.Temporary && !madeRoom(e) }

	for _, edits := range slices.Backward(done) {
		toUndo := slices.DeleteFunc(slices.Clone(edits), isKept)
		undone = append(undone, a.undoRequest(ctx, failed, toUndo)...)
	}
	a.subtractDone(len(undone))
	return undone
}

// undoRequest reverts the changes of one request in one request, or one by one if that fails.
func (a *apply[R]) undoRequest(ctx context.Context, failed *backend.Error, edits []Edit[R]) (undone []backend.Key) {
	if len(edits) == 0 {
		return nil
	}
	err := a.revert(ctx, edits)
	for _, e := range slices.Backward(edits) {
		switch {
		case err == nil:
			undone = append(undone, e.Key())
		case len(edits) > 1:
			undone = append(undone, a.undoRequest(ctx, failed, []Edit[R]{e})...)
		default:
			a.appendCause(failed, fmt.Errorf("%s could not be put back: %w", e.Key(), err))
		}
	}
	return undone
}

// revert makes the opposite of edits in one request. After temporary errors, it tries again as long as there is time.
func (a *apply[R]) revert(ctx context.Context, edits []Edit[R]) error {
	reversal := inverse(edits)
	for {
		err := a.Send(ctx, reversal)
		if err == nil {
			a.ZoneState.wrote(reversal)
			return nil
		}

		r := a.Refusal(err, reversal)
		if r.Reason == Stale && len(edits) == 1 { // an earlier attempt succeeded without a response, or another program has changed the record
			key := edits[0].Key()
			known, _ := a.ZoneState.at(key.Name)
			records, err := a.At(ctx, key.Name, []string{key.Type}, known)
			now := find(records, key)
			switch {
			case err != nil:
				r = Refusal{Reason: Failed, Kind: backend.KindOf(err), Err: err}
			case now.rrset().Same(edits[0].Before.rrset()):
				return nil
			default:
				return mismatch(now, backend.ErrConflict)
			}
		}

		if r.Kind != backend.Temporary || r.Reason == Late || r.Reason == Stale {
			return r.Err
		}
		if sleep.For(ctx, undoPause) != nil {
			return r.Err
		}
	}
}

// inverse returns the edits that undo edits.
func inverse[R any](edits []Edit[R]) []Edit[R] {
	var reversal []Edit[R]
	for _, e := range slices.Backward(edits) {
		opposite := Edit[R]{Before: e.After}
		if e.Before != nil {
			opposite.After = new(*e.Before) // a copy, because Send may change it, and the original belongs to the listing
		}
		reversal = append(reversal, opposite)
	}
	return reversal
}
