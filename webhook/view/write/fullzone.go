package write

import (
	"cmp"
	"context"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// updateInFullZone makes as much as possible of the updates that have failed because their unit also needs room. So a published name
// follows its address while its further records or addresses wait. The original entries remain failed.
func (w *Writer) updateInFullZone(ctx context.Context, j *Job, zone *share.Zone, out *Outcome) {
	if out.Origin == fromClusters { // the changes of a shared name must match its TXT record
		return
	}
	updates := &Job{View: j.View, Zone: j.Zone, Entries: out.updatesWithoutGrowth(j.Entries)}
	if len(updates.Entries) == 0 {
		return
	}
	result := &Outcome{Origin: out.Origin}
	w.runBatches(ctx, updates, zone, result)
	// The errors of the original entries already say that the zone is full.
	_ = w.Report(updates.Entries, result, func(*Entry) string { return "the zone has no room for the name's other changes" })
}

// updatesWithoutGrowth returns copies of the entries that lack room, reduced so that they need none. It omits units that would not change.
func (o *Outcome) updatesWithoutGrowth(entries []*Entry) (updates []*Entry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	units := map[string][]*Entry{}
	for _, x := range entries {
		if o.entries[x].lacksRoom {
			units[x.Unit] = append(units[x.Unit], x)
		}
	}
	for _, unit := range units {
		if reduced := reduce(unit); slices.ContainsFunc(reduced, func(x *Entry) bool { return !x.changesNothing() }) {
			updates = append(updates, reduced...)
			for _, x := range unit {
				o.unsure[x] = true
			}
		}
	}
	return updates
}

// reduce returns copies of those entries of a unit that need no room: its updates, and its change to another type if that is possible
// with one address.
func reduce(unit []*Entry) []*Entry {
	var updates, others []*Entry
	growth := 0
	for _, x := range unit {
		reduced := *x
		if x.New != nil {
			placeOfOne := &backend.RRset{Values: []string{""}}
			reduced.New = withoutGrowth(cmp.Or(zones.Stored(x.Old), placeOfOne), x.New)
		}
		if x.Op() != "update" {
			reduced.New = cmp.Or(reduced.New, x.New)
			others, growth = append(others, &reduced), growth+backend.Growth(backend.Change{Old: zones.Stored(x.Old), New: reduced.New})
		} else if reduced.New != nil {
			updates = append(updates, &reduced)
		}
	}
	if growth > 0 {
		return updates
	}
	return append(updates, others...)
}

// withoutGrowth returns wanted with at most as many values as old, preferring those that exist. It returns nil if values would have to be
// omitted that are no addresses: each address can stand for the others, but no text can.
func withoutGrowth(old, wanted *backend.RRset) *backend.RRset {
	if len(wanted.Values) <= len(old.Values) {
		return wanted
	}
	if wanted.Type != "A" && wanted.Type != "AAAA" {
		return nil
	}
	var existing, added []string
	for _, value := range wanted.Values {
		if slices.Contains(old.Values, value) {
			existing = append(existing, value)
		} else {
			added = append(added, value)
		}
	}
	reduced := *wanted
	reduced.Values = slices.Sorted(slices.Values(append(existing, added...)[:len(old.Values)]))
	return &reduced
}
