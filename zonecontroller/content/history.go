package content

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// History is what is known about the DNSRecords of a zone besides their current versions.
type History struct {
	// Published contains the last published version of each DNSRecord, as in Wanted.Parts. The caller removes deleted objects.
	Published map[types.NamespacedName]backend.RRset
	// Refused contains the DNSRecords whose current version is in conflict with the content of a server.
	Refused map[types.NamespacedName]Fault
	// Held contains the DNSRecords whose published version is kept even if the zone does not allow their namespace.
	Held map[types.NamespacedName]bool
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
	faults := map[types.NamespacedName]Fault{}
	own, zoneFaults := Zone(z)
	if len(zoneFaults) > 0 {
		return Wanted{}, faults // there is no valid zone
	}

	entries := h.entries(z, newAdmission(own, 0), recs, faults)
	// Repeat after an object falls back to its published version, because that can conflict with entries that are already accepted.
	for {
		slices.SortFunc(entries, compareEntries)
		a := newAdmission(own, len(entries))
		refused := map[types.NamespacedName]Fault{}
		repeat := false
		for i, e := range entries {
			f := a.admit(e)
			if f == nil {
				continue
			}
			isUnpublished := e.precedence == edited || e.precedence == fresh
			if last := h.publishedEntry(z, e.id); last != nil && isUnpublished {
				entries[i] = last
				faults[e.id] = *f
				repeat = true
			} else {
				refused[e.id] = *f
			}
		}
		if !repeat {
			maps.Copy(refused, faults)
			return a.wanted(), refused
		}
	}
}

// entries returns one entry for each object: its current version if that is valid by itself, and otherwise its published one.
func (h History) entries(z *v1alpha1.DNSZone, a *admission, recs []v1alpha1.DNSRecord, faults map[types.NamespacedName]Fault) []*entry {
	isMember, _ := Members(z) // an error is reported by Zone
	entries := make([]*entry, 0, len(recs))
	valid := make(map[types.NamespacedName]bool, len(recs))
	for i := range recs {
		r := &recs[i]
		if r.DeletionTimestamp != nil || !isMember(r) {
			continue
		}
		e, f := a.read(z, r)
		if refusal, refused := h.Refused[idOf(r)]; refused {
			f = &refusal
		}
		if f != nil {
			faults[idOf(r)] = *f
			continue
		}
		last := h.Published[e.id]
		switch {
		case last.Key == e.key && slices.Equal(last.Values, e.values):
			e.precedence = published
		case last.Name == e.key.Name:
			e.precedence = edited
		}
		entries = append(entries, e)
		valid[e.id] = true
	}

	for id := range h.Published {
		if valid[id] {
			continue
		}
		if last := h.publishedEntry(z, id); last != nil {
			entries = append(entries, last)
		}
	}
	return entries
}

// publishedEntry returns the published version of an object, or nil if nothing is published or the zone does not allow the namespace.
func (h History) publishedEntry(z *v1alpha1.DNSZone, id types.NamespacedName) *entry {
	last, known := h.Published[id]
	isKept := h.Held[id] || Allows(z.Namespace, z.Spec.RecordNamespaces, id.Namespace)
	if !known || !isKept {
		return nil
	}
	e := &entry{id: id, key: last.Key, ttl: last.TTL, values: last.Values, targets: targetsOf(last.Type, last.Values), precedence: published}
	if _, ok := allowsName(z, id.Namespace, last.Name); !ok {
		e.precedence = tolerated
	}
	return e
}
