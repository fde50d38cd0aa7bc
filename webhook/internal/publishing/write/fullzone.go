package write

import (
	"context"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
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

// updatesWithoutGrowth returns copies of the updates that lack room, reduced so that they need none. It omits units that would not change.
func (o *Outcome) updatesWithoutGrowth(entries []*Entry) (updates []*Entry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	changing := map[string]bool{}
	for _, x := range entries {
		if !o.entries[x].lacksRoom || x.Op() != "update" {
			continue
		}
		update := *x
		if update.New = withoutGrowth(zones.Stored(x.Old), x.New); update.New != nil {
			updates = append(updates, &update)
			changing[x.Unit] = changing[x.Unit] || !update.changesNothing()
			o.unsure[x] = true
		}
	}
	return slices.DeleteFunc(updates, func(x *Entry) bool { return !changing[x.Unit] })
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
