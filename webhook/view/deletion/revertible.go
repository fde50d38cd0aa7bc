package deletion

import (
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// A wrong edit of the configuration can publish many names, for example internal ones in a public view. The deletion limit must not keep
// them published after the edit is corrected. So the names that each edit has published are remembered, as hashes.

// revertTime is how long the limit does not apply to their withdrawal. Afterwards it protects them from a wrong drop rule.
const revertTime = 30 * 24 * time.Hour

// Revertible are the records that edits of the configuration have published. The limit does not block their withdrawal by a later edit.
type Revertible struct {
	Configuration string        `json:"configuration,omitempty"` // identifies the configuration of the last synchronization
	ChangedAt     time.Time     `json:"changedAt,omitzero"`      // zero for the first configuration
	Published     []Publication `json:"published,omitempty"`
}

// Edit is a change of the configuration.
type Edit struct {
	ChangedAt time.Time `json:"changedAt"`
	// Previous identifies the settings to which its revert returns: those of names, or the whole configuration before it.
	Previous string `json:"previous"`
}

// Publication is the names that one edit has published in a zone.
type Publication struct {
	View string `json:"view"`
	Zone string `json:"zone"`
	Edit
	Hashes Hashes `json:"hashes,omitempty"`
	// IsExact is false for a publication of version 0.9, which has all new names of its hour. It only counts for the revert of its edit.
	IsExact bool `json:"exact,omitempty"`
}

// NoteConfiguration stores which configuration a synchronization has.
func (t *Tracker) NoteConfiguration(id string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &t.revertible
	if r.Configuration != "" && r.Configuration != id {
		r.ChangedAt, t.editedAfter = now, t.adjusts
	}
	r.Configuration = id
	r.Published = slices.DeleteFunc(r.Published, func(p Publication) bool { return now.Sub(p.ChangedAt) > revertTime })
}

// NotePublished stores the records that an edit is about to publish in a zone.
func (t *Tracker) NotePublished(view, zone string, edit Edit, created []Key) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &t.revertible
	isOfEdit := func(p Publication) bool { return p.View == view && p.Zone == zone && p.ChangedAt.Equal(edit.ChangedAt) }
	i := slices.IndexFunc(r.Published, isOfEdit)
	switch {
	case i < 0:
		i = len(r.Published)
		r.Published = append(r.Published, Publication{View: view, Zone: zone, Edit: edit, IsExact: true})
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

// IsNewRecord reports whether a change creates a record, and does not only join or replace an existing one, such as AAAA beside A.
func (c Change) IsNewRecord(snapshot *zones.Snapshot) bool {
	if c.New == nil || c.Old != nil {
		return false
	}
	for _, existing := range snapshot.RRsets(c.View, c.Key.Name) {
		if GroupOf(c.View, existing.Key) == GroupOf(c.View, c.Key) {
			return false
		}
	}
	return true
}

// markReverted marks the candidates of a zone that an earlier configuration has published, and that the current one does not select.
func (r *review) markReverted(candidates []*Candidate, zone zones.ViewZone) {
	for _, p := range r.revertible.Published {
		mayBeItsView := p.View == zone.View.Name || r.mayBeRenamed(p.View)
		isOfCurrentConfiguration := p.ChangedAt.Equal(r.revertible.ChangedAt)
		if p.Zone != zone.Zone || !mayBeItsView || isOfCurrentConfiguration || !p.IsExact && p.Previous != r.revertible.Configuration {
			continue
		}
		for _, d := range candidates {
			isSuspicious := d.finding.Suspicion != "" && (d.finding.Ground != retention.Presumed || !p.IsExact)
			if (d.finding.Cause == retention.ExcludedByRule || d.isFilteredOut()) && !isSuspicious && p.Hashes.has(d.Key) {
				d.markIntended()
			}
		}
	}
}

// Reverted returns policy.Facts.Reverted: whether an edit has published a record, and current has its Previous again.
func (t *Tracker) Reverted(zoneOf func(view, name string) string, current ...string) func(view, name, typ, setID string) bool {
	stored := sync.OnceValue(t.Revertible)
	return func(view, name, typ, setID string) bool {
		return slices.ContainsFunc(stored().Published, func(p Publication) bool {
			isUndone := slices.Contains(current, p.Previous)
			return isUndone && p.View == view && p.Zone == zoneOf(view, name) && p.Hashes.has(Key{view, name, typ, setID})
		})
	}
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
