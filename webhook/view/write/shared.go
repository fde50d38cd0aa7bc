package write

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// SharedResult is how Writer.WriteShared has ended.
type SharedResult int

const (
	// SharedSent means that the changes were made, or got no response. An outage can end at any time, and an update must then follow at once.
	SharedSent SharedResult = iota
	// SharedOvertaken means that another cluster has changed the same names first, or may have.
	SharedOvertaken
	// SharedRefused means that the same changes would probably fail again.
	SharedRefused
	// SharedDenied means that they would fail again, because a permission is missing.
	SharedDenied
)

// WriteShared makes changes that follow from the records of all clusters. They need no checks of addresses and deletions, because each
// cluster's records passed these checks when the cluster stored them.
func (w *Writer) WriteShared(
	ctx context.Context, at zones.ViewZone, changes []backend.Change, snapshot *zones.Snapshot,
) (SharedResult, error) {
	zone, reasons := w.sharedIn(snapshot, at), map[string]string{}
	for _, unit := range backend.Units(changes) {
		reasons[unit[0].Group()] = zone.Reason(unit)
	}
	entries := make([]*Entry, len(changes))
	out := &Outcome{Origin: fromClusters}
	for i, c := range changes {
		r := cmp.Or(c.New, c.Old)
		entries[i] = &Entry{
			View: at.View, Zone: at.Zone, Key: r.Key, Old: c.Old, New: c.New, Unit: c.Group(), Guard: c.Guard,
			// The TXT records of package share count as ownership records.
			IsOwnership: r.Name != c.Group() || backend.Reserved(r.Name),
			Why:         reasons[c.Group()],
		}
	}
	w.Write(ctx, w.Jobs(entries, out), snapshot, out)
	err := w.Report(slices.DeleteFunc(slices.Clone(entries), out.NeedsNoReport), out, nil) // each entry has its reason
	switch {
	case out.isRefused() && out.Failures[0].Kind == backend.Denied:
		return SharedDenied, err
	case out.isRefused():
		return SharedRefused, err
	case slices.ContainsFunc(entries, func(x *Entry) bool { return x.Postponed }): // set by withoutConflicts
		return SharedOvertaken, err
	}
	return SharedSent, err
}

// withoutConflicts marks the entries that another cluster has changed first, and returns the other errors. Such conflicts are normal.
func withoutConflicts(entries []*Entry, errs []*backend.Error) error {
	var others []error
	conflicts := map[backend.Key]bool{}
	for _, e := range errs {
		if e.Kind != backend.Conflict {
			others = append(others, e)
			continue
		}
		for _, key := range append([]backend.Key{e.Key}, e.Rest...) {
			conflicts[key] = true
		}
	}
	for _, x := range entries {
		x.Postponed = conflicts[x.Key] || conflicts[backend.Key{}] // an error without a key applies to all entries
	}
	return errors.Join(others...)
}

// sharedIn returns the shared names in a zone. The result is empty if the zone could not be listed.
func (w *Writer) sharedIn(snapshot *zones.Snapshot, at zones.ViewZone) *share.Zone {
	if content := snapshot.ContentOf(at); content != nil && content.Shared != nil {
		return w.Monitors.Judged(at.View.Name, content.Shared, time.Now())
	}
	return share.ReadZone(at.Zone, nil, w.Registry, nil) // without records, and without a previous result
}

// isExpected reports whether an error is no fault: a cluster finds out by trying where it may create its heartbeat.
func (o *Outcome) isExpected(x *Entry, err error) bool {
	createsHeartbeat := o.Origin == fromClusters && x.Old == nil && share.IsHeartbeat(x.Key.Name)
	return createsHeartbeat && err != nil && backend.KindOf(err) == backend.Denied
}
