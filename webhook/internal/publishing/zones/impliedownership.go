package zones

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// impliedOwnership returns ownership records in the current format for the zone's own name, if that name has one in the format without a
// record type, and the current ones would be outside the zone. external-dns would otherwise try to create them in every synchronization.
func impliedOwnership(registry ownership.Registry, zone string, records []backend.RRset) (implied []backend.RRset) {
	if backend.InZone(registry.TextName(zone, endpoint.RecordTypeA), zone) {
		return nil
	}
	var apex []*backend.RRset
	untypedName := registry.UntypedTextName(zone)
	untyped := map[string]backend.RRset{} // by set identifier
	for i := range records {
		r := &records[i]
		if r.Name == untypedName && OwnerOf(r) == registry.Owner() {
			untyped[r.SetID] = *r
		} else if r.Name == zone {
			apex = append(apex, r)
		}
	}

	for _, r := range apex {
		// For external-dns, that format does not cover AAAA records. But it creates an alias with both types.
		isItsAlias := func(a *backend.RRset) bool { return a.Type == endpoint.RecordTypeA && slices.Equal(a.Values, r.Values) }
		isCovered := r.Type != endpoint.RecordTypeAAAA || slices.ContainsFunc(apex, isItsAlias)
		if text, found := untyped[r.SetID]; found && isCovered && IsAddressOrCNAME(r.Type) {
			text.Name = registry.TextName(zone, r.Type)
			text.Values = []string{firstOwnershipValue(&text)}
			implied = append(implied, text)
		}
	}
	return implied
}

// ImpliesOwnership reports whether our ownership record in the format without a record type covers a record, or will once it exists.
func (r *Records) ImpliesOwnership(v *View, record *backend.RRset) bool {
	text := r.ownershipRecordAt(v, r.registry.UntypedTextName(record.Name), record.SetID)
	if text == nil || OwnerOf(text) != r.registry.Owner() {
		return false
	}
	return record.Type != endpoint.RecordTypeAAAA || record.Alias()
}
