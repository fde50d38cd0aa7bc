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
	for _, round := range a.pack(units) {
		var group errgroup.Group
		group.SetLimit(a.Parallel)
		for _, request := range round {
			group.Go(func() error {
				if panicked := backend.Caught(func() { a.sendOrSplit(ctx, request) }); panicked != nil {
					_ = a.fail(request, Refusal{Reason: Failed, Err: panicked}) // it is recorded for the result of Apply
				}
				return nil
			})
		}
		_ = group.Wait() // the goroutines return no errors
	}
}

// sendOrSplit sends units in one request, or a single unit in several requests if it does not fit into one.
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
	var firstErr *backend.Error
	for refreshes := 0; len(units) > 0; refreshes++ {
		if a.skipIfEnded(units) {
			return cmp.Or(firstErr, a.notTried(units))
		}
		refusal, ok := a.sendOnce(ctx, units)
		if ok {
			return firstErr
		}

		// Stale means that the existing records are not those that the request expects. A confirmed unit has been read again already.
		mayBeOutdated := func(u *unit[R]) bool { return !u.confirmed }
		canRefreshHelp := refusal.Reason == Stale && refreshes < maxRefreshes && slices.ContainsFunc(units, mayBeOutdated)
		if !canRefreshHelp {
			return cmp.Or(firstErr, a.handleRefusal(ctx, units, refusal))
		}

		keys := keysToRefresh(units, refusal.Named, refreshes)
		if err := a.refresh(ctx, keys); err != nil {
			why := backend.Errors(err)[0]
			return cmp.Or(firstErr, a.handleRefusal(ctx, units, Refusal{Reason: Failed, Kind: why.Kind, Err: why.Err}))
		}
		remaining, planChanged, conflictErr := a.replan(units, keys)
		firstErr = cmp.Or(firstErr, conflictErr)
		if !planChanged { // the same request would be refused again
			return cmp.Or(firstErr, a.handleRefusal(ctx, remaining, refusal))
		}
		units = remaining
	}
	return firstErr
}

// sendOnce sends the edits of units in one request. It records a success, or returns why the request failed.
func (a *apply[R]) sendOnce(ctx context.Context, units []*unit[R]) (_ Refusal, ok bool) {
	var edits []Edit[R]
	for _, u := range units {
		edits = append(edits, u.edits...)
	}
	added := growth(edits)
	if known := a.space.refuses(added); known != nil {
		return *known, false
	}
	if err := a.Send(ctx, edits); err != nil {
		refusal := a.Refusal(err, edits)
		if refusal.Reason == Full {
			refusal = a.space.noteFull(added, refusal)
		}
		return refusal, false
	}
	a.space.noteMade(added)
	a.ZoneState.wrote(edits)
	for _, u := range units {
		a.noteMade(u.changes)
	}
	return Refusal{}, true
}

// handleRefusal reports the units of a refused request, or divides them to find those that caused the refusal.
func (a *apply[R]) handleRefusal(ctx context.Context, units []*unit[R], r Refusal) *backend.Error {
	isCausedByService := r.Reason == Failed || r.Reason == Late // it has an error of its own, or throttles beyond the deadline
	if len(units) == 1 && isCausedByService {
		return a.fail(units, r) // even if the Apply has ended, because r has more details than an error about the deadline
	}
	if a.skipIfEnded(units) {
		return a.notTried(units)
	}
	if r.Reason == Closed { // every request to the zone would fail now
		a.stop(&backend.Error{Kind: r.Kind, Err: r.Err}, units)
		return a.notTried(units)
	}

	// Dividing only helps if some of the units can succeed without the others.
	if len(units) == 1 || isCausedByService {
		return a.fail(units, r)
	}
	if r.Reason == Forbidden && a.deniedTooOften(len(parentsOf(units)) == 1) {
		return a.fail(units, r)
	}
	some, others := divide(units, r)
	someFailed := a.send(ctx, some)
	othersFailed := a.send(ctx, others)
	return cmp.Or(someFailed, othersFailed)
}

// keysToRefresh returns what to read after the service has refused units as stale. No keys mean the whole zone.
func keysToRefresh[R any](units []*unit[R], blamed []backend.Key, earlierRefreshes int) []backend.Key {
	if len(units) == 1 {
		return keysOf(units[0].changes)
	}
	if earlierRefreshes == 0 {
		return blamed
	}
	return nil // some services blame only one RRset per request, so each further stale RRset would cost another request
}

func keysOf(changes []backend.Change) (keys []backend.Key) {
	for _, c := range changes {
		keys = append(keys, c.Key())
	}
	return keys
}

