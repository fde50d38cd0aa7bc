package zones

import (
	"hash/maphash"

	"sigs.k8s.io/external-dns/endpoint"
)

// typeSet is a set of record types.
type typeSet uint8

const (
	typeA typeSet = 1 << iota
	typeAAAA
	typeCNAME
	typeNoAddress // any other type
)

func typeSetOf(typ string) typeSet {
	switch typ {
	case endpoint.RecordTypeA:
		return typeA
	case endpoint.RecordTypeAAAA:
		return typeAAAA
	case endpoint.RecordTypeCNAME:
		return typeCNAME
	}
	return typeNoAddress
}

// typeFilter has the types of all records except ownership records, by a hash of their names. Names can share a slot, so it only proves
// that a name lacks a type. It fits into the processor's cache, which makes it several times as fast as a lookup of the name.
type typeFilter struct {
	seed  maphash.Seed
	slots []typeSet
}

func (r *Records) newTypeFilter() typeFilter {
	f := typeFilter{maphash.MakeSeed(), make([]typeSet, r.Len()+1)} // at least one slot, even without records
	for _, set := range r.each() {
		if !isOwnershipRecord(set) {
			*f.slot(set.Name) |= typeSetOf(set.Type)
		}
	}
	return f
}

func (f typeFilter) slot(name string) *typeSet {
	return &f.slots[maphash.String(f.seed, name)%uint64(len(f.slots))]
}

func (f typeFilter) mayHaveAny(name string, types typeSet) bool {
	present := *f.slot(name)
	return present&types != 0
}

// MayHaveOtherAddressType returns false only if a name has no A, AAAA or CNAME record in any view, except of the type typ.
func (r *Records) MayHaveOtherAddressType(name, typ string) bool {
	others := (typeA | typeAAAA | typeCNAME) &^ typeSetOf(typ)
	return r.types().mayHaveAny(name, others)
}

// MayHaveNonAddress returns false only if a name has nothing but A, AAAA, CNAME and ownership records in all views.
func (r *Records) MayHaveNonAddress(name string) bool {
	return r.types().mayHaveAny(name, typeNoAddress)
}
