package content

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// History is what is known about the DNSRecords of a zone besides their current versions.
type History struct {
	// Published contains the last published version of each DNSRecord, as in Wanted.Parts.
	Published map[types.NamespacedName]backend.RRset
	// Deleted contains the last published version of each DNSRecord that has left the zone, which may also be in Published. Such a version
	// only stays while its host changes hands.
	Deleted map[types.NamespacedName]backend.RRset
	// Refused contains the DNSRecords whose current version is in conflict with the content of a server.
	Refused map[types.NamespacedName]Fault
	// Held contains the DNSRecords whose published version is kept even if the zone does not allow their namespace.
	Held map[types.NamespacedName]bool
	// Absent contains the DNSRecords that may still come to the zone. Their published version is kept like that of a held one, but only
	// until a new DNSRecord that may replace it requests its name.
	Absent map[types.NamespacedName]bool
	// Foreign contains the RRsets of other programs, as ForeignIn returns them.
	Foreign []Foreign
	// Children contains the child zones, whose names belong to their namespaces.
	Children Below
	// Tenures are those of the last result, and Now is the time that they are compared with.
	Tenures Tenures
	Now     time.Time
}

// precedence decides conflicts between entries (parsed DNSRecords). The entry with the lower value wins. The values start at -2, so that
// fresh is the zero value.
type precedence int

const (
	published precedence = iota - 2 // the servers have these values for the object
	edited                          // the object has published other records with this name
	fresh                           // the object has not published this name
	tolerated                       // published, but the zone's rules no longer give the name to the object's namespace
)

// Records returns the RRsets of a zone's DNSRecords, and the errors of the rejected DNSRecords. If the current version of an object is
// rejected or not in recs, its published version is kept, unless the zone does not allow the object's namespace.
func (h History) Records(z *v1alpha1.DNSZone, recs []v1alpha1.DNSRecord) (Wanted, map[types.NamespacedName]Fault) {
	own, zoneFaults := Zone(z)
	if len(zoneFaults) > 0 {
		return Wanted{}, map[types.NamespacedName]Fault{} // there is no valid zone
	}

	entries, faults := h.currentEntries(z, own, recs)
	entries = h.appendPublished(z, entries)
	// Repeat after an object falls back to its published version, because that can conflict with entries that are already accepted.
	for {
		holders := h.newHolders(z, own, entries, recs)
		accepted, conflicts := h.admitAll(own, entries, holders)
		if holders.dismissUnfit(accepted.parts) {
			continue
		}
		reverted := h.revertToPublished(z, entries, conflicts)
		if len(reverted) == 0 {
			maps.Copy(conflicts, faults) // if both versions of an object are rejected, report the fault of the current one
			return accepted.wanted(), conflicts
		}
		for _, id := range reverted {
			faults[id] = conflicts[id]
		}
	}
}

// admitAll sorts the entries, and adds them to the zone's own RRsets. Entries that are incompatible with earlier ones are returned as
// conflicts, and so are contested entries that stay.
func (h History) admitAll(
	own []backend.RRset, entries []*entry, holders *holders,
) (accepted *admission, conflicts map[types.NamespacedName]Fault) {
	if holders != nil {
		entries = slices.Concat(entries, holders.kept)
	}
	for _, e := range entries {
		if e.precedence == published {
			e.contested = holders.check(e)
		}
	}
	slices.SortFunc(entries, compareEntries)

	accepted = newAdmission(own, len(entries))
	accepted.holders = holders
	conflicts = map[types.NamespacedName]Fault{}
	var rejected []*entry
	for _, e := range entries {
		f := accepted.admit(e)
		if f != nil {
			rejected = append(rejected, e)
		}
		if f = cmp.Or(f, e.contested); f != nil {
			conflicts[e.id] = *f
		}
	}
	for _, e := range rejected {
		if accepted.isRepeat(e, h.Foreign) {
			accepted.repeats[e.id] = e.key
			delete(conflicts, e.id)
		}
	}
	return accepted, conflicts
}

