package backend

import (
	"iter"

	"github.com/spokedns/spokedns/internal/ownername"
)

// OwnershipRecords is ownername.Read for a listing. It yields each ownership record with each of its matches.
// ownerOf recognizes ownership records.
func OwnershipRecords(
	zone []RRset, configured ownername.Format, ownerOf func(*RRset) (id string, ok bool),
) iter.Seq2[*RRset, ownername.Match] {
	return func(yield func(*RRset, ownername.Match) bool) {
		var texts []ownername.Text
		var sets, others []*RRset
		for i := range zone {
			if id, ok := ownerOf(&zone[i]); ok {
				texts, sets = append(texts, ownername.Text{Name: zone[i].Name, Owner: id}), append(sets, &zone[i])
			} else {
				others = append(others, &zone[i])
			}
		}
		if texts == nil {
			return
		}
		existing := make(map[Key]bool, 2*len(others))
		for _, set := range others {
			existing[set.Key] = true
			existing[Key{Name: set.Name, Type: ownername.AnyType, SetID: set.SetID}] = true
		}
		exists := func(i int, host, typ string) bool {
			return existing[Key{Name: host, Type: typ, SetID: sets[i].SetID}]
		}
		for i, matches := range ownername.Read(texts, configured, exists) {
			for _, m := range matches {
				if !yield(sets[i], m) {
					return
				}
			}
		}
	}
}

// DescribedKey returns the key of the record that this ownership record describes in a reading. Both have the same set identifier.
func (r *RRset) DescribedKey(reading ownername.Reading) Key {
	return Key{Name: reading.Host, Type: reading.Type, SetID: r.SetID}
}
