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

// repair contains the changes that failed requests have made necessary, and that external-dns would never request. For example,
// a provider deletes the old record of an update, and then fails to create the new one. The repair restores the old record.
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
	others  map[backend.Key]*backend.RRset // the other records when the repair was determined; nil for one that did not exist
	// withdrawal deletes the new records of the unit. It is made if the other webhook rejects the changes.
	withdrawal []backend.Change
}

// registerRepair determines the repair of the pending units, and notes it in the state of the zone, where later calls can cancel it.
func (a *applyCall) registerRepair() *repair {
	r := &repair{call: a}
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		changes := u.repairs(a.existing)
		if len(changes) == 0 && u.wasRefused && a.hasListedType(u) {
			changes = u.unusedOwnership(a.existing)
		}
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
		r.units = append(r.units, unitRepair{name, changes, others, u.withdrawal(a.existing, changes)})
		a.backend.zoneState(a.zone).repairing[name] = r
	}
	return r
}

// cancelRepairs ends the earlier repairs of names that this call deletes, and forgets the repairs that have ended.
func (a *applyCall) cancelRepairs() {
	repairing := a.backend.zoneState(a.zone).repairing
	maps.DeleteFunc(repairing, func(name string, r *repair) bool {
		if r.ended.Load() {
			return true
		}
		u := a.pending[name]
		onlyDeletes := u != nil && u.describeDesired() == ""
		return onlyDeletes
	})
}

// repairs returns the changes after which the name of a partly applied unit has records again, each with an ownership record.
func (u *unit) repairs(existing existingRecords) (changes []backend.Change) {
	wasSent := u.replaced != nil                               // replaced has the RRsets from before the first request
	if !wasSent || !slices.ContainsFunc(u.changes, isRecord) { // isRecord is false for ownership records
		return nil
	}
	// u.writes are those of u.changes that have not been made yet.
	onlyOwnershipLeft := !slices.ContainsFunc(u.writes, func(w write) bool { return isRecord(w.Change) })
	if onlyOwnershipLeft { // the records themselves are as desired, so the unit is completed instead of undone
		for _, w := range u.writes {
			changes = append(changes, backend.Change{Old: w.current, New: w.New, Unit: w.Unit})
		}
		return changes
	}
	return u.restorations(existing)
}

// deletionsOfCreated returns the deletion of each selected RRset that the unit has created, and that exists.
func (u *unit) deletionsOfCreated(existing existingRecords, selected func(backend.Change) bool) (deletions []backend.Change) {
	for _, c := range u.changes {
		before, wasSent := u.replaced[c.Key()]
		if current := existing.find(c.Key()); wasSent && before == nil && current != nil && selected(c) {
			deletions = append(deletions, backend.Change{Old: current, Unit: c.Unit})
		}
	}
	return deletions
}

// withdrawal returns the deletions that undo a unit which only creates RRsets, if its repairs would add an ownership record.
func (u *unit) withdrawal(existing existingRecords, repairs []backend.Change) []backend.Change {
	addsOwnership := func(c backend.Change) bool { return c.Old == nil && isOwnership(c) }
	if !slices.ContainsFunc(repairs, addsOwnership) || slices.ContainsFunc(u.changes, func(c backend.Change) bool { return c.New == nil }) {
		return nil
	}
	return u.deletionsOfCreated(existing, func(backend.Change) bool { return true })
}

// unusedOwnership returns the deletions of the unit's new ownership records, if it has created none of their records.
func (u *unit) unusedOwnership(existing existingRecords) []backend.Change {
	if u.resultIn(existing).created {
		return nil
	}
	return u.deletionsOfCreated(existing, isOwnership)
}

// partialResult describes how far the changes of a unit were made.
type partialResult struct {
	wanted    map[string]bool // names for which records are wanted
	hasWanted map[string]bool // names with one of the wanted records
	created   bool            // a new record exists, other than an ownership record
	undeleted bool            // a record to be deleted still exists, other than an ownership record
}

// lacksReplacement reports whether records are wanted for a name, and none of them exists.
func (r partialResult) lacksReplacement(name string) bool {
	return r.wanted[name] && !r.hasWanted[name]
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
	hasOldRecords := result.undeleted
	var ownershipRestorations []backend.Change
	for _, c := range u.changes {
		before := u.replaced[c.Key()]
		current := existing.find(c.Key())
		restore := backend.Change{Old: current, New: before, Unit: c.Unit}
		switch {
		case current != nil: // the RRset exists, but may have lost values
			if hasLostText(before, current, c.New) {
				changes = append(changes, restore)
			}
		case before == nil: // nothing was lost, but a new record may lack its ownership record
			if c.New != nil && isOwnership(c) && result.created {
				changes = append(changes, backend.Change{New: c.New, Unit: c.Unit})
			}
		case c.New != nil: // an update has deleted the old RRset, and has not created the new one
			changes = append(changes, restore)
		case isOwnership(c): // deleted as requested, but still needed if an old record remains or is restored
			ownershipRestorations = append(ownershipRestorations, restore)
		case result.lacksReplacement(before.Name): // deleted as requested, for example an address for a CNAME that was then rejected
			changes = append(changes, restore)
			hasOldRecords = true
		}
	}
	if hasOldRecords {
		changes = append(changes, ownershipRestorations...)
	}
	return changes
}

