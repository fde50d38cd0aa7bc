package deletion

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// Change is a change of an RRset that is not an ownership record.
type Change struct {
	zones.ViewZone
	Key           backend.Key
	Old, New      *backend.RRset
	Owner, Object string // from the labels of external-dns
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
	for _, d := range deletions {
		if t.hasReplacement(d, snapshot) {
			continue
		}
		all = append(all, d)
		t.sawDeletion = true
		if hasFinding := t.fillFromLastAdjust(d); !hasFinding {
			undecided = append(undecided, d)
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
		if i := slices.IndexFunc(byName[key.Name], func(d *Candidate) bool { return d.Key == key }); i >= 0 {
			byName[key.Name][i].add(c.Old)
		} else {
			d := t.newCandidate(key, c.ViewZone, c.Owner, c.Object)
			d.add(c.Old)
			byName[key.Name] = append(byName[key.Name], d)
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
			byName[c.Key.Name] = slices.DeleteFunc(deleted, func(d *Candidate) bool { return d.IsReplacedBy(c.Key.Type, c.Key.SetID) })
		}
	}
}

// fillFromLastAdjust adds to a deleted record what the last Adjust knew about it, and reports whether that includes a finding.
func (t *Tracker) fillFromLastAdjust(d *Candidate) (hasFinding bool) {
	isUnrequested := func(set *backend.RRset) bool { return !t.requestsRRset(KeyOf(d.viewZone.View, set.Key)) }
	if isStillRequested := !slices.ContainsFunc(d.rrsets, isUnrequested); isStillRequested {
		d.Record.IsRevoked = true
		return false
	}
	if pending, isPending := t.pending[d.Key]; isPending {
		d.finding = pending.finding
		return true
	}
	if t.requests(d.Key) { // with another type, such as a CNAME instead of an A record
		d.Record.Replacement = retention.ReplacementRequested
	}
	return false
}

// hasReplacement reports whether a record that takes the place of a deleted one already exists, and stays.
func (t *Tracker) hasReplacement(d *Candidate, snapshot *zones.Snapshot) bool {
	for _, existing := range snapshot.RRsets(d.viewZone.View, d.Name) {
		key := KeyOf(d.viewZone.View, existing.Key)
		isDeleted := key.SetID == d.SetID && slices.Contains(d.types, key.Type)
		if isDeleted {
			continue
		}
		if key.group() == d.Key { // such as the AAAA record beside a deleted A record
			return true
		}
		if t.requestsRRset(key) && d.IsReplacedBy(key.Type, key.SetID) {
			return true
		}
	}
	return false
}

// CheckCreation returns an error for a new record that cannot exist beside the one that it replaces, if external-dns does not delete that
// one. It must be called after DeletedBy.
func (t *Tracker) CheckCreation(c Change) error {
	if c.Old != nil {
		return nil
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, typ := range endpoint.KnownRecordTypes {
		old, isPending := t.pending[Key{c.View.Name, c.Key.Name, typeGroup(typ), c.Key.SetID}]
		if isPending && old.isReplaced && old.excludesType(c.Key.Type) && !old.attempted {
			return fmt.Errorf("external-dns does not delete the %s record that it replaces. %s", old.types[0], policyAdvice)
		}
	}
	return nil
}

// hasOnlyUnmanagedFamily reports whether the replacement of a deleted record will never be written, because external-dns does not manage
// its type. For example, the objects only have IPv6 addresses now, and external-dns deletes the A record, but creates no AAAA record.
func (t *Tracker) hasOnlyUnmanagedFamily(d *Candidate, snapshot *zones.Snapshot) bool {
	requests := func(typ string) bool { return t.requestsRRset(Key{d.View, d.Name, typ, d.SetID}) }
	if slices.Contains(d.types, endpoint.RecordTypeCNAME) {
		return false
	}
	requestsBothOrNeither := requests(endpoint.RecordTypeA) == requests(endpoint.RecordTypeAAAA)
	if requestsBothOrNeither {
		return false
	}
	for _, existing := range snapshot.RRsets(d.viewZone.View, d.Name) {
		if !slices.Contains(d.types, existing.Type) && !isOwnershipRecord(existing) {
			return false // this other record at the name may be why external-dns omits the replacement
		}
	}
	return true
}

// unwrittenReplacement is why a record is kept whose replacement is not among the changes.
const unwrittenReplacement = "not deleted, because its replacement is not written. " +
	"Check external-dns's --managed-record-types, and whether the name has records of another owner"

// ReviewChanges returns a Verdict for each candidate of DeletedBy, keyed by GroupOf. The candidates must have their findings.
func (t *Tracker) ReviewChanges(in Input, candidates []*Candidate) (map[Key]Verdict, []Refusal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range candidates {
		d.isReplaced = false // DeletedBy has found no replacement, so the limit applies
	}
	r := &review{Tracker: t, Input: in}
	refusals := r.decide(candidates)
	verdicts := map[Key]Verdict{}
	for _, d := range candidates {
		v := r.verdict(d)
		if v.Cause == retention.Replaced && !t.hasOnlyUnmanagedFamily(d, in.Snapshot) {
			v.Action, v.Reason = Keep, unwrittenReplacement
		}
		verdicts[d.Key] = v
	}
	return verdicts, refusals
}
