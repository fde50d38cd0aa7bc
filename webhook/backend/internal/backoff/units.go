package backoff

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

const (
	// MaxDelay is the longest delay before a failed unit is sent again.
	MaxDelay = 5 * time.Minute
	// outageDelay is the longest delay after a temporary error that is known to be independent of the unit.
	outageDelay = 15 * time.Second
)

// LongestDelayAfter returns the limit of a delay. It is short if the cause can end without a change of the unit or of its records.
// It is 0 for a unit that has only run out of time, which continues at once.
func LongestDelayAfter(err error) time.Duration {
	if apicall.Ended(err) || errors.Is(err, apicall.ErrNoTime) {
		return 0
	}
	switch backend.KindOf(err) {
	case backend.Temporary:
		return outageDelay
	case backend.Conflict, backend.Denied: // the backend may not list the other record, and does not learn of a new permission
		return time.Minute
	}
	return MaxDelay
}

// Existing returns a text that changes with the records that a zone has at a name.
type Existing func(name string) string

// Units delays the units (changes that are made together) of one zone that keep failing. The delay of a unit ends as soon as its changes
// or the records at its names are different. The zero value is ready to use. It is safe for concurrent use.
type Units struct {
	// LongestDelayAfter replaces the function of that name, for a service whose kinds of errors say too little.
	LongestDelayAfter func(error) time.Duration
	// Recoveries must be set if LongestDelayAfter gives a temporary error a long delay, because the unit may be invalid. Such a delay ends
	// when the service recovers.
	Recoveries *Recoveries

	mu             sync.Mutex
	failed         map[string]*failedUnit // by the name of the unit
	queues         queues
	seenRecoveries uint64
}

type failedUnit struct {
	// retries has a Retry for each cause. The failures of an outage must not lengthen the delay after a rejection.
	retries  map[cause]Retry
	cause    cause // of the last failure
	changes  []backend.Change
	existing map[string]string // the result of Existing for its names, after the attempt
	err      error

	failedAt, requestedAt time.Time
}

// lengthenDelay counts a failure with the current cause.
func (f *failedUnit) lengthenDelay(ctx context.Context) {
	retry := f.retries[f.cause]
	retry.NoteFailure(ctx, f.cause.limit)
	if f.cause.kind == backend.Rejected { // a retry rarely helps, so the delay grows twice as fast
		retry.failures++
	}
	f.retries[f.cause] = retry
}

func (f *failedUnit) isDue() bool {
	retry := f.retries[f.cause]
	return retry.IsDue()
}

// Apply calls send with the changes that are due, and returns its result together with the last errors of the others.
func (u *Units) Apply(ctx context.Context, changes []backend.Change, existing Existing, send func([]backend.Change) error) error {
	due, postponedErr := u.due(changes, existing)
	err := send(due)
	u.noteResult(ctx, due, existing, err)
	if postponedErr == nil || isAboutWholeZone(err) {
		return err
	}
	return errors.Join(err, postponedErr)
}

// isAboutWholeZone reports whether the result of an Apply names no RRset, which means that no change at all was made.
func isAboutWholeZone(err error) bool {
	return err != nil && backend.Errors(err)[0].Key == backend.Key{}
}

// Postponed returns the last error of a change whose next attempt is not due yet, otherwise nil.
func (u *Units) Postponed(c backend.Change, existing Existing) *backend.Error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.forgetOutage()
	f := u.failed[c.Group()]
	isDelayed := f != nil && (!f.isDue() || u.queues.isWaiting(f.cause)) && f.has(c)
	if !isDelayed || !f.areRecordsUnchanged(existing) {
		return nil
	}
	f.requestedAt = time.Now()
	for _, e := range backend.Errors(f.err) {
		if e.Key == c.Key() {
			return e
		}
	}
	return nil
}

// due returns the changes that are attempted now, and the last errors of the others.
func (u *Units) due(changes []backend.Change, existing Existing) (due []backend.Change, _ error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.failed) == 0 {
		return changes, nil
	}
	u.forgetOutage()
	units := backend.Units(changes)
	failures := make([]*failedUnit, len(units))
	for i, unit := range units {
		failures[i] = u.find(unit, existing)
	}
	isAdmitted := u.queues.admit(failures)
	var errs []error
	for i, unit := range units {
		if f := failures[i]; f != nil && !isAdmitted[f] {
			errs, f.requestedAt = append(errs, f.err), time.Now()
		} else {
			due = append(due, unit...)
		}
	}
	return due, errors.Join(errs...)
}

