package rfc2136

import (
	"cmp"
	"strings"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/backend"
)

// catchUpChanges returns the changes that a server needs after it was excluded from reads and writes. existing is the server's zone, others
// is what the active servers agree on, and missedChanges are the changes since the exclusion, which are newer than others.
//
// An RRset is only copied from the active servers if external-dns owns it there. It is copied if this server lacks it, or has a different
// version that external-dns owns, too. An RRset is never deleted because the active servers lack it: they may have lost it. external-dns
// deletes it if necessary.
func catchUpChanges(existing *zoneCopy, others []backend.RRset, missedChanges map[backend.Key]backend.Change) []backend.Change {
	var changes []backend.Change
	for k, c := range missedChanges {
		changes = appendIfEffective(changes, backend.Change{Old: existing.get(k), New: c.New, Unit: c.Unit})
	}
	if len(others) == 0 {
		return changes
	}

	ownedThere, ownedHere := ownedSets(others), ownedSets(existing.sets)
	for i := range others {
		wanted := &others[i]
		unit, isOwnedThere := ownedThere[wanted.Key]
		_, hasNewerChange := missedChanges[wanted.Key]
		isDisputed := wanted.TTL == 0 // an RRset has no TTL if the active servers disagree about it
		if hasNewerChange || !isOwnedThere || isDisputed {
			continue
		}
		old := existing.get(wanted.Key)
		_, isOwnedHere := ownedHere[wanted.Key]
		if old == nil || isOwnedHere {
			changes = appendIfEffective(changes, backend.Change{Old: old, New: wanted, Unit: unit})
		}
	}
	return changes
}

// appendIfEffective appends c unless it leaves both the values and the TTL as they are.
func appendIfEffective(changes []backend.Change, c backend.Change) []backend.Change {
	ttlDiffers := c.Old != nil && c.New != nil && c.Old.TTL != c.New.TTL
	if c.Old.Same(c.New) && !ttlDiffers {
		return changes
	}
	return append(changes, c)
}

// ownedSets maps the RRsets that external-dns owns, and their ownership records, to the name that groups their changes (Change.Unit).
func ownedSets(sets []backend.RRset) map[backend.Key]string {
	units := map[backend.Key]string{}
	ownerOf := func(r *backend.RRset) (string, bool) {
		if !isOwnershipRecord(r) {
			return "", false
		}
		owner, _, _ := strings.Cut(r.Values[0], ",external-dns/resource=") // it only has to distinguish the owners
		return owner, true
	}
	for text, m := range backend.OwnershipRecords(sets, ownername.Format{}, ownerOf) {
		units[text.Key] = cmp.Or(units[text.Key], text.Name) // a unit of its own, unless the owned RRset is recognized
		// external-dns corrects the other records itself.
		if m.AllowsDeletion() || m.Certainty == ownername.Missing && m.IsLiteral() {
			units[text.DescribedKey(m.Reading)], units[text.Key] = m.Host, m.Host
		}
	}
	return units
}

func isOwnershipRecord(r *backend.RRset) bool {
	return r.Type == "TXT" && strings.HasPrefix(strings.TrimPrefix(r.Values[0], `"`), "heritage=external-dns,")
}

// successfulChanges returns the changes without an error, including unchanged RRsets, which a server needs if its zone was emptied.
func successfulChanges(units []*unit, err error) []backend.Change {
	failed := map[backend.Key]bool{}
	for _, e := range backend.Errors(err) {
		if e.Key == (backend.Key{}) {
			return nil // the error concerns the whole zone
		}
		failed[e.Key] = true
		for _, k := range e.Rest { // the changes that were not reached
			failed[k] = true
		}
	}

	var all []backend.Change
	for _, u := range units {
		for _, c := range u.changes {
			if !failed[c.Key()] {
				all = append(all, cloneForReplay(c))
			}
		}
	}
	return all
}

// cloneForReplay returns what is needed to repeat a change on another server: the new RRset, or only the key for a deletion.
func cloneForReplay(c backend.Change) backend.Change {
	k := backend.Key{Name: c.Key().Name, Type: c.Key().Type}
	if c.New == nil {
		return backend.Change{Old: &backend.RRset{Key: k}, Unit: c.Unit}
	}
	return backend.Change{New: &backend.RRset{Key: k, TTL: c.New.TTL, Values: clonedValues(c.New)}, Unit: c.Unit}
}
