package zones

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// impliedOwnership returns ownership records for the apex of a zone, which external-dns receives although they are not stored.
//
// The current format has the record type in the name. For the apex example.org that can be a-example.org, which is outside the zone. If
// the apex has our ownership record in the older format without a type, external-dns would try to create the current one in every
// synchronization. So it gets a copy of the older record under the current name.
func impliedOwnership(registry ownership.Registry, zone string, records []backend.RRset) (implied []backend.RRset) {
	canStoreCurrentFormat := backend.InZone(registry.TextName(zone, endpoint.RecordTypeA), zone)
	if canStoreCurrentFormat {
		return nil
	}
	var apex []*backend.RRset
	untypedName := registry.UntypedTextName(zone)
	untyped := map[string]backend.RRset{} // our ownership records in the older format, by set identifier
	for i := range records {
		r := &records[i]
		if r.Name == untypedName && OwnerIDIn(r) == registry.Owner() {
			untyped[r.SetID] = *r
		} else if r.Name == zone {
			apex = append(apex, r)
		}
	}

	for _, r := range apex {
		copied, found := untyped[r.SetID]
		if found && untypedFormatCovers(r, apex) {
			copied.Name = registry.TextName(zone, r.Type)
			copied.Values = []string{firstOwnershipValue(&copied)}
			implied = append(implied, copied)
		}
	}
	return implied
}

// untypedFormatCovers reports whether an ownership record without a type applies to r, which is one of the records in apex.
func untypedFormatCovers(r *backend.RRset, apex []*backend.RRset) bool {
	if r.Type != endpoint.RecordTypeAAAA {
		return IsAddressOrCNAME(r.Type)
	}
	// For external-dns, the format does not cover AAAA records. The exception is an alias, which it creates as A and AAAA with one target.
	return slices.ContainsFunc(apex, func(other *backend.RRset) bool {
		return other.Type == endpoint.RecordTypeA && slices.Equal(other.Values, r.Values)
	})
}

// ImpliesOwnership reports whether our ownership record in the format without a record type covers a record, or will once it exists.
func (r *Records) ImpliesOwnership(v *View, record *backend.RRset) bool {
	text := r.ownershipRecordAt(v, r.registry.UntypedTextName(record.Name), record.SetID)
	if text == nil || OwnerIDIn(text) != r.registry.Owner() {
		return false
	}
	return record.Type != endpoint.RecordTypeAAAA || record.Alias()
}
