package write

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// An entry is the change of one RRset, and a job has the entries of one zone. A unit is the entries of one host name in a view, including
// its ownership records; they must succeed or fail together.

// runInOrder makes the changes of jobs. The ownership record of a zone's apex can be in the parent zone, so that no backend can change it
// together with the owned record. Like a backend, runInOrder then creates the ownership record first and deletes it last, and undoes that
// creation if the record is rejected.
func (w *Writer) runInOrder(ctx context.Context, jobs []*Job, snapshot *zones.Snapshot, out *Outcome) {
	first, last := takeSeparateOwnership(jobs, snapshot.Zoning)
	if len(first)+len(last) == 0 {
		w.runWithCopies(ctx, jobs, snapshot, out)
		return
	}

	// Step 1: write the ownership records.
	w.run(ctx, w.Jobs(first, out), snapshot, out)
	failed := failedUnits(first, out)

	// Step 2: change the owned records, unless their ownership record has failed.
	var records []*Entry
	for _, j := range jobs {
		j.Entries = failAndRemoveUnits(j.Entries, failed, out)
		records = append(records, j.Entries...)
	}
	w.runWithCopies(ctx, jobs, snapshot, out)
	maps.Copy(failed, failedUnits(records, out))

	// Step 3: delete the ownership records of deleted records, and undo step 1 where step 2 has failed.
	last = failAndRemoveUnits(last, failed, out)
	last = append(last, revokeOwnershipChanges(first, records, failed, out)...)
	w.run(ctx, w.Jobs(last, out), snapshot, out)
}

// revokeOwnershipChanges finds the ownership records that were created or deleted in vain, because all changes of the owned records have
// failed. It marks their changes as failed, too, and returns the changes that undo them.
func revokeOwnershipChanges(ownershipChanges, records []*Entry, failed map[UnitKey]error, out *Outcome) (undo []*Entry) {
	for _, x := range ownershipChanges {
		unitErr := failed[x.UnitKey()]
		wasCreatedOrDeleted := x.Op() != "update" && !out.Failed(x)
		if unitErr == nil || !wasCreatedOrDeleted {
			continue
		}
		mayBeNeeded := slices.ContainsFunc(records, func(record *Entry) bool {
			return record.UnitKey() == x.UnitKey() && out.MayBeMade(record)
		})
		if mayBeNeeded {
			continue
		}
		out.fail(x, backend.Conflict, unitErr)
		undo = append(undo, &Entry{View: x.View, Zone: x.Zone, Key: x.Key, Old: x.New, New: x.Old, Unit: x.Unit, IsOwnership: true})
	}
	return undo
}

// takeSeparateOwnership removes the changes of ownership records that are in another zone than the owned record from jobs. last are the
// deletions, unless they make room for an ownership record with another set identifier. first are all other changes.
func takeSeparateOwnership(jobs []*Job, zoning *zones.Zoning) (first, last []*Entry) {
	if len(jobs) == 1 {
		return nil, nil // all changes are in one zone
	}
	isSeparate := func(x *Entry) bool {
		if !x.IsOwnership {
			return false
		}
		zoneOfOwned, _ := zoning.ZoneOf(x.View, x.Unit)
		return zoneOfOwned != x.Zone
	}
	var separate []*Entry
	for _, j := range jobs {
		remaining := j.Entries[:0]
		for _, x := range j.Entries {
			if isSeparate(x) {
				separate = append(separate, x)
			} else {
				remaining = append(remaining, x)
			}
		}
		j.Entries = remaining
	}

	for _, x := range separate {
		writesSameName := func(other *Entry) bool {
			return other.New != nil && other.View == x.View && other.Key.Name == x.Key.Name
		}
		if slices.ContainsFunc(separate, writesSameName) { // includes x itself, unless it is a deletion
			first = append(first, x)
		} else {
			last = append(last, x)
		}
	}
	return first, last
}

// failedUnits returns the units (host names in a view) with a failed entry, each with an error for the unit's other entries.
func failedUnits(entries []*Entry, out *Outcome) map[UnitKey]error {
	failed := map[UnitKey]error{}
	for _, x := range entries {
		if out.Failed(x) {
			failed[x.UnitKey()] = fmt.Errorf("%w, %s: %s", ErrCompanion, x.Key, out.entries[x].why)
		}
	}
	return failed
}

// failAndRemoveUnits removes the entries of failed units, and adds them to out as failures.
func failAndRemoveUnits(entries []*Entry, failed map[UnitKey]error, out *Outcome) []*Entry {
	for _, x := range entries {
		if err := failed[x.UnitKey()]; err != nil {
			out.fail(x, backend.Conflict, err)
		}
	}
	return slices.DeleteFunc(entries, func(x *Entry) bool { return failed[x.UnitKey()] != nil })
}