// hasLostText reports whether an update has deleted TXT values without creating any of their replacements. A remaining address can serve in
// place of a deleted address, but the remaining TXT values have other purposes.
func hasLostText(before, now, wanted *backend.RRset) bool {
	if before == nil || now == nil || wanted == nil || now.Type != "TXT" {
		return false
	}
	hasValueNotIn := func(x, y *backend.RRset) bool {
		return slices.ContainsFunc(x.Values, func(value string) bool { return !slices.Contains(y.Values, value) })
	}
	lostOld := hasValueNotIn(before, now)
	lacksWanted := hasValueNotIn(wanted, now)
	gainedNew := hasValueNotIn(now, before)
	return lostOld && lacksWanted && !gainedNew
}

// try makes one attempt with a listing that is no older than since. The caller must hold peer.applying.
func (r *repair) try(background context.Context, since time.Time) {
	if len(r.units) == 0 {
		return
	}
	b := r.call.backend
	zone := r.call.zone
	listing, err := b.recentListing(background, since)
	r.err = err
	if err != nil {
		return
	}

	existing := listing.in(zone)
	r.units = slices.DeleteFunc(r.units, func(u unitRepair) bool {
		isCanceled := b.zoneState(zone).repairing[u.name] == nil
		return isCanceled || u.isOutdated(existing)
	})
	var changes []backend.Change
	for _, u := range r.units {
		changes = append(changes, u.changes...)
	}

	a := r.send(background, changes, existing, &r.attempts)
	r.keepRetryable()

	// A record without an ownership record would never follow its address. If there is no room for both, the name must wait.
	var withdrawals []backend.Change
	for _, u := range r.units {
		withdrawals = append(withdrawals, u.withdrawal...)
	}
	if len(withdrawals) > 0 && a.delivery.hasAnswer() {
		r.call.attempts.capacity.fullAt = a.existing.size()
		left := r.send(background, withdrawals, a.existing, &attempts{}).pending
		r.units = slices.DeleteFunc(r.units, func(u unitRepair) bool { return len(u.withdrawal) > 0 && left[u.name] == nil })
	}
}

// send makes changes, and stores their result in r.err.
func (r *repair) send(background context.Context, changes []backend.Change, existing existingRecords, earlier *attempts) *applyCall {
	a := r.call.backend.newApplyCall(r.call.zone, r.call.filter, changes, earlier)
	ctx, stop := context.WithCancelCause(background)
	defer stop(nil)
	a.stop = stop
	a.run(ctx, background, existing)
	r.err = a.result(ctx)
	return a
}

// restoresRecords reports whether a record that existed before the call is still missing.
func (r *repair) restoresRecords() bool {
	return slices.ContainsFunc(r.units, func(u unitRepair) bool { return r.call.pending[u.name].hasLostRecords(r.call.existing) })
}

// keepRetryable keeps only the units whose last attempt had a temporary error. The others are repaired, or cannot be.
func (r *repair) keepRetryable() {
	isTemporary := map[backend.Key]bool{}
	for _, e := range backend.Errors(r.err) {
		for _, key := range append(e.Rest, e.Key) { // Rest are the changes that were not reached
			isTemporary[key] = e.Kind == backend.Temporary
		}
	}
	wholeZone := backend.Key{}
	if isTemporary[wholeZone] {
		return
	}
	isRetryable := func(c backend.Change) bool { return isTemporary[c.Key()] }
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
	pauses := sleep.Doubling(timeout/checksPerTimeout, timeout)
	for len(r.units) > 0 && time.Since(began) < repairTime {
		if sleep.For(ctx, pauses.Step()) != nil || b.peer.applying.Acquire(ctx, 1) != nil {
			break
		}
		if err := backend.Caught(func() { r.try(ctx, time.Now()) }); err != nil {
			r.units = nil
			r.err = err
		}
		b.peer.applying.Release(1)
	}
	if r.err != nil {
		b.log.WarnContext(ctx, "a failed change has deleted records or left them without an ownership record, and this could not be repaired",
			"zone", r.call.zone, "error", r.err)
	}
}