// revertToPublished replaces each rejected, unpublished entry by the published version of its object, if there is one.
func (h History) revertToPublished(
	z *v1alpha1.DNSZone, entries []*entry, conflicts map[types.NamespacedName]Fault,
) (reverted []types.NamespacedName) {
	for i, e := range entries {
		_, inConflict := conflicts[e.id]
		isUnpublished := e.precedence == edited || e.precedence == fresh
		if !inConflict || !isUnpublished {
			continue
		}
		if last := h.publishedEntry(z, e.id); last != nil {
			entries[i] = last
			reverted = append(reverted, e.id)
		}
	}
	return reverted
}

// currentEntries parses the current version of each DNSRecord of the zone. One that is invalid by itself, or in h.Refused, gets a fault
// instead of an entry.
func (h History) currentEntries(
	z *v1alpha1.DNSZone, own []backend.RRset, recs []v1alpha1.DNSRecord,
) ([]*entry, map[types.NamespacedName]Fault) {
	parser := newAdmission(own, 0) // admits no entries; it only provides the zone's name and default TTL
	isMember, _ := Members(z)      // an error is reported by Zone
	entries := make([]*entry, 0, len(recs))
	faults := map[types.NamespacedName]Fault{}
	for i := range recs {
		r := &recs[i]
		if r.DeletionTimestamp != nil || !isMember(r) {
			continue
		}
		e, f := parser.read(z, r)
		if refusal, refused := h.Refused[idOf(r)]; refused {
			f = &refusal
		}
		if f != nil {
			faults[idOf(r)] = *f
			continue
		}
		e.precedence, e.lastKey = h.precedenceOf(e), h.Published[e.id].Key
		entries = append(entries, e)
	}
	return entries, faults
}

// precedenceOf compares the current version of an object with its published one.
func (h History) precedenceOf(current *entry) precedence {
	last := h.Published[current.id]
	switch {
	case last.Key == current.key && slices.Equal(last.Values, current.values):
		return published
	case last.Name == current.key.Name:
		return edited
	}
	return fresh
}

// appendPublished appends the published version of each object that has no entry.
func (h History) appendPublished(z *v1alpha1.DNSZone, entries []*entry) []*entry {
	hasEntry := make(map[types.NamespacedName]bool, len(entries))
	newEntries := map[string][]*entry{} // by name
	for _, e := range entries {
		hasEntry[e.id] = true
		if e.precedence == fresh && len(h.Absent) > 0 {
			newEntries[e.key.Name] = append(newEntries[e.key.Name], e)
		}
	}
	for id, set := range h.Published {
		replaces := func(e *entry) bool {
			return Displaces(e.key.Type, set.Type) && (e.id.Namespace == id.Namespace || h.isLeftover(z, id))
		}
		if _, isDeleted := h.Deleted[id]; isDeleted || hasEntry[id] || (h.Absent[id] && slices.ContainsFunc(newEntries[set.Name], replaces)) {
			continue
		}
		if last := h.publishedEntry(z, id); last != nil {
			entries = append(entries, last)
		}
	}
	return entries
}

// isLeftover reports whether an object is absent, and would not get its name back if it came.
func (h History) isLeftover(z *v1alpha1.DNSZone, id types.NamespacedName) bool {
	if !h.Absent[id] {
		return false
	}
	_, isNameAllowed := allowsName(z, id.Namespace, h.Published[id].Name)
	return !isNameAllowed || !Allows(z.Namespace, z.Spec.RecordNamespaces, id.Namespace)
}

// publishedEntry returns the published version of an object, or nil if nothing is published or the zone does not allow the namespace.
func (h History) publishedEntry(z *v1alpha1.DNSZone, id types.NamespacedName) *entry {
	last, known := h.Published[id]
	if !known {
		return nil
	}
	return h.entryOf(z, id, last)
}

// entryOf returns the entry for a published version, or nil if the zone does not allow the namespace.
func (h History) entryOf(z *v1alpha1.DNSZone, id types.NamespacedName, last backend.RRset) *entry {
	if isKept := h.Held[id] || h.Absent[id] || Allows(z.Namespace, z.Spec.RecordNamespaces, id.Namespace); !isKept {
		return nil
	}
	e := &entry{id: id, key: last.Key, ttl: last.TTL, values: last.Values, targets: targetsOf(last.Type, last.Values), precedence: published}
	e.lastKey, e.isLeftover = last.Key, h.isLeftover(z, id)
	if _, ok := allowsName(z, id.Namespace, last.Name); !ok {
		e.precedence = tolerated
	}
	return e
}
