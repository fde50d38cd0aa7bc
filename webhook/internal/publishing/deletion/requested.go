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
	byName := t.deletionsByName(changes)
	for c := range changes {
		if deleted := byName[c.Key.Name]; deleted != nil && c.New != nil {
			byName[c.Key.Name] = slices.DeleteFunc(deleted, func(d *Candidate) bool { return d.IsReplacedBy(c.Key.Type, c.Key.SetID) })
		}
	}

	deletions := slices.Concat(slices.Collect(maps.Values(byName))...)
	for _, d := range deletions {
		if t.hasReplacement(d, snapshot) {
			continue
		}
		all = append(all, d)
		t.sawDeletion = true
		before, known := t.pending[d.Key]
		isUnrequested := func(set *backend.RRset) bool { return !t.requestsRRset(KeyOf(d.viewZone.View, set.Key)) }
		switch {
		case !slices.ContainsFunc(d.rrsets, isUnrequested): // all its RRsets are still requested
			d.Record.IsRevoked = true
			undecided = append(undecided, d)
		case known:
			d.finding = before.finding
		case t.requests(d.Key):
			d.Record.Replacement = retention.ReplacementRequested
			undecided = append(undecided, d)
		default:
			undecided = append(undecided, d)
		}
	}
	return all, undecided
}

// deletionsByName returns the deletions among the changes of one zone, and stores that external-dns has attempted them.
func (t *Tracker) deletionsByName(changes iter.Seq[Change]) map[string][]*Candidate {
	byName := map[string][]*Candidate{}
	for c := range changes {
		if c.New != nil || c.Old == nil {
			continue
		}
		key := GroupOf(c.View, c.Key)
		i := slices.IndexFunc(byName[key.Name], func(d *Candidate) bool { return d.Key == key })
		if i < 0 {
			i = len(byName[key.Name])
			byName[key.Name] = append(byName[key.Name], t.newCandidate(key, c.ViewZone, c.Owner, c.Object))
		}
		byName[key.Name][i].add(c.Old)
		if before, known := t.pending[key]; known {
			before.attempted = true
			t.pending[key] = before
		}
	}
	return byName
}

// hasReplacement reports whether a record that takes the place of a deleted one already exists, and stays.
func (t *Tracker) hasReplacement(d *Candidate, snapshot *zones.Snapshot) bool {
	for _, existing := range snapshot.RRsets(d.viewZone.View, d.Name) {
		key := KeyOf(d.viewZone.View, existing.Key)
		isDeleted := key.SetID == d.SetID && slices.Contains(d.types, key.Type)
		if isDeleted {
			continue
		}
		if key.group() == d.Key {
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

// hasOnlyUnmanagedFamily reports whether the objects of a deleted A record only have IPv6 addresses now, or the reverse, and no other
// record at the name explains why external-dns omits these. It then does not manage their type, so no replacement will ever be written.
func (t *Tracker) hasOnlyUnmanagedFamily(d *Candidate, snapshot *zones.Snapshot) bool {
	requests := func(typ string) bool { return t.requestsRRset(Key{d.View, d.Name, typ, d.SetID}) }
	if d.excludesType(endpoint.RecordTypeA) { // the deleted record is a CNAME
		return false
	}
	requestsBothOrNeither := requests(endpoint.RecordTypeA) == requests(endpoint.RecordTypeAAAA)
	if requestsBothOrNeither {
		return false
	}
	for _, existing := range snapshot.RRsets(d.viewZone.View, d.Name) {
		if !slices.Contains(d.types, existing.Type) && zones.OwnerOf(existing) == "" {
			return false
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
