package controller

import (
	"context"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// If a program deletes its RRset on one primary, the others keep their originals until the end of a move. A restart ends the evidence for
// that deletion, so the ledger has a mark for it as long as another primary has the RRset.

// deletionMark returns the mark for an RRset that an update has deleted on the primary.
func (s *zoneServer) deletionMark(set *backend.RRset) backend.Key {
	return newMark(deletedOnPrimary, s.place(), set)
}

// addDeletionMarks adds the marks that are still needed to existing, and those of proven deletions to proven.
func addDeletionMarks(ctx context.Context, plan *plan, primaries []*primary, existing, proven map[backend.Key]bool) {
	if len(primaries) < 2 {
		return
	}
	foreign := foreignOfEach(primaries, plan)
	for p, here := range foreign {
		for other, there := range foreign {
			for key, set := range there {
				if here[key] == nil {
					existing[p.deletionMark(set)] = true
				}
			}
			deleted := p.sharedWith(other).deleted
			if len(deleted) == 0 || p.cause != causeUpdates || !p.hasRunWithoutRestart(ctx) {
				continue
			}
			for _, set := range deleted {
				proven[p.deletionMark(set)] = true
			}
		}
	}
}

// withoutReturns removes the changes that would give a primary an RRset that was deleted there.
func (o *ownership) withoutReturns(changes []backend.Change, p *primary) []backend.Change {
	return slices.DeleteFunc(changes, func(c backend.Change) bool { return c.Old == nil && o.has(p.deletionMark(c.New)) })
}

// withMarkedDeletions corrects the changes with which p takes over from a leaving primary, so that no deleted RRset remains.
func (l *leavingServer) withMarkedDeletions(
	changes []backend.Change, p *primary, onLeaving, onSelected map[backend.Key]*backend.RRset,
) []backend.Change {
	changes = l.owners.withoutReturns(changes, p)
	var deletions []backend.Change
	for _, key := range slices.SortedFunc(maps.Keys(onSelected), content.CompareKeys) {
		if set := onSelected[key]; onLeaving[key] == nil && l.owners.has(l.deletionMark(set)) {
			deletions = append(deletions, backend.Change{Old: set})
		}
	}
	return append(changes, withoutRepeats(changes, deletions)...)
}
