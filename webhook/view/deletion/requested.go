package deletion

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// This file reviews the deletions that external-dns sends to Apply. DeletedBy turns them into candidates. The caller gives each undecided
// candidate a finding, which says why its record is not requested any more. ReviewChanges then decides which of them may be deleted.
//
// A, AAAA and CNAME can replace each other, so they form one group: they have the same key from GroupOf, and are one candidate.

// Change is a change of an RRset that is not an ownership record.
type Change struct {
	zones.ViewZone
	Key           backend.Key
	Old, New      *backend.RRset
	Owner, Object string // from the labels of external-dns
	Requester     string // the object that requests New
	TakenOver     bool   // external-dns took ownership of the record after another program had created it
}

// DeletedBy returns the records that changes delete without a replacement. undecided are those of them that need a finding, because the
// last Adjust did not know that external-dns owns them.
func (t *Tracker) DeletedBy(changes iter.Seq[Change], snapshot *zones.Snapshot) (all, undecided []*Candidate) {
	t.mu.Lock()
	defer t.mu.Unlock()
	byName := t.noteAttemptedDeletions(changes)
	removeReplaced(byName, changes)

	deletions := slices.Concat(slices.Collect(maps.Values(byName))...)
	for _, candidate := range deletions {
		if t.hasReplacement(candidate, snapshot) {
			continue
		}
		all = append(all, candidate)
		t.sawDeletion = true
		if !t.fillFromLastAdjust(candidate, snapshot) {
			undecided = append(undecided, candidate)
		}
	}
	return all, undecided
}

// noteAttemptedDeletions stores that external-dns has attempted the deletions among the changes of one zone, and returns them by name.
func (t *Tracker) noteAttemptedDeletions(changes iter.Seq[Change]) map[string][]*Candidate {
	byName := map[string][]*Candidate{}
	for c := range changes {
		if c.New != nil || c.Old == nil {
			continue
		}
		key := GroupOf(c.View, c.Key)
		isOfGroup := func(candidate *Candidate) bool { return candidate.Key == key }
		if i := slices.IndexFunc(byName[key.Name], isOfGroup); i >= 0 {
			byName[key.Name][i].add(c.Old)
		} else {
			candidate := t.newCandidate(key, c.ViewZone, c.Owner, c.Object)
			candidate.add(c.Old)
			byName[key.Name] = append(byName[key.Name], candidate)
		}
		if pending, isPending := t.pending[key]; isPending {
			pending.attempted = true
			t.pending[key] = pending
		}
	}
	return byName
}

// removeReplaced removes the deletions for which one of the changes writes a replacement, such as a CNAME for an A record.
func removeReplaced(byName map[string][]*Candidate, changes iter.Seq[Change]) {
	for c := range changes {
		if deleted := byName[c.Key.Name]; deleted != nil && c.New != nil {
			isReplaced := func(candidate *Candidate) bool { return candidate.IsReplacedBy(c.Key.Type, c.Key.SetID) }
			byName[c.Key.Name] = slices.DeleteFunc(deleted, isReplaced)
		}
	}
}

// fillFromLastAdjust adds to a deleted record what the last Adjust knew about it, and reports whether that includes a finding.
func (t *Tracker) fillFromLastAdjust(candidate *Candidate, snapshot *zones.Snapshot) (hasFinding bool) {
	isUnrequested := func(set *backend.RRset) bool { return !t.requestsRRset(KeyOf(candidate.viewZone.View, set.Key)) }
	if !slices.ContainsFunc(candidate.rrsets, isUnrequested) {
		// The client deletes what it has just requested. So it is another webhook in front of this one, which has made its own decision.
		candidate.Record.IsRevoked = true
		return false
	}
	pending, isPending := t.pending[candidate.Key]
	switch {
	case !isPending && t.requests(candidate.Key): // with another type, such as a CNAME instead of an A record
		candidate.Record.Replacement = t.stateOfMissingReplacement(candidate, snapshot)
	case isPending && pending.finding.Cause == retention.Replaced: // the objects have not kept the record, so only the replacement is news
		candidate.Record.Replacement = t.stateOfMissingReplacement(candidate, snapshot)
		candidate.finding = retention.Decide(&candidate.Record, nil)
	case isPending:
		candidate.finding = pending.finding
	}
	return isPending
}