// replan plans units again after a refresh. It reports those that now have a conflict, and returns those that must still be sent.
func (a *apply[R]) replan(units []*unit[R], refreshed []backend.Key) (remaining []*unit[R], planChanged bool, firstErr *backend.Error) {
	for _, u := range units {
		refusedEdits := u.edits
		u.plan(a.ZoneState, a.Service)
		if u.conflict != nil {
			reported := a.reportConflict(u)
			firstErr = cmp.Or(firstErr, reported)
			planChanged = true
			continue
		}
		if a.Cached {
			// Let the service verify the cached records that the unit leaves unchanged. The result lists those that must be read instead,
			// which was done before the first request.
			a.addNoOpEdits(u)
		}

		if slices.EqualFunc(refusedEdits, u.edits, samePrecondition[R]) {
			u.confirmed = u.wasRefreshed(refreshed) // its records are as expected, so another read would not help
		} else {
			planChanged = true
		}
		if u.isAlreadyMade() {
			a.noteMade(u.changes)
		} else {
			remaining = append(remaining, u)
		}
	}
	return remaining, planChanged, firstErr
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
		if failed := a.planAndSend(ctx, u); failed != nil {
			undone := a.undo(ctx, done, failed, part)
			unsent := keysOf(slices.Concat(parts[i+1:]...))
			a.reportOtherParts(changesWithKeys(changes, append(undone, unsent...)), failed)
			return
		}
		done = append(done, u.edits)
	}
}

// planAndSend makes the changes of one unit. If that fails, it returns the first error.
func (a *apply[R]) planAndSend(ctx context.Context, u *unit[R]) *backend.Error {
	u.plan(a.ZoneState, a.Service)
	if u.conflict != nil {
		return a.reportConflict(u)
	}
	if u.isAlreadyMade() {
		a.noteMade(u.changes)
		return nil
	}
	return a.send(ctx, []*unit[R]{u})
}

func changesWithKeys(changes []backend.Change, keys []backend.Key) (found []backend.Change) {
	for _, c := range changes {
		if slices.Contains(keys, c.Key()) {
			found = append(found, c)
		}
	}
	return found
}

// reportOtherParts reports changes that were undone or never sent, in the same way as the part of their unit that has failed.
func (a *apply[R]) reportOtherParts(changes []backend.Change, failed *backend.Error) {
	if len(changes) == 0 {
		return
	}
	if errors.Is(failed, errNotTried) { // the Apply has ended, so these changes are skipped, too
		a.skipIfEnded([]*unit[R]{{changes: changes}})
		return
	}
	_ = a.refuse(changes, failed.Kind, failed.Key, failed.Err) // it is recorded for the result of Apply
}

const (
	// undoTime is the time for undoing changes, even if the caller's deadline is earlier: a late response is better than a name without
	// records. It is longer than the minute for which services throttle.
	undoTime  = 75 * time.Second
	undoPause = 500 * time.Millisecond
)

// undo reverts the earlier requests of a unit after part has failed. Errors of reverting are appended to failed.
//
// After a temporary failure, most changes are kept, because the next synchronization requests them again. It then only restores records
// that were deleted to make room for part, such as the address of a name that should have become a CNAME.
func (a *apply[R]) undo(ctx context.Context, done [][]Edit[R], failed *backend.Error, part []backend.Change) (undone []backend.Key) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTime)
	defer cancel()
	madeRoom := func(e Edit[R]) bool {
		isDeletion := e.After == nil
		return isDeletion && slices.ContainsFunc(part, func(c backend.Change) bool { return c.New != nil && c.New.Name == e.Before.Name })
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
	switch {
	case err == nil:
		for _, e := range slices.Backward(edits) {
			undone = append(undone, e.Key())
		}
	case len(edits) == 1:
		a.appendCause(failed, fmt.Errorf("%s could not be put back: %w", edits[0].Key(), err))
	default:
		for _, e := range slices.Backward(edits) {
			undone = append(undone, a.undoRequest(ctx, failed, []Edit[R]{e})...)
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
		if r.Reason == Stale && len(edits) == 1 {
			// Either an earlier attempt succeeded without a response, or another program has changed the record. Reading it shows which.
			existing, readErr := a.readRecord(ctx, edits[0].Key())
			if readErr == nil {
				return checkRestored(existing, edits[0].Before)
			}
			r = Refusal{Reason: Failed, Kind: backend.KindOf(readErr), Err: readErr}
		}

		canRetry := r.Kind == backend.Temporary && r.Reason != Late && r.Reason != Stale
		if !canRetry {
			return r.Err
		}
		if sleep.For(ctx, undoPause) != nil {
			return r.Err
		}
	}
}

// readRecord reads one record set from the service. It returns nil if there is none.
func (a *apply[R]) readRecord(ctx context.Context, key backend.Key) (*Record[R], error) {
	known, _ := a.ZoneState.at(key.Name)
	records, err := a.At(ctx, key.Name, []string{key.Type}, known)
	return find(records, key), err
}

// checkRestored returns a conflict unless the existing record equals the original. Both can be nil.
func checkRestored[R any](existing, original *Record[R]) error {
	if existing.rrset().Same(original.rrset()) {
		return nil
	}
	return mismatch(existing, backend.ErrConflict)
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
