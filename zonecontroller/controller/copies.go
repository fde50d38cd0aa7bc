package controller

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A copy is an RRset of another program that the controller has written. The ledger has a mark for each copy, so that this knowledge
// survives a restart, and passes to the next DNSZone. A mark includes the values: a copy that a program has changed is an original.

// The types of marks. No RRset has them, so releases without marks only remove them from the ledger.
const (
	copiedToPrimary  = "copy"
	deletedOnPrimary = "deleted"
	copiedFromParent = "split" // it stays as long as the zone, see returnToParent
)

func newMark(kind, place string, set *backend.RRset) backend.Key {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", place, set.Name, set.Type, set.Values))
	return backend.Key{Name: fmt.Sprintf("%x", sum[:10]), Type: kind}
}

func isMark(key backend.Key) bool {
	return key.Type == copiedToPrimary || key.Type == deletedOnPrimary || isSplitMark(key)
}

func isSplitMark(key backend.Key) bool { return key.Type == copiedFromParent }

// splitMark returns the mark for an RRset that the zone has got from its parent zone.
func splitMark(set *backend.RRset) backend.Key { return newMark(copiedFromParent, "", set) }

// copyMark returns the mark for a copy on the primary.
func (p *primary) copyMark(set *backend.RRset) backend.Key {
	return newMark(copiedToPrimary, p.place(), set)
}

// place identifies the server in a mark. It does not depend on the name of the DNSServer.
func (s *zoneServer) place() string {
	return canonicalAddress(s.object.Spec.Address, "53") + " " + serverIdentityOf(s.object)
}

// hasOriginal reports whether any primary has a version of an RRset that is no copy.
func (o *ownership) hasOriginal(key backend.Key, foreign foreignByPrimary) bool {
	for p, sets := range foreign {
		if set := sets[key]; set != nil && !o.has(p.copyMark(set)) && !o.unsavedMarks[p.copyMark(set)] {
			return true
		}
	}
	return false
}

// saveMarks adds marks to the ledger. After a failure, which it returns as a problem for the zone's status, the next call adds them.
func (o *ownership) saveMarks(ctx context.Context, marks map[backend.Key]bool) []readiness {
	maps.Copy(o.unsavedMarks, marks)
	if len(o.unsavedMarks) == 0 {
		return nil
	}
	if err := o.add(ctx, slices.Collect(maps.Keys(o.unsavedMarks))); err != nil {
		return []readiness{{ready: true, reason: ReasonLedger, message: fmt.Sprintf("the list of copied records cannot be saved: %v", err)}}
	}
	clear(o.unsavedMarks)
	return nil
}

// copyMarks returns the marks that the foreign RRsets of the primaries would have, and those of the RRsets that we have just written.
func copyMarks(plan *plan, primaries []*primary) (existing, written map[backend.Key]bool) {
	if len(primaries) < 2 { // all RRsets of the only primary are originals
		return nil, nil
	}
	existing, written = map[backend.Key]bool{}, map[backend.Key]bool{}
	for p, sets := range foreignOfEach(primaries, plan) {
		sent := map[backend.Key]*backend.RRset{}
		maps.Copy(sent, p.filledWith)
		for _, c := range p.toRestore {
			sent[c.Key()] = c.New
		}
		for key, set := range sets {
			mark := p.copyMark(set)
			existing[mark] = true
			if sameValues(sent[key], set) {
				written[mark] = true
			}
		}
	}
	return existing, written
}
