package deletion

import (
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// external-dns deletes a record that it owns if the response to its Adjust lacks that record. So the webhook keeps an unrequested record
// by adding it to the response, and offers its deletion by leaving it out.

// Reviewed is a record that external-dns does not request, with its verdict.
type Reviewed struct {
	Verdict
	Kept  []*backend.RRset // what must be added to the response to an Adjust, so that external-dns does not delete it
	Label string           // the object for which the record was published
	// Announce is true if users should get a report about this record. First is true the first time that Announce is.
	Announce, First bool
}

// Unrequested stores the records in the response to an Adjust, and returns the other records that external-dns owns.
func (t *Tracker) Unrequested(in Input, requested []Key, began time.Time) ([]*Candidate, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &review{Tracker: t, Input: in}
	r.noteRequested(requested, began)
	maps.DeleteFunc(t.removedAt, func(_ Key, at time.Time) bool { return in.Now.Sub(at) > returnTime })
	return r.unrequested()
}

// ReviewUnrequested decides when external-dns may delete the candidates of Unrequested. The caller must first call SetFinding on each
// candidate, with the reason why it is not requested.
func (t *Tracker) ReviewUnrequested(in Input, candidates []*Candidate) (all []Reviewed, _ []Refusal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &review{Tracker: t, Input: in, complete: true}
	refusals := r.decide(candidates)
	for _, c := range candidates {
		all = append(all, r.respond(c))
		t.pending[c.Key] = c.pendingDeletion
	}
	return all, refusals
}

// respond decides whether a candidate is in the response to external-dns, and whether users get a report. It stores both in the candidate.
func (r *review) respond(c *Candidate) Reviewed {
	out := Reviewed{Verdict: r.verdict(c), Label: c.object}
	isKept := r.offerOrKeep(c, out.Verdict)
	if isKept {
		out.Kept = c.Remaining()
	}

	isBlocked := out.Action == Block // a Refusal reports all blocked deletions together
	isKeptForLong := isKept && !out.IsRecent() && !isBlocked && !out.IsCrowded
	out.Announce = isKeptForLong || out.IsLeftOver() // a left-over record exists although the rules do not allow it
	if out.Announce && !c.announced && !isBlocked {
		out.First = true
		c.announced = true
	}
	return out
}

// offerOrKeep decides whether a candidate is kept in the response. If it is left out, external-dns can request its deletion. If its delay
// is over, too, the deletion counts as offered, and offerOrKeep stores since when.
func (r *review) offerOrKeep(c *Candidate, v Verdict) (isKept bool) {
	// Until external-dns has requested any deletion, blocked records are left out, to find out whether its --policy allows deletions.
	testsPolicy := v.isReportedAsBlocked() && !r.sawDeletion && v.Ground != retention.Presumed
	testsPolicyAfterDelay := testsPolicy && !v.IsDelayed()
	if v.Action == Delete || testsPolicyAfterDelay {
		if c.offeredAt.IsZero() {
			c.offeredAt = r.Now
		}
		return false
	}

	// Nothing may be deleted yet in a zone that has just joined its view. While zones are emptied, the record is left out anyway:
	// external-dns then requests the deletion, whose failure shows that the emptying is not finished.
	zoneHasJustJoined := c.newZone != ""
	showsUnfinished := zoneHasJustJoined && r.EmptiesZones()
	if testsPolicy || showsUnfinished || c.isReplaced {
		return false
	}

	c.offeredAt = time.Time{}
	return true
}

// unrequested finds the existing records that external-dns owns and does not request.
func (r *review) unrequested() (candidates []*Candidate, _ error) {
	for i := range r.Snapshot.Contents {
		content := &r.Snapshot.Contents[i]
		chunks := make([][]*backend.RRset, parallel.Chunks(len(content.RRsets)))
		err := parallel.InChunks(len(content.RRsets), func(chunk, from, to int) {
			for i := from; i < to; i++ {
				set := &content.RRsets[i]
				if !isOwnershipRecord(set) && !r.requestsRRset(KeyOf(content.View, set.Key)) {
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
		found := r.Snapshot.OwnerOf(content.View, set.Key)
		if !r.belongsToExternalDNS(key, set.Type, found) {
			continue
		}
		if zone, _ := r.Snapshot.Zoning.ZoneOf(content.View, set.Name); zone != content.Zone {
			continue // some backends list the records of a child zone in its parent, too
		}

		c := byKey[key]
		labels := found.Labels()
		if c == nil {
			owner, object := r.ownerAndObject(key, labels)
			c = r.newCandidate(key, content.ViewZone, owner, object)
			byKey[key] = c
			candidates = append(candidates, c)
		}
		c.add(set)

		isTakenOver := labels[ownership.TakenOver] != ""
		if c.owner != "" && !isTakenOver {
			r.markIfForeign(c, set)
		}
	}
	return candidates
}

// belongsToExternalDNS reports whether external-dns owns an RRset that it does not request.
func (r *review) belongsToExternalDNS(key Key, typ string, owner zones.Owner) bool {
	before := r.pending[key]
	if isTakenByOther := owner.ID != "" && owner.ID != before.owner; slices.Contains(before.types, typ) && !isTakenByOther {
		return true
	}
	if owner.Evidence == zones.NoRegistry {
		return r.wasJustRequested(key, typ) // external-dns may not manage the type of other records
	}
	return owner.State == zones.Ours
}

// wasJustRequested reports whether the previous Adjust has requested a key, or the current one requests another type in place of typ.
func (r *review) wasJustRequested(key Key, typ string) bool {
	state := r.states.get(key)
	wasInPreviousAdjust := state.adjust == r.adjusts-1
	isFormerType := r.isInLastAdjust(state) && state.origin(typ) == originRequested
	return wasInPreviousAdjust || isFormerType
}

// ownerAndObject reads the labels of an ownership record. Without labels, it returns what an earlier review has stored.
func (r *review) ownerAndObject(key Key, labels endpoint.Labels) (owner, object string) {
	if labels == nil {
		before := r.pending[key]
		return before.owner, before.object
	}
	return labels[endpoint.OwnerLabelKey], labels[endpoint.ResourceLabelKey]
}

// markIfForeign marks a candidate if its RRset has the owner ID of external-dns, but was created by a user or another program.
func (r *review) markIfForeign(c *Candidate, set *backend.RRset) {
	if r.describeOrigin(c, set.Key, r.Registry) && r.noteIfReturned(c.Key) && c.Record.Author == retention.BackupOrOther {
		c.Record.Author = retention.RunningOther
	}
}
