package deletion

import (
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// A wrong change of the configuration can publish many names, for example internal ones in a public view. The deletion limit must not
// keep them published after the change is corrected. So the names that each change has published are remembered, as hashes.

const (
	// publishingTime is how long after a change of the configuration new records count as its result.
	publishingTime = time.Hour
	// revertTime is how long the limit does not apply to their withdrawal. Afterwards it protects them from a wrong drop rule.
	revertTime = 30 * 24 * time.Hour
)

// Revertible are the records that changes of the configuration have published. The limit does not block their withdrawal by a later change.
type Revertible struct {
	Configuration string        `json:"configuration,omitempty"` // identifies the configuration of the last synchronization
	Previous      string        `json:"previous,omitempty"`      // identifies the one before it
	ChangedAt     time.Time     `json:"changedAt,omitzero"`      // zero for the first configuration
	Published     []Publication `json:"published,omitempty"`
}

// Publication is the names that one change has published in a zone.
type Publication struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	ChangedAt time.Time `json:"changedAt"`
	Previous  string    `json:"previous"` // identifies the configuration before the change
	Hashes    Hashes    `json:"hashes,omitempty"`
}

// NoteConfiguration stores which configuration a synchronization has.
func (t *Tracker) NoteConfiguration(id string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &t.revertible
	if r.Configuration != "" && r.Configuration != id {
		r.Previous = r.Configuration
		r.ChangedAt = now
	}
	r.Configuration = id
	r.Published = slices.DeleteFunc(r.Published, func(p Publication) bool { return now.Sub(p.ChangedAt) > revertTime })
}

// NotePlanned stores the new names among the changes of a zone. It reports whether Revertible may have changed.
func (t *Tracker) NotePlanned(zone zones.ViewZone, changes iter.Seq[Change], snapshot *zones.Snapshot, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.revertible.ChangedAt) > publishingTime {
		return false
	}
	var created []Key
	for c := range changes {
		if c.New != nil && c.Old == nil && !joinsExistingRecord(snapshot, c) {
			created = append(created, GroupOf(c.View, c.Key))
		}
	}
	if len(created) > 0 {
		t.revertible.add(zone.View.Name, zone.Zone, created)
	}
	return len(created) > 0
}

// joinsExistingRecord reports whether a new record only joins or replaces an existing one, such as AAAA at a name that has A.
func joinsExistingRecord(snapshot *zones.Snapshot, c Change) bool {
	for _, existing := range snapshot.RRsets(c.View, c.Key.Name) {
		if GroupOf(c.View, existing.Key) == GroupOf(c.View, c.Key) {
			return true
		}
	}
	return false
}

// add adds records to the publication of the last change.
func (r *Revertible) add(view, zone string, created []Key) {
	i := slices.IndexFunc(r.Published, func(p Publication) bool { return p.View == view && p.Zone == zone && p.ChangedAt.Equal(r.ChangedAt) })
	switch {
	case i < 0:
		i = len(r.Published)
		r.Published = append(r.Published, Publication{View: view, Zone: zone, ChangedAt: r.ChangedAt, Previous: r.Previous})
	case len(r.Published[i].Hashes) == 0: // the publication already stands for the whole zone
		return
	}
	r.Published[i].Hashes = r.Published[i].Hashes.with(created)
	sets := make([]*Hashes, len(r.Published))
	for i := range sets {
		sets[i] = &r.Published[i].Hashes
	}
	shrink(sets)
}

// markReverted marks the candidates of a zone that an earlier configuration has published, and that the current one does not select.
func (r *review) markReverted(candidates []*Candidate, zone zones.ViewZone) {
	for _, p := range r.revertible.Published {
		mayBeItsView := p.View == zone.View.Name || r.mayBeRenamed(p.View)
		isOfCurrentConfiguration := p.ChangedAt.Equal(r.revertible.ChangedAt)
		if p.Zone != zone.Zone || !mayBeItsView || isOfCurrentConfiguration {
			continue
		}
		for _, candidate := range candidates {
			if candidate.isWithdrawn() && p.Hashes.has(candidate.Key) {
				candidate.markIntended()
			}
		}
	}
}

// isWithdrawn reports whether a rule or a filter excludes a record, and that does not look like a mistake.
func (d *pendingDeletion) isWithdrawn() bool {
	return (d.finding.Cause == retention.ExcludedByRule || d.isFilteredOut()) && d.finding.Suspicion == ""
}

// Reverted returns policy.Facts.Reverted: whether a change has published a record, and the configuration is exactly as before that change.
func (t *Tracker) Reverted(zoneOf func(view, name string) string) func(view, name, typ, setID string) bool {
	undone := sync.OnceValue(t.undonePublications)
	return func(view, name, typ, setID string) bool {
		inZone := undone()[zoneKey{view, zoneOf(view, name)}]
		return slices.ContainsFunc(inZone, func(hasPublished func(Key) bool) bool { return hasPublished(Key{view, name, typ, setID}) })
	}
}

// undonePublications returns the matchers of the publications whose changes have been undone since.
func (t *Tracker) undonePublications() map[zoneKey][]func(Key) bool {
	byZone := map[zoneKey][]func(Key) bool{}
	current := t.Revertible()
	for _, p := range current.Published {
		if isUndone := p.Previous == current.Configuration; isUndone {
			zone := zoneKey{p.View, p.Zone}
			byZone[zone] = append(byZone[zone], p.Hashes.has)
		}
	}
	return byZone
}

// Revertible returns what must be stored for the next start.
func (t *Tracker) Revertible() Revertible {
	t.mu.RLock()
	defer t.mu.RUnlock()
	stored := t.revertible
	stored.Published = slices.Clone(stored.Published)
	return stored
}

// RestoreRevertible continues with the state from before a restart, or of the previous leader.
func (t *Tracker) RestoreRevertible(stored Revertible) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.revertible = stored
	t.revertible.Published = slices.Clone(stored.Published)
}
