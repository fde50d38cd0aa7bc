package view

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// An entry is the change of one RRset, and a job has the entries of one zone. A unit is the entries of one host name in a view, including
// its ownership records; they must succeed or fail together.

// runInOrder makes the changes of jobs. The ownership record of a zone's apex can be in the parent zone, so that no backend can change it
// together with the owned record. Like a backend, runInOrder then creates the ownership record first and deletes it last, and undoes that
// creation if the record is rejected.
func (p *Provider) runInOrder(ctx context.Context, jobs []*job, snapshot *zones.Snapshot, out *outcome) {
	first, last := takeSeparateOwnership(jobs, snapshot.Zoning)
	if len(first)+len(last) == 0 {
		p.run(ctx, jobs, snapshot, out)
		return
	}

	// Step 1: write the ownership records.
	p.run(ctx, p.jobsOf(first, out), snapshot, out)
	failed := failedUnits(first, out)

	// Step 2: change the owned records, unless their ownership record has failed.
	var records []*entry
	for _, j := range jobs {
		j.entries = failAndRemoveUnits(j.entries, failed, out)
		records = append(records, j.entries...)
	}
	p.run(ctx, jobs, snapshot, out)
	maps.Copy(failed, failedUnits(records, out))

	// Step 3: delete the ownership records of deleted records, and undo step 1 where step 2 has failed.
	last = failAndRemoveUnits(last, failed, out)
	last = append(last, revokeOwnershipChanges(first, records, failed, out)...)
	p.run(ctx, p.jobsOf(last, out), snapshot, out)
}

// revokeOwnershipChanges finds the ownership records that were created or deleted in vain, because all changes of the owned records have
// failed. It marks their changes as failed, too, and returns the changes that undo them.
func revokeOwnershipChanges(ownershipChanges, records []*entry, failed map[unitKey]error, out *outcome) (undo []*entry) {
	for _, x := range ownershipChanges {
		unitErr := failed[x.unitKey()]
		wasCreatedOrDeleted := x.op() != "update" && !out.failed(x)
		if unitErr == nil || !wasCreatedOrDeleted {
			continue
		}
		mayBeNeeded := slices.ContainsFunc(records, func(record *entry) bool {
			return record.unitKey() == x.unitKey() && out.mayBeMade(record)
		})
		if mayBeNeeded {
			continue
		}
		out.fail(x, backend.Conflict, unitErr)
		undo = append(undo, &entry{view: x.view, zone: x.zone, key: x.key, old: x.new, new: x.old, unit: x.unit, isOwnership: true})
	}
	return undo
}

// takeSeparateOwnership removes the changes of ownership records that are in another zone than the owned record from jobs. last are the
// deletions, unless they make room for an ownership record with another set identifier. first are all other changes.
func takeSeparateOwnership(jobs []*job, zoning *zones.Zoning) (first, last []*entry) {
	if len(jobs) == 1 {
		return nil, nil // all changes are in one zone
	}
	isSeparate := func(x *entry) bool {
		if !x.isOwnership {
			return false
		}
		zoneOfOwned, _ := zoning.ZoneOf(x.view, x.unit)
		return zoneOfOwned != x.zone
	}
	var separate []*entry
	for _, j := range jobs {
		remaining := j.entries[:0]
		for _, x := range j.entries {
			if isSeparate(x) {
				separate = append(separate, x)
			} else {
				remaining = append(remaining, x)
			}
		}
		j.entries = remaining
	}

	for _, x := range separate {
		writesSameName := func(other *entry) bool {
			return other.new != nil && other.view == x.view && other.key.Name == x.key.Name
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
func failedUnits(entries []*entry, out *outcome) map[unitKey]error {
	failed := map[unitKey]error{}
	for _, x := range entries {
		if out.failed(x) {
			failed[x.unitKey()] = fmt.Errorf("%w, %s: %s", errCompanion, x.key, out.entries[x].why)
		}
	}
	return failed
}

// failAndRemoveUnits removes the entries of failed units, and adds them to out as failures.
func failAndRemoveUnits(entries []*entry, failed map[unitKey]error, out *outcome) []*entry {
	for _, x := range entries {
		if err := failed[x.unitKey()]; err != nil {
			out.fail(x, backend.Conflict, err)
		}
	}
	return slices.DeleteFunc(entries, func(x *entry) bool { return failed[x.unitKey()] != nil })
}
