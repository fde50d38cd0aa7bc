package chain

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// repairTime is how long a repair is retried. It is longer than the periods of the services' rate limits.
const repairTime = 10 * time.Minute

// repair contains the changes that failed requests have made necessary, and that external-dns would never request.
type repair struct {
	call     *applyCall
	units    []unitRepair
	attempts attempts
	err      error // of the last attempt
	ended    atomic.Bool
}

// unitRepair is the repair of one unit (changes that are made together). It is only correct while the unit's other records are unchanged.
type unitRepair struct {
	name    string
	changes []backend.Change
	others  map[backend.Key]*backend.RRset
}

// repair returns the repair of the pending units.
func (a *applyCall) repair() *repair {
	r := &repair{call: a}
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		changes := u.repairs(a.existing)
		if len(changes) == 0 {
			continue
		}
		others := map[backend.Key]*backend.RRset{}
		for _, c := range u.changes {
			others[c.Key()] = a.existing.find(c.Key())
		}
		for _, c := range changes {
			delete(others, c.Key())
		}
		r.units = append(r.units, unitRepair{name, changes, others})
		a.backend.zoneState(a.zone).repairing[name] = r
	}
	return r
}

// cancelRepairs ends the earlier repairs of names that are now deleted.
func (a *applyCall) cancelRepairs() {
	repairing := a.backend.zoneState(a.zone).repairing
	maps.DeleteFunc(repairing, func(name string, r *repair) bool {
		if r.ended.Load() {
			return true
		}
		u := a.pending[name]
		return u != nil && u.desired() == ""
	})
}

// repairs returns the changes after which the name of a partly applied unit has records again, each with an ownership record.
func (u *unit) repairs(existing existingRecords) (changes []backend.Change) {
	if u.replaced == nil || !slices.ContainsFunc(u.changes, isRecord) {
		return nil
	}
	onlyOwnershipLeft := !slices.ContainsFunc(u.writes, func(w write) bool { return isRecord(w.Change) })
	if onlyOwnershipLeft {
		for _, w := range u.writes {
			changes = append(changes, backend.Change{Old: w.current, New: w.New, Unit: w.Unit})
		}
		return changes
	}
	return u.restorations(existing)
}

// partialResult describes how far the changes of a unit were made.
type partialResult struct {
	wanted    map[string]bool // names for which records are wanted
	hasWanted map[string]bool // names with one of the wanted records
	created   bool            // a new record exists, other than an ownership record
	undeleted bool            // a record to be deleted still exists, other than an ownership record
}

func (u *unit) resultIn(existing existingRecords) partialResult {
	result := partialResult{wanted: map[string]bool{}, hasWanted: map[string]bool{}}
	for _, c := range u.changes {
		exists := existing.find(c.Key()) != nil
		if c.New == nil {
			if exists && isRecord(c) {
				result.undeleted = true
			}
			continue
		}
		result.wanted[c.New.Name] = true
		if !exists {
			continue
		}
		result.hasWanted[c.New.Name] = true
		if isRecord(c) && u.replaced[c.Key()] == nil {
			result.created = true
		}
	}
	return result
}

// restorations returns the changes that restore the lost records of a unit, and add its missing ownership records.
func (u *unit) restorations(existing existingRecords) (changes []backend.Change) {
	result := u.resultIn(existing)
	needsOwners := result.undeleted
	var owners []backend.Change
	for _, c := range u.changes {
		before := u.replaced[c.Key()]
		current := existing.find(c.Key())
		restore := backend.Change{New: before, Unit: c.Unit}
		switch {
		case current != nil:
			if hasLostText(before, current, c.New) {
				changes = append(changes, backend.Change{Old: current, New: before, Unit: c.Unit})
			}
		case before == nil:
			if c.New != nil && isOwnership(c) && result.created {
				changes = append(changes, backend.Change{New: c.New, Unit: c.Unit})
			}
		case c.New != nil:
			changes = append(changes, restore)
		case isOwnership(c):
			owners = append(owners, restore)
		case result.wanted[before.Name] && !result.hasWanted[before.Name]: // it was deleted for a record of another type
			changes = append(changes, restore)
			needsOwners = true
		}
	}
	if needsOwners {
		changes = append(changes, owners...)
	}
	return changes
}

// hasLostText reports whether an update has deleted TXT values without creating any of their replacements. A remaining address can serve in
// place of a deleted address, but the remaining TXT values have other purposes.
func hasLostText(before, now, wanted *backend.RRset) bool {
	if before == nil || now == nil || wanted == nil || now.Type != "TXT" {
		return false
	}
	hasMore := func(x, y *backend.RRset) bool {
		return slices.ContainsFunc(x.Values, func(value string) bool { return !slices.Contains(y.Values, value) })
	}
	lostOld := hasMore(before, now)
	lacksWanted := hasMore(wanted, now)
	gainedNew := hasMore(now, before)
	return lostOld && lacksWanted && !gainedNew
}

// try makes one attempt with a listing that is no older than since. The caller must hold peer.applying.
func (r *repair) try(background context.Context, since time.Time) {
	if len(r.units) == 0 {
		return
	}
	b := r.call.backend
	zone := r.call.zone
	listing, err := b.content(background, since)
	r.err = err
	if err != nil {
		return
	}

	existing := listing.in(zone)
	var changes []backend.Change
	r.units = slices.DeleteFunc(r.units, func(u unitRepair) bool {
		return b.zoneState(zone).repairing[u.name] == nil || u.isOutdated(existing)
	})
	for _, u := range r.units {
		changes = append(changes, u.changes...)
	}

	ctx, stop := context.WithCancelCause(background)
	defer stop(nil)
	a := b.newApplyCall(zone, r.call.filter, changes, &r.attempts, stop)
	a.run(ctx, background, existing)
	r.err = a.result(ctx)
	r.keepRetryable()
}

// keepRetryable removes the units for which the last attempt had no temporary error.
func (r *repair) keepRetryable() {
	again := map[backend.Key]bool{} // the zero key means all changes
	for _, e := range backend.Errors(r.err) {
		for _, key := range append(e.Rest, e.Key) {
			again[key] = e.Kind == backend.Temporary
		}
	}
	if again[backend.Key{}] {
		return
	}
	isRetryable := func(c backend.Change) bool { return again[c.Key()] }
	r.units = slices.DeleteFunc(r.units, func(u unitRepair) bool { return !slices.ContainsFunc(u.changes, isRetryable) })
}

func (u unitRepair) isOutdated(existing existingRecords) bool {
	for key, before := range u.others {
		if !identical(existing.find(key), before) {
			return true
		}
	}
	return false
}

// repeat retries the repair after temporary errors. Other changes can be made between the attempts.
func (r *repair) repeat(ctx context.Context) {
	defer r.ended.Store(true)
	b := r.call.backend
	began := time.Now()
	timeout := r.call.backend.config.Timeout
	pause := timeout / checksPerTimeout
	for len(r.units) > 0 && time.Since(began) < repairTime {
		if sleep.For(ctx, pause) != nil || b.peer.applying.Acquire(ctx, 1) != nil {
			break
		}
		if err := backend.Caught(func() { r.try(ctx, time.Now()) }); err != nil {
			r.units = nil
			r.err = err
		}
		b.peer.applying.Release(1)
		pause = min(2*pause, timeout)
	}
	if r.err != nil {
		b.log.WarnContext(ctx, "a failed change has deleted records or left them without an ownership record, and this could not be repaired",
			"zone", r.call.zone, "error", r.err)
	}
}
