// Package owners finds which external-dns owns each record of a zone, whatever its prefix or suffix is.
package owners

import (
	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Owned is a record with one of its ownership records, which is in Text.
type Owned struct {
	Record, Text *backend.RRset
	Owner        string
	Ambiguous    bool // the ownership record may belong to another record instead
}

// Of returns the records that have an ownership record with a record type in its name. It omits ownership records that may be leftovers.
func Of(zone []backend.RRset, registry ownership.Registry) (all []Owned) {
	records := make(map[backend.Key]*backend.RRset, len(zone))
	for i := range zone {
		records[zone[i].Key] = &zone[i]
	}
	ownerOf := func(r *backend.RRset) (string, bool) {
		id := registry.OwnerOf(r.Type, r.Values)
		return id, id != ""
	}
	for text, m := range backend.OwnershipRecords(zone, registry.Format(), ownerOf) {
		if m.Type != ownername.AnyType && m.Certainty > ownername.Doubtful {
			id, _ := ownerOf(text)
			all = append(all, Owned{Record: records[text.DescribedKey(m.Reading)], Text: text, Owner: id, Ambiguous: !m.AllowsDeletion()})
		}
	}
	return all
}
