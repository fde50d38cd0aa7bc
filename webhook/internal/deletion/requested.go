package deletion

import (
	"iter"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// Change is a change of an RRset that is not an ownership record.
type Change struct {
	zones.ViewZone
	Key           backend.Key
	Old, New      *backend.RRset
	Owner, Object string // from the labels of external-dns
	TakenOver     bool   // external-dns took ownership of the record after another program had created it
}

// ReviewChanges returns a Verdict for each deletion among changes, keyed by GroupOf. A deletion needs no Verdict if the name keeps or gets
// another record of that group.
func (t *Tracker) ReviewChanges(in Input, changes iter.Seq[Change]) (map[Key]Verdict, []Refusal) {
	candidates := deletedBy(changes, in.Snapshot)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range candidates {
		before, known := t.pending[d.Key]
		d.requestHints, t.sawDeletion = before.requestHints, true
		// If external-dns deletes a record that it has just requested, that record conflicts with another requested record.
		d.excluded = d.excluded || !known && t.requests(d.Key)
	}
	r := &review{Tracker: t, Input: in}
	refusals, verdicts := r.decide(candidates), map[Key]Verdict{}
	for _, d := range candidates {
		verdicts[d.Key] = r.verdict(d)
	}
	return verdicts, refusals
}

func deletedBy(changes iter.Seq[Change], snapshot *zones.Snapshot) []*candidate {
	candidates := map[Key]*candidate{}
	for c := range changes {
		if c.New != nil || c.Old == nil {
			continue
		}
		key := GroupOf(c.View, c.Key)
		if candidates[key] == nil {
			candidates[key] = &candidate{Key: key, viewZone: c.ViewZone, pendingDeletion: pendingDeletion{owner: c.Owner, object: c.Object}}
		}
		candidates[key].rrsets = append(candidates[key].rrsets, c.Old)
	}
	for c := range changes {
		if c.New != nil {
			delete(candidates, GroupOf(c.View, c.Key))
		}
	}
	for key, d := range candidates {
		for _, existing := range snapshot.RRsets(d.viewZone.View, d.Name) {
			deleted := slices.ContainsFunc(d.rrsets, func(s *backend.RRset) bool { return s.Key == existing.Key })
			if !deleted && GroupOf(d.viewZone.View, existing.Key) == key {
				delete(candidates, key)
			}
		}
	}
	return slices.Collect(maps.Values(candidates))
}