// stateOfMissingReplacement returns the state of a requested replacement that neither exists nor is among the changes.
func (t *Tracker) stateOfMissingReplacement(candidate *Candidate, snapshot *zones.Snapshot) retention.Replacement {
	if t.hasOnlyUnmanagedFamily(candidate, snapshot) {
		return retention.ReplacementRequested // external-dns has done all that it ever will
	}
	return retention.ReplacementOmitted
}

// hasReplacement reports whether a record that takes the place of a deleted one already exists, and stays.
func (t *Tracker) hasReplacement(candidate *Candidate, snapshot *zones.Snapshot) bool {
	for _, existing := range snapshot.RRsets(candidate.viewZone.View, candidate.Name) {
		key := KeyOf(candidate.viewZone.View, existing.Key)
		isDeleted := key.SetID == candidate.SetID && slices.Contains(candidate.types, key.Type)
		if isDeleted {
			continue
		}
		if key.group() == candidate.Key { // such as the AAAA record beside a deleted A record
			return true
		}
		if t.requestsRRset(key) && candidate.IsReplacedBy(key.Type, key.SetID) {
			return true
		}
	}
	return false
}

// CheckCreation returns an error if a new record needs the deletion of the record that it replaces, and external-dns has not attempted
// that deletion. An example is a CNAME that replaces an A record with --policy=upsert-only. It must be called after DeletedBy.
func (t *Tracker) CheckCreation(c Change) error {
	if c.Old != nil {
		return nil
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, typ := range endpoint.KnownRecordTypes {
		old, isPending := t.pending[Key{c.View.Name, c.Key.Name, retention.TypeGroup(typ), c.Key.SetID}]
		mustBeDeleted := isPending && old.isReplaced && old.excludesType(c.Key.Type)
		if mustBeDeleted && !old.attempted {
			return fmt.Errorf("external-dns does not delete the %s record that it replaces. %s", old.types[0], policyAdvice)
		}
	}
	return nil
}

// hasOnlyUnmanagedFamily reports whether the replacement of a deleted record will never be written, because external-dns does not manage
// its type. For example, the objects only have IPv6 addresses now, and external-dns deletes the A record, but creates no AAAA record.
func (t *Tracker) hasOnlyUnmanagedFamily(candidate *Candidate, snapshot *zones.Snapshot) bool {
	requests := func(typ string) bool {
		return t.requestsRRset(Key{candidate.View, candidate.Name, typ, candidate.SetID})
	}
	if slices.Contains(candidate.types, endpoint.RecordTypeCNAME) {
		return false // not a change from one address family to the other
	}
	requestsBothOrNeither := requests(endpoint.RecordTypeA) == requests(endpoint.RecordTypeAAAA)
	if requestsBothOrNeither {
		return false
	}
	for _, existing := range snapshot.RRsets(candidate.viewZone.View, candidate.Name) {
		if !slices.Contains(candidate.types, existing.Type) && !isOwnershipRecord(existing) {
			return false // this other record at the name may be why external-dns omits the replacement
		}
	}
	return true
}

// ReviewChanges returns a Verdict for each candidate of DeletedBy, keyed by GroupOf. The candidates must have their findings.
func (t *Tracker) ReviewChanges(in Input, candidates []*Candidate) (map[Key]Verdict, []Refusal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, candidate := range candidates {
		candidate.isReplaced = false // DeletedBy has found no replacement, so the deletion limit applies
	}
	r := &review{Tracker: t, Input: in}
	refusals := r.decide(candidates)
	verdicts := map[Key]Verdict{}
	for _, candidate := range candidates {
		verdicts[candidate.Key] = r.verdict(candidate)
	}
	return verdicts, refusals
}
