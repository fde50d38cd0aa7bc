package gandi

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// spellings returns the relative names under which LiveDNS has the records of a name, at least one. They are case-sensitive there.
// For example, www.example.org can exist as www and as WWW. known are records of the name that the listing may lack.
func (w *writer) spellings(name string, known []entry) (all []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if listed := cmp.Or(w.freshListing, w.Listed); listed != nil {
		known = slices.Concat(known, listed.Names[name])
	}
	for _, e := range known {
		if !slices.Contains(all, e.Raw.Name) {
			all = append(all, e.Raw.Name)
		}
	}
	if all == nil {
		return []string{relative(name, w.ID)}
	}
	return all
}

// adoptSpelling gives the new records of edits the spelling of the existing ones, and returns all spellings of their name.
func (w *writer) adoptSpelling(edits []edit) []string {
	var replaced []entry
	for _, e := range edits {
		if e.Before != nil {
			replaced = append(replaced, *e.Before)
		}
	}
	all := w.spellings(edits[0].Key().Name, replaced)
	for _, e := range edits {
		if e.After != nil && e.Before != nil {
			e.After.Raw.Name = e.Before.Raw.Name
		} else if e.After != nil {
			e.After.Raw.Name = all[0]
		}
	}
	return all
}

// markDuplicates protects the record sets that exist in two spellings, because a change of one would leave the values of the other.
func markDuplicates(entries []entry) []entry {
	first := make(map[backend.Key]*entry, len(entries))
	for i := range entries {
		e := &entries[i]
		if other := first[e.Key]; other != nil {
			// An entry without Set is not managed, and Foreign is the error for any attempt to change it.
			e.Set = nil
			e.Foreign = fmt.Errorf("%w: it exists as %s and as %s: delete one", backend.ErrConflict, other.Raw.Name, e.Raw.Name)
			other.Set = nil
			other.Foreign = e.Foreign
		} else {
			first[e.Key] = e
		}
	}
	return entries
}
