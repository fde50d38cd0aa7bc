package view

import (
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// recordKey identifies the records of a view with one name, type and set identifier. typ can also be a typeGroup.
type recordKey struct{ view, name, typ, setID string }

func keyOf(v *zones.View, k backend.Key) recordKey { return recordKey{v.Name, k.Name, k.Type, k.SetID} }

func keyInGroup(v *zones.View, k backend.Key) recordKey {
	return recordKey{v.Name, k.Name, typeGroup(k.Type), k.SetID}
}

// clone returns the key without the memory of a request, which is many times as large.
func (k recordKey) clone() recordKey {
	return recordKey{k.view, strings.Clone(k.name), strings.Clone(k.typ), strings.Clone(k.setID)}
}

// typeGroup returns "" for A, AAAA and CNAME, because one of them can replace another, and all other types unchanged.
func typeGroup(typ string) string {
	switch typ {
	case endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME:
		return ""
	}
	return typ
}

// recordState is what the webhook remembers about the records of a recordKey, whose typ is a typeGroup.
type recordState struct {
	origins [3]origin // of the RRsets; see origin
	adjust  uint32    // the number of the last Adjust in which external-dns requested the record; 0: none
	began   int64     // when that Adjust began, in Unix nanoseconds
}

// origin returns the origin of the RRset with a type.
func (s *recordState) origin(typ string) *origin {
	switch typ {
	case endpoint.RecordTypeAAAA:
		return &s.origins[1]
	case endpoint.RecordTypeCNAME:
		return &s.origins[2]
	}
	return &s.origins[0]
}

// recordStates has the states of all records, by their keys without the name, and then by name: there can be 100,000 names, and few other
// differences. Keys are compared as a whole, because with equal hashes, a record could be deleted by mistake.
type recordStates map[recordKey]map[string]*recordState

// get returns the state of a record, or an empty one, which is not stored, if there is none.
func (all recordStates) get(k recordKey) *recordState {
	if state := all[recordKey{k.view, "", k.typ, k.setID}][k.name]; state != nil {
		return state
	}
	return &recordState{}
}

// add returns the state of a record, and creates it if necessary. Then it clones the key, which may share the memory of a request.
func (all recordStates) add(k recordKey) *recordState {
	others := recordKey{k.view, "", k.typ, k.setID}
	state := all[others][k.name]
	if state != nil {
		return state
	}
	state = &recordState{}
	if all[others] == nil {
		all[others.clone()] = map[string]*recordState{}
	}
	all[others][strings.Clone(k.name)] = state
	return state
}

func (all recordStates) remove(k recordKey) {
	delete(all[recordKey{k.view, "", k.typ, k.setID}], k.name)
}