// forgetOutage ends the ambiguous delays if the service has recovered since the last call. Otherwise, a valid unit that was attempted often
// during an outage would wait for minutes after it. The delay of an invalid unit grows again.
func (u *Units) forgetOutage() {
	recoveries := u.Recoveries.load()
	if recoveries == u.seenRecoveries {
		return
	}
	u.seenRecoveries = recoveries
	maps.DeleteFunc(u.queues, func(c cause, _ *Retry) bool { return c.isAmbiguous() })
	for _, f := range u.failed {
		maps.DeleteFunc(f.retries, func(c cause, _ Retry) bool { return c.isAmbiguous() })
	}
}

// find returns the last failure of a unit, or nil if its changes or the records at its names differ from that attempt.
func (u *Units) find(unit []backend.Change, existing Existing) *failedUnit {
	f := u.failed[unit[0].Group()]
	if f == nil || !f.hasSameChanges(unit) || !f.areRecordsUnchanged(existing) {
		return nil
	}
	return f
}

func (f *failedUnit) hasSameChanges(unit []backend.Change) bool {
	isNew := func(c backend.Change) bool { return !f.has(c) }
	return len(f.changes) == len(unit) && !slices.ContainsFunc(unit, isNew)
}

func (f *failedUnit) has(c backend.Change) bool {
	return slices.ContainsFunc(f.changes, func(earlier backend.Change) bool { return sameChange(earlier, c) })
}

// areRecordsUnchanged reports whether the names of the unit have the same records as after its last attempt.
func (f *failedUnit) areRecordsUnchanged(existing Existing) bool {
	for name, records := range f.existing {
		if records != existing(name) {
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
func (u *Units) noteResult(ctx context.Context, changes []backend.Change, existing Existing, result error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if result == nil && len(u.failed) == 0 && len(u.queues) == 0 {
		return // there is nothing to note or to forget, so the changes need not be grouped
	}
	if u.failed == nil {
		u.failed, u.queues = map[string]*failedUnit{}, queues{}
	}
	longestDelayAfter := u.LongestDelayAfter
	if longestDelayAfter == nil {
		longestDelayAfter = LongestDelayAfter
	}
	now := time.Now()
	byKey := errorsByKey(result)
	// A unit is forgotten if it was not requested again long after its delay.
	maps.DeleteFunc(u.failed, func(_ string, f *failedUnit) bool { return now.Sub(f.requestedAt) > 2*MaxDelay })

	ended := map[cause]bool{} // the causes that may no longer apply to other units
	hasRoom := false
	for _, unit := range backend.Units(changes) {
		unitName := unit[0].Group()
		err := errorOf(unit, byKey)
		if err == nil {
			u.noteSuccess(unit, ended)
			hasRoom = hasRoom || backend.Growth(unit...) < 0 || unit[0].Old == nil && backend.Growth(unit...) > 0
			continue
		}
		limit := longestDelayAfter(err)
		if limit == 0 {
			continue
		}

		f := u.find(unit, existing) // if the same unit has failed before, its delay keeps growing
		if f == nil {
			f = &failedUnit{changes: copyOf(unit), existing: map[string]string{}, retries: map[cause]Retry{}}
		}
		for _, c := range unit {
			f.existing[c.Key().Name] = existing(c.Key().Name)
		}
		f.err, f.failedAt, f.requestedAt = err, now, now
		f.cause = causeOf(err, limit)
		f.lengthenDelay(ctx)
		u.failed[unitName] = f
	}
	if hasRoom {
		u.forgetFullZone(ended, now)
	}
	if len(changes) > 0 {
		u.queues.update(ctx, u.failed, ended, now)
	}
}

// forgetFullZone ends the delays of the units that lacked room before a deletion or creation was made at the time now.
func (u *Units) forgetFullZone(ended map[cause]bool, now time.Time) {
	for _, f := range u.failed {
		if f.cause.isFull {
			ended[f.cause] = true
			if f.failedAt.Before(now) {
				delete(f.retries, f.cause)
			}
		}
	}
}

// noteSuccess forgets the failure of a unit, and adds the causes to ended that its success may have ended for other units.
func (u *Units) noteSuccess(unit []backend.Change, ended map[cause]bool) {
	if f := u.failed[unit[0].Group()]; f != nil && f.hasSameChanges(unit) {
		ended[f.cause] = true
		if f.cause.kind == backend.Temporary {
			u.Recoveries.note()
		}
	}
	delete(u.failed, unit[0].Group())
}

// copyOf returns changes that stay as they are if the caller reuses the requested records.
func copyOf(unit []backend.Change) []backend.Change {
	unit = slices.Clone(unit)
	for i, c := range unit {
		if c.New != nil {
			requested := *c.New
			requested.Values, requested.Attrs = slices.Clone(requested.Values), maps.Clone(requested.Attrs)
			unit[i].New = &requested
		}
	}
	return unit
}
