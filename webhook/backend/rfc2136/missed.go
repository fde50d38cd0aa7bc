package rfc2136

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/wire"
)

// catchUpChanges returns the changes that a server needs after it was excluded from reads and writes. existing is the server's zone, others
// is what the active servers agree on, and missedChanges are the changes since the exclusion, which are newer than others.
//
// An RRset is only copied from the active servers if external-dns owns it there. It is copied if this server lacks it, or has a different
// version that external-dns owns, too. An RRset is never deleted because the active servers lack it: they may have lost it. external-dns
// deletes it if necessary.
func catchUpChanges(existing *zoneCopy, others []backend.RRset, missedChanges map[backend.Key]backend.Change) []backend.Change {
	var changes []backend.Change
	replace := func(old, wanted *backend.RRset, unit string) {
		ttlDiffers := old != nil && wanted != nil && old.TTL != wanted.TTL
		if !old.Same(wanted) || ttlDiffers {
			changes = append(changes, backend.Change{Old: old, New: wanted, Unit: unit})
		}
	}
	for k, c := range missedChanges {
		replace(existing.get(k), c.New, c.Unit)
	}
	if len(others) == 0 {
		return changes
	}

	ownedByOthers, ownedHere := ownedSets(others), ownedSets(existing.sets)
	for i := range others {
		wanted := &others[i]
		unit, owned := ownedByOthers[wanted.Key]
		_, hasNewerChange := missedChanges[wanted.Key]
		isDisputed := wanted.TTL == 0 // the active servers disagree
		if hasNewerChange || !owned || isDisputed {
			continue
		}
		old := existing.get(wanted.Key)
		if _, owned := ownedHere[wanted.Key]; old == nil || owned {
			replace(old, wanted, unit)
		}
	}
	return changes
}

// ownedSets maps the RRsets that external-dns owns, and their ownership records, to the name that groups their changes (Change.Unit). The
// name of an ownership record contains the type before the owned name, as in a-www or edns-a.www. Other formats (a suffix, a replacement
// for the asterisk) are not recognized; external-dns corrects these records itself.
func ownedSets(sets []backend.RRset) map[backend.Key]string {
	owned := map[backend.Key]string{}
	for i := range sets {
		ownership := &sets[i]
		if ownership.Type != "TXT" || !strings.HasPrefix(strings.TrimPrefix(ownership.Values[0], `"`), "heritage=external-dns,") {
			continue
		}
		owned[ownership.Key] = ownership.Name
		wordStart := 0
		for i, c := range []byte(ownership.Name) {
			if c != '-' && c != '.' && c != '_' {
				continue
			}
			if t, ok := wire.TypeOf(strings.ToUpper(ownership.Name[wordStart:i])); ok {
				record := backend.Key{Name: ownership.Name[i+1:], Type: t.String()}
				owned[record] = record.Name
				owned[ownership.Key] = record.Name
			}
			wordStart = i + 1
		}
	}
	return owned
}

// successfulChanges returns the changes without an error, including unchanged RRsets, which a server needs if its zone was emptied. It
// clones all strings, because the originals would keep a large request in memory.
func successfulChanges(units []*unit, err error) []backend.Change {
	failed := map[backend.Key]bool{}
	for _, e := range backend.Errors(err) {
		if e.Key == (backend.Key{}) {
			return nil // the error concerns the whole zone
		}
		failed[e.Key] = true
		for _, k := range e.Rest {
			failed[k] = true
		}
	}

	var all []backend.Change
	for _, u := range units {
		for _, c := range u.changes {
			k := c.Key()
			if failed[k] {
				continue
			}
			kept := &backend.RRset{Key: backend.Key{Name: strings.Clone(k.Name), Type: k.Type}, Values: clonedValues(c.New)}
			change := backend.Change{Unit: strings.Clone(c.Unit)}
			if c.New == nil {
				change.Old = kept
			} else {
				kept.TTL = c.New.TTL
				change.New = kept
			}
			all = append(all, change)
		}
	}
	return all
}
