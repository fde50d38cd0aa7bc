package deletion

import (
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/work"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Adjust is the result of the rules for what external-dns has reported.
type Adjust struct {
	Began     time.Time
	Reported  Reported
	Requested []Key             // the records in the response
	Decisions []policy.Decision // must contain at least the decisions that exclude a name
}

// Kept is a record that must be added to the response to an Adjust, so that external-dns does not delete it.
type Kept struct {
	Verdict
	RRsets []*backend.RRset
	Object string // the object for which the record was published
	// Announce is true if users should get a notice about this record. First is true the first time that Announce is.
	Announce, First bool
}

// ReviewUnrequested stores what external-dns requests, and returns the unrequested records that external-dns must not delete yet.
func (t *Tracker) ReviewUnrequested(in Input, a Adjust) (kept []Kept, _ []Refusal, _ error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.noteRequested(a.Requested, a.Began)
	r := &review{Tracker: t, Input: in, complete: true}
	candidates, err := r.unrequested()
	if err != nil {
		return nil, nil, err
	}
	if len(candidates) > 0 {
		r.setHints(candidates, a)
	}
	refusals := r.decide(candidates)
	for _, d := range candidates {
		k := Kept{Verdict: r.verdict(d), RRsets: r.allowedOf(d), Object: d.object}
		// external-dns should request these deletions, although they fail: the first one shows that its --policy allows deletions, and
		// while zones are emptied, the error shows that this is not finished.
		failsInApply := k.isReportedAsBlocked() && !t.sawDeletion || k.Cause == ZoneJustAdded && r.EmptiesZones()
		if k.Action == Delete || failsInApply {
			continue
		}
		if len(k.RRsets) == 0 {
			k.RRsets = d.rrsets // their deletion is blocked
		}
		if k.Announce = !k.IsRecent() && k.Action != Block; k.Announce {
			k.First, d.announced = !d.announced, true
			t.pending[d.Key] = d.pendingDeletion
		}
		kept = append(kept, k)
	}
	return kept, refusals, nil
}

// allowedOf returns the RRsets of a candidate without the addresses that its view does not allow.
func (r *review) allowedOf(d *candidate) (rrsets []*backend.RRset) {
	for _, set := range d.rrsets {
		if allowed := d.viewZone.View.Allowed(r.Policy, set); allowed != nil {
			rrsets = append(rrsets, allowed)
		}
	}
	return rrsets
}

// unrequested finds the existing records that external-dns owns and does not request.
func (r *review) unrequested() (candidates []*candidate, _ error) {
	for i := range r.Snapshot.Contents {
		content := &r.Snapshot.Contents[i]
		chunks := make([][]*backend.RRset, work.Chunks(len(content.RRsets)))
		err := work.InChunks(len(content.RRsets), func(chunk, from, to int) {
			for i := from; i < to; i++ {
				set := &content.RRsets[i]
				if zones.OwnerOf(set) == "" && !r.requests(GroupOf(content.View, set.Key)) {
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

func (r *review) setHints(candidates []*candidate, a Adjust) {
	type hostKey struct{ view, name string }
	byName := map[hostKey][]*candidate{}
	for _, d := range candidates {
		key := hostKey{d.View, d.Name}
		byName[key] = append(byName[key], d)
	}
	for _, key := range a.Requested {
		for _, d := range byName[hostKey{key.View, key.Name}] {
			// Nothing can exist beside a CNAME, and a name cannot have records both with and without a set identifier.
			hasCNAME := key.Type == endpoint.RecordTypeCNAME || d.rrsets[0].Type == endpoint.RecordTypeCNAME
			d.excluded = d.excluded || hasCNAME && key.SetID == d.SetID || (key.SetID == "") != (d.SetID == "")
		}
	}
	for i := range a.Decisions {
		decision := &a.Decisions[i]
		if !Excludes(decision) {
			continue
		}
		for _, d := range byName[hostKey{decision.View, decision.Host}] {
			if decision.Action != policy.Drop && d.Type != "" {
				continue
			}
			// The rule may exclude another object that requests the same name.
			object, known := claim.ParseRef(d.object)
			// If the ownership record names no object, the record was taken over, or belongs to a pod, whose claim has no Ref either.
			own := func(c *claim.Claim) bool { return c.Ref == object || !known && d.hasTargetOf(c) }
			if decision.Rule == policy.NoAddress {
				d.notAllowed = "no address is left; " + decision.Detail.Note
			}
			d.excluded = d.excluded || !known && d.owner == "" || slices.ContainsFunc(decision.Claims, own)
		}
	}
	for _, d := range candidates {
		if d.notOwned == nil && len(r.allowedOf(d)) == 0 {
			d.excluded, d.notAllowed = true, d.viewZone.View.NotAllowed(d.rrsets[0]).Error()
		}
		d.filter = a.Reported.filterOf(d.object, r.Settings)
	}
}

// Excludes reports whether a decision leaves a name without an address in its view.
func Excludes(d *policy.Decision) bool { return d.Action == policy.Drop || d.Rule == policy.NoAddress }

// ownCandidates returns the unrequested RRsets of a zone that external-dns owns, grouped by Key.
func (r *review) ownCandidates(content *zones.Content, rrsets []*backend.RRset) []*candidate {
	var candidates []*candidate
	byKey := map[Key]*candidate{}
	for _, set := range rrsets {
		key := GroupOf(content.View, set.Key)
		before := r.pending[key]
		known := slices.Contains(before.types, set.Type)
		if !known && r.Registry.OwnsAllRecords() && r.states.get(key).adjust != r.adjusts-1 {
			continue // without ownership records, external-dns owns what it has requested; it may not manage the type of other records
		}
		if !known && content.LostLabels[set.Key] == nil && !r.isOwned(content.View, set) {
			continue
		}
		if zone, _ := r.Snapshot.Zoning.ZoneOf(content.View, set.Name); zone != content.Zone {
			continue // some backends list the records of a child zone in its parent, too
		}
		d, labels := byKey[key], r.Snapshot.Labels(content, set.Key)
		if d == nil {
			d = &candidate{Key: key, viewZone: content.ViewZone}
			d.owner, d.object = before.owner, before.object
			if labels != nil {
				d.owner, d.object = labels[endpoint.OwnerLabelKey], labels[endpoint.ResourceLabelKey]
			}
			byKey[key], candidates = d, append(candidates, d)
		}
		if d.rrsets = append(d.rrsets, set); d.notOwned == nil && d.owner != "" && labels[ownership.TakenOver] == "" {
			d.notOwned = r.originOf(content.View, set.Key, d.object).deletionError(d.owner, d.object, r.Registry.Elsewhere(d.object))
		}
	}
	return candidates
}

// isOwned reports whether external-dns's registry treats a record as its own.
func (r *review) isOwned(v *zones.View, set *backend.RRset) bool {
	switch owner := zones.OwnerOf(r.Snapshot.OwnershipRecord(v, set.Key)); {
	case r.Registry.IgnoresZones():
		return owner == r.Registry.Owner() || r.Wrote(v, set)
	case owner != "":
		return !r.Registry.Doubts(owner)
	}
	return r.Registry.Owns(set.Name, set.Type, func(string) []string { return nil })
}
