package deletion

import (
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// Reviewed is a record that external-dns does not request, with its verdict.
type Reviewed struct {
	Verdict
	Kept  []*backend.RRset // what must be added to the response to an Adjust, so that external-dns does not delete it
	Label string           // the object for which the record was published
	// Announce is true if users should get a notice about this record. First is true the first time that Announce is.
	Announce, First bool
}

// Unrequested stores the records in the response to an Adjust, and returns the other records that external-dns owns.
func (t *Tracker) Unrequested(in Input, requested []Key, began time.Time) ([]*Candidate, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.noteRequested(requested, began)
	maps.DeleteFunc(t.removedAt, func(_ Key, at time.Time) bool { return in.Now.Sub(at) > returnTime })
	r := &review{Tracker: t, Input: in}
	return r.unrequested()
}

// ReviewUnrequested decides when external-dns may delete the candidates of Unrequested, which must have their findings.
func (t *Tracker) ReviewUnrequested(in Input, candidates []*Candidate) (all []Reviewed, _ []Refusal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &review{Tracker: t, Input: in, complete: true}
	refusals := r.decide(candidates)
	for _, d := range candidates {
		all = append(all, r.respond(d))
		t.pending[d.Key] = d.pendingDeletion
	}
	return all, refusals
}

// respond decides whether a candidate is in the response to external-dns, and whether users get a notice.
func (r *review) respond(d *Candidate) Reviewed {
	out := Reviewed{Verdict: r.verdict(d), Label: d.object}
	// external-dns should request these deletions, although they fail: the first one shows that its --policy allows deletions, and while
	// zones are emptied, the error shows that this is not finished.
	showsPolicy := out.isReportedAsBlocked() && !r.sawDeletion
	showsUnfinished := d.newZone != "" && r.EmptiesZones()
	switch {
	case out.Action == Delete, showsPolicy && !out.IsDelayed():
		if d.offeredAt.IsZero() {
			d.offeredAt = r.Now
		}
	case showsPolicy, showsUnfinished, d.isReplaced: // the record is left out of the response, but does not count as offered
	default:
		d.offeredAt = time.Time{}
		out.Kept = d.remaining()
		out.Announce = !out.IsRecent() && out.Action != Block
	}

	out.Announce = out.Announce || out.IsLeftOver()
	out.First = out.Announce && !d.announced && out.Action != Block // a Refusal reports all blocked deletions together
	d.announced = d.announced || out.First
	return out
}

// unrequested finds the existing records that external-dns owns and does not request.
func (r *review) unrequested() (candidates []*Candidate, _ error) {
	for i := range r.Snapshot.Contents {
		content := &r.Snapshot.Contents[i]
		chunks := make([][]*backend.RRset, parallel.Chunks(len(content.RRsets)))
		err := parallel.InChunks(len(content.RRsets), func(chunk, from, to int) {
			for i := from; i < to; i++ {
				set := &content.RRsets[i]
				if zones.OwnerOf(set) == "" && !r.requestsRRset(KeyOf(content.View, set.Key)) {
					chunks[chunk] = append(chunks[chunk], set)
				}
			}
		})
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, r.ownCandidates(content, slices.Concat(chunks...))...)
	}
	return candidates, nil
}

// ownCandidates returns the unrequested RRsets of a zone that external-dns owns, grouped by Key.
func (r *review) ownCandidates(content *zones.Content, rrsets []*backend.RRset) []*Candidate {
	var candidates []*Candidate
	byKey := map[Key]*Candidate{}
	for _, set := range rrsets {
		key := GroupOf(content.View, set.Key)
		before := r.pending[key]
		known := slices.Contains(before.types, set.Type)
		state := r.states.get(key)
		isFormerTypeOfGroup := state.adjust == r.adjusts && *state.origin(set.Type) == originRequested
		wasInPreviousAdjust := state.adjust == r.adjusts-1
		wasRequested := wasInPreviousAdjust || isFormerTypeOfGroup
		if !known && r.Registry.OwnsAllRecords() && !wasRequested {
			continue // without ownership records, external-dns owns what it has requested; it may not manage the type of other records
		}
		if !known && content.LostLabels[set.Key] == nil && !r.isOwned(content.View, set) {
			continue
		}
		if zone, _ := r.Snapshot.Zoning.ZoneOf(content.View, set.Name); zone != content.Zone {
			continue // some backends list the records of a child zone in its parent, too
		}

		d := byKey[key]
		labels := r.Snapshot.Labels(content, set.Key)
		if d == nil {
			owner, object := before.owner, before.object
			if labels != nil {
				owner, object = labels[endpoint.OwnerLabelKey], labels[endpoint.ResourceLabelKey]
			}
			d = r.newCandidate(key, content.ViewZone, owner, object)
			byKey[key] = d
			candidates = append(candidates, d)
		}
		d.add(set)

		if d.owner == "" || labels[ownership.TakenOver] != "" {
			continue
		}
		created := r.originOf(content.View, set.Key, d.object)
		if err := created.deletionError(d.owner, d.object, r.Registry.Elsewhere(d.object)); err != nil {
			d.Record.Foreign = err.Error()
			d.Record.HasReturned = r.hasReturned(key)
		}
	}
	return candidates
}

// isOwned reports whether external-dns's registry treats a record as its own.
func (r *review) isOwned(v *zones.View, set *backend.RRset) bool {
	owner := zones.OwnerOf(r.Snapshot.OwnershipRecord(v, set.Key))
	switch {
	case r.Registry.IgnoresZones():
		return owner == r.Registry.Owner() || r.Wrote(v, set)
	case owner != "":
		return !r.Registry.Doubts(owner)
	}
	noOwnershipTexts := func(string) []string { return nil }
	return r.Registry.Owns(set.Name, set.Type, noOwnershipTexts)
}
