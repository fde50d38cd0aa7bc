package write

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// runWithCopies is like run, and then repeats the changes on our copies of these records in parent zones. A parent answers from them until
// its child zone is delegated.
func (w *Writer) runWithCopies(ctx context.Context, jobs []*Job, snapshot *zones.Snapshot, out *Outcome) {
	var parents []*zones.Content
	for i := range snapshot.Contents {
		if content := &snapshot.Contents[i]; content.HasCopies() {
			parents = append(parents, content)
		}
	}
	if len(parents) == 0 || out.Origin == fromClusters {
		w.run(ctx, jobs, snapshot, out)
		return
	}

	inChildren := make([]*Job, len(jobs))
	for i, j := range jobs {
		inChildren[i] = inOwnZone(j, snapshot.ContentOf(j.View.In(j.Zone)))
	}
	w.run(ctx, inChildren, snapshot, out)
	for _, parent := range parents {
		w.repeatIn(ctx, parent, madeBelow(parent, jobs, out), snapshot, out)
	}
}

// inOwnZone returns a job for what its zone really has: a record that is only in the parent is not deleted, and an update creates it.
func inOwnZone(j *Job, content *zones.Content) *Job {
	own := &Job{View: j.View, Zone: j.Zone}
	for _, x := range j.Entries {
		if content != nil && content.IsOnlyInParent(x.Key) {
			if x.New == nil || x.Guard {
				continue
			}
			x.Old = nil
		}
		own.Entries = append(own.Entries, x)
	}
	return own
}

// madeBelow returns the changes that were made in the child zones of a zone.
func madeBelow(parent *zones.Content, jobs []*Job, out *Outcome) (made []*Entry) {
	for _, j := range jobs {
		if j.View != parent.View || parent.Holds(j.Zone) {
			continue
		}
		for _, x := range j.Entries {
			if !x.Guard && !out.Failed(x) {
				made = append(made, x)
			}
		}
	}
	return made
}

// repeatIn repeats changes in a parent zone. A deletion counts as failed while its copy exists, so that the ownership record of an apex
// stays, and external-dns can request the deletion again.
func (w *Writer) repeatIn(ctx context.Context, parent *zones.Content, made []*Entry, snapshot *zones.Snapshot, out *Outcome) {
	repeated, originals := repetitions(parent, made)
	if len(repeated) == 0 {
		return
	}
	result := &Outcome{Origin: out.Origin}
	// Without zone cuts, as in etcd, the copy is the child's record itself, and has already changed.
	if listed, err := parent.View.Backend.List(ctx, parent.Zone); err != nil {
		result.add(ctx, repeated, err)
	} else {
		repeated = stillDue(repeated, listed)
		w.run(ctx, w.Jobs(repeated, result), snapshot, result)
	}
	if err := w.Report(repeated, result, nil); err != nil { // each entry has its reason
		w.Log.WarnContext(ctx, "the parent zone still has former records of its child zone",
			"view", parent.View.Name, "zone", parent.Zone, "error", err)
	}
	for x, why := range result.Reasons() {
		if original := originals[x]; original.New == nil && !out.Failed(original) {
			out.fail(original, backend.Temporary, fmt.Errorf("its copy in the zone %s stays: %s", parent.Zone, why))
		}
	}
}

// repetitions returns the changes of the copies in a parent zone, and the change that each repeats. The parent gets a new record only in
// place of a deleted copy, such as a CNAME for an address.
func repetitions(parent *zones.Content, made []*Entry) (repeated []*Entry, originals map[*Entry]*Entry) {
	losesCopy := UnitsWith(made, func(x *Entry) bool { return x.New == nil && !x.IsOwnership && parent.CopyOf(x.Key, x.Old) != nil })
	originals = map[*Entry]*Entry{}
	for _, x := range made {
		old := parent.CopyOf(x.Key, x.Old)
		isReplacement := x.Old == nil && x.Key.Type != endpoint.RecordTypeNS && losesCopy()[x.UnitKey()]
		if old == nil && !isReplacement {
			continue
		}
		again := &Entry{
			View: x.View, Zone: parent.Zone, Key: x.Key, Old: old, New: x.New, Unit: x.Unit, Owner: x.Owner, IsOwnership: x.IsOwnership,
			Why: "the copy in the parent zone " + parent.Zone + " follows the zone " + x.Zone,
		}
		repeated, originals[again] = append(repeated, again), x
	}
	return repeated, originals
}

// stillDue returns the changes that a listing does not show yet. A unit creates nothing if another program has one of its new RRsets.
func stillDue(repeated []*Entry, listed []backend.RRset) []*Entry {
	existing := make(map[backend.Key]*backend.RRset, len(listed))
	for i := range listed {
		existing[listed[i].Key] = &listed[i]
	}
	isTaken := UnitsWith(repeated, func(x *Entry) bool { return x.Old == nil && existing[x.Key] != nil })()
	return slices.DeleteFunc(repeated, func(x *Entry) bool {
		if x.Old == nil {
			return isTaken[x.UnitKey()]
		}
		return existing[x.Key].Same(x.New)
	})
}
