package simulation

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// The exceptions in this file allow a record to stay although nothing requests it. They only use the history and the zones, because a
// webhook that keeps a record by mistake would also give a reason for that.

// unrequested returns how many of these records of a name have no successor in the settled state.
func (m moment) unrequested(at name, existing records) int {
	hasSuccessor := func(old backend.RRset) bool {
		return slices.ContainsFunc(m.actual.records[at], func(wanted backend.RRset) bool {
			return retention.TypeGroup(wanted.Type) == retention.TypeGroup(old.Type) && wanted.SetID == old.SetID
		})
	}
	return len(slices.DeleteFunc(slices.Clone(existing), hasSuccessor))
}

func (r *run) hasLeftover(at name) bool {
	return r.moments[r.now].unrequested(at, r.recordsInZone(at)) > 0
}

// mayBeBlocked reports whether the deletion of a name's records may have exceeded the limit, together with the others of its zone.
func (r *run) mayBeBlocked(at name) bool {
	if !r.hasLeftover(at) {
		return false
	}
	removed, staying := r.countRemovals(at.server, zoneOf(at.server, at.host))
	return slices.ContainsFunc(r.momentsSoFar(), func(m moment) bool {
		rails := r.file(m.config).Rails
		// rails.maxDeleteMin does not apply to objects that are filtered out.
		mayBeFiltered := len(m.requesting(at.host)) > 0 && m.unrequested(at, r.recordsInZone(at)) > 0 && len(m.actual.states[at].Dropped) == 0
		return (removed > rails.MaxDeleteMin || mayBeFiltered) && float64(removed) > rails.MaxDeleteShare*float64(removed+staying)
	})
}

// countRemovals returns how many RRsets of a zone have been unrequested so far, and how many have existed all the time.
func (r *run) countRemovals(server int, zone string) (removed, staying int) {
	for at := range r.timelines {
		if at.server != server || zoneOf(server, at.host) != zone {
			continue
		}
		most, fewest := r.moments[r.now].unrequested(at, r.recordsInZone(at)), len(r.recordsInZone(at))
		for _, m := range r.momentsSoFar()[1:] {
			existing := r.recordsAt(at, m.start)
			most, fewest = max(most, m.unrequested(at, existing)), min(fewest, len(existing))
		}
		removed, staying = removed+most, staying+max(0, fewest-most)
	}
	return removed, staying
}

// isRestoredWithoutObject reports whether a backup has brought back a record whose object no longer requests it. The webhook cannot tell it
// from the record of another external-dns with the same owner ID.
func (r *run) isRestoredWithoutObject(at name) bool {
	isDropped := len(r.moments[r.now].actual.states[at].Dropped) > 0
	return r.hasLeftover(at) && r.countRestores(at) > 0 && !isDropped || r.isRestoredAgain(at)
}

// isRestoredAgain reports whether a second restore has brought back a record, as another external-dns would.
func (r *run) isRestoredAgain(at name) bool { return r.hasLeftover(at) && r.countRestores(at) > 1 }

// countRestores returns how often a backup has changed the records of a name.
func (r *run) countRestores(at name) (count int) {
	for _, m := range r.momentsSoFar() {
		isThen := func(c change) bool { return c.at == m.start && len(c.records) > 0 }
		if m.Restore != nil && m.Restore.Server == at.server && slices.ContainsFunc(r.timelines[at], isThen) {
			count++
		}
	}
	return count
}
