package hosted

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// The longest delays before a failed unit is sent again. maxTemporaryDelay is short, because an outage can end at any time.
const (
	maxUnitDelay      = 5 * time.Minute
	maxTemporaryDelay = 15 * time.Second
)

// failedUnits contains the units (changes that are made together) whose last attempt has failed, by their names.
type failedUnits[R any] map[string]*failedUnit[R]

type failedUnit[R any] struct {
	retry    // when the next attempt is due
	changes  []backend.Change
	existing map[string][]batchwrite.Record[R] // the records at its names after the attempt
	err      error
	failedAt time.Time
}

// Postponed implements backend.Postponer. It returns the last error of a change whose next attempt is not due yet, otherwise nil.
func (b *Backend[Z, R]) Postponed(zone string, c backend.Change) *backend.Error {
	z := b.cached(zone)
	if z == nil {
		return nil
	}
	z.mu.Lock()
	defer z.mu.Unlock()
	f := z.failed[c.Group()]
	isDelayed := f != nil && !f.isDue() && f.has(c)
	if !isDelayed || !f.areRecordsUnchanged(z.journal.current()) {
		return nil
	}
	for _, e := range backend.Errors(f.err) {
		if e.Key == c.Key() {
			return e
		}
	}
	return nil
}

// due returns the changes that are attempted now, and the last errors of the others.
func (z *cachedZone[Z, R]) due(changes []backend.Change) (due []backend.Change, _ error) {
	z.mu.Lock()
	defer z.mu.Unlock()
	var errs []error
	for _, unit := range backend.Units(changes) {
		if f := z.failed.find(unit, z.journal.current()); f != nil && !f.isDue() {
			errs = append(errs, f.err)
		} else {
			due = append(due, unit...)
		}
	}
	return due, errors.Join(errs...)
}

// find returns the last failure of a unit, or nil if its changes or the records at its names differ from that attempt.
func (u failedUnits[R]) find(unit []backend.Change, zone *batchwrite.Content[R]) *failedUnit[R] {
	f := u[unit[0].Group()]
	if f == nil {
		return nil
	}
	isNew := func(c backend.Change) bool { return !f.has(c) }
	hasSameChanges := len(f.changes) == len(unit) && !slices.ContainsFunc(unit, isNew)
	if !hasSameChanges || !f.areRecordsUnchanged(zone) {
		return nil
	}
	return f
}

func (f *failedUnit[R]) has(c backend.Change) bool {
	return slices.ContainsFunc(f.changes, func(earlier backend.Change) bool { return sameChange(earlier, c) })
}

// areRecordsUnchanged reports whether the names of the unit have the same records as after its last attempt.
func (f *failedUnit[R]) areRecordsUnchanged(zone *batchwrite.Content[R]) bool {
	for name, records := range f.existing {
		if !batchwrite.SameRecords(records, zone.Names[name]) {
			return false
		}
	}
	return true
}

// sameChange compares two changes. It ignores the text of a new ownership record, which differs each time if it is encrypted.
func sameChange(a, b backend.Change) bool {
	if a.Key() != b.Key() || !a.Old.Same(b.Old) {
		return false
	}
	// A unit is named after its host name (Group). A TXT record at another name in the unit is the ownership record.
	createsOwnership := a.Old == nil && a.New.Type == "TXT" && a.New.Name != a.Group()
	if createsOwnership {
		return true
	}
	if !a.New.Same(b.New) {
		return false
	}
	isDeletion := a.New == nil
	return isDeletion || a.New.TTL == b.New.TTL
}

// noteResult stores which units of an Apply have failed.
func (z *cachedZone[Z, R]) noteResult(ctx context.Context, changes []backend.Change, result error) {
	z.mu.Lock()
	defer z.mu.Unlock()
	zone := z.journal.current()
	wasNeverListed := zone == nil // then there are no records with which a later attempt could be compared
	now := time.Now()
	byKey := errorsByKey(result)
	// A unit is forgotten if it was not attempted again long after its delay.
	maps.DeleteFunc(z.failed, func(_ string, f *failedUnit[R]) bool { return now.Sub(f.failedAt) > 2*maxUnitDelay })

	for _, unit := range backend.Units(changes) {
		unitName := unit[0].Group()
		err := errorOf(unit, byKey)
		if !shouldDelay(err) || wasNeverListed {
			delete(z.failed, unitName)
			continue
		}

		f := z.failed.find(unit, zone) // if the same unit has failed before, its delay keeps growing
		if f == nil {
			f = &failedUnit[R]{changes: unit, existing: map[string][]batchwrite.Record[R]{}}
		}
		for _, c := range unit {
			f.existing[c.Key().Name] = zone.Names[c.Key().Name]
		}
		f.err = err
		f.failedAt = now
		f.noteFailure(ctx, min(longestDelayAfter(err), z.backend.lifetime))
		z.failed[unitName] = f
	}
}

// shouldDelay reports whether the result of a unit delays its next attempt. A unit that only ran out of time continues at once.
func shouldDelay(result error) bool { return result != nil && !apicall.Ended(result) }

func longestDelayAfter(err error) time.Duration {
	if backend.KindOf(err) == backend.Temporary {
		return maxTemporaryDelay
	}
	return maxUnitDelay
}

// rankedError is an error with its position in the result of Apply. The order matters: a unit's first error is the cause of the others.
type rankedError struct {
	err  backend.Error
	rank int
}

// errorsByKey returns the errors of an Apply. One about the whole zone has the zero key.
func errorsByKey(result error) map[backend.Key]*rankedError {
	byKey := map[backend.Key]*rankedError{}
	for i, e := range backend.Errors(result) {
		ranked := &rankedError{*e, i}
		byKey[e.Key] = ranked
		for _, key := range e.Rest { // further RRsets with the same error
			byKey[key] = ranked
		}
	}
	return byKey
}

// errorOf returns an error for each failed RRset of a unit, joined.
func errorOf(unit []backend.Change, byKey map[backend.Key]*rankedError) error {
	zoneErr := byKey[backend.Key{}]
	var found []rankedError
	for _, c := range unit {
		if e := cmp.Or(byKey[c.Key()], zoneErr); e != nil {
			narrowed := *e // a copy that is only about this RRset
			narrowed.err.Key = c.Key()
			narrowed.err.Rest = nil
			found = append(found, narrowed)
		}
	}
	slices.SortStableFunc(found, func(a, b rankedError) int { return a.rank - b.rank })
	errs := make([]error, len(found))
	for i := range found {
		errs[i] = &found[i].err
	}
	return errors.Join(errs...)
}
