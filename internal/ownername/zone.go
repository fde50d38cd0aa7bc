package ownername

import (
	"iter"

	"github.com/spokedns/spokedns/webhook/backend"
)

// InZone is Read for a listing. It yields each ownership record with each of its matches. ownerOf recognizes ownership records.
func InZone(zone []backend.RRset, configured Format, ownerOf func(*backend.RRset) (id string, ok bool)) iter.Seq2[*backend.RRset, Match] {
	return func(yield func(*backend.RRset, Match) bool) {
		var texts []Text
		var sets, others []*backend.RRset
		for i := range zone {
			if id, ok := ownerOf(&zone[i]); ok {
				texts, sets = append(texts, Text{zone[i].Name, id}), append(sets, &zone[i])
			} else {
				others = append(others, &zone[i])
			}
		}
		if texts == nil {
			return
		}
		existing := make(map[backend.Key]bool, 2*len(others))
		for _, set := range others {
			existing[set.Key] = true
			existing[backend.Key{Name: set.Name, Type: AnyType, SetID: set.SetID}] = true
		}
		exists := func(i int, host, typ string) bool {
			return existing[backend.Key{Name: host, Type: typ, SetID: sets[i].SetID}]
		}
		for i, matches := range Read(texts, configured, exists) {
			for _, m := range matches {
				if !yield(sets[i], m) {
					return
				}
			}
		}
	}
}

// Key returns the key of the record, which has the set identifier of its ownership record.
func (r Reading) Key(text *backend.RRset) backend.Key {
	return backend.Key{Name: r.Host, Type: r.Type, SetID: text.SetID}
}
