package zones

import (
	"hash/maphash"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// nameIndex finds the records of a view by their name. It is a hash table that refers to the records, and compares their names. It is built
// after each change of a zone, and a map would need several times the time and memory.
type nameIndex struct {
	contents []Content
	seed     maphash.Seed
	slots    []slot
	records  []indexedRecord
}

// slot contains the records with one name.
type slot struct {
	hash  uint32 // a part of the name's hash, to compare fewer names
	first int32  // number of the first record, from 1; 0: the slot is empty
}

// indexedRecord is contents[content].RRsets[rrset].
type indexedRecord struct {
	content, rrset int32
	next           int32 // number of the next record with the same name, from 1; 0: there is none
}

// indexByName returns the index of each view.
func indexByName(contents []Content) map[*View]*nameIndex {
	views := map[*View]*nameIndex{}
	for i := range contents {
		content := &contents[i]
		x := views[content.View]
		if x == nil {
			x = &nameIndex{contents: contents, seed: maphash.MakeSeed(), records: make([]indexedRecord, 0, len(content.RRsets))}
			views[content.View] = x
		}
		for j := range content.RRsets {
			if content.Holds(content.RRsets[j].Name) { // not a name of a child zone
				x.records = append(x.records, indexedRecord{content: int32(i), rrset: int32(j)})
			}
		}
	}

	for _, x := range views {
		spareSlots := len(x.records)/2 + 1 // they keep searches short, and find needs at least one to end its search
		x.slots = make([]slot, len(x.records)+spareSlots)
		// Each record is put at the front of its name's list, so going backwards keeps the order of the zone.
		for i := range slices.Backward(x.records) {
			number := int32(i) + 1
			_, set := x.record(number)
			s, hash := x.find(set.Name)
			x.records[i].next = s.first
			s.hash = hash
			s.first = number
		}
	}
	return views
}

// sameNames reports whether two listings of a zone have the same names at the same positions.
func sameNames(a, b Content) bool {
	if a.ViewZone != b.ViewZone || !slices.Equal(a.below, b.below) || len(a.RRsets) != len(b.RRsets) {
		return false
	}
	if !sameSlice(a.RRsets, b.RRsets) {
		for i := range a.RRsets {
			if a.RRsets[i].Name != b.RRsets[i].Name {
				return false
			}
		}
	}
	return true
}

// record returns the record with a number, and its zone.
func (x *nameIndex) record(number int32) (*Content, *backend.RRset) {
	r := &x.records[number-1]
	content := &x.contents[r.content]
	return content, &content.RRsets[r.rrset]
}

// find returns the slot of a name, or an empty one if there is none, and the slot.hash of the name.
func (x *nameIndex) find(name string) (*slot, uint32) {
	h := maphash.String(x.seed, name)
	size := uint64(len(x.slots))
	hash := uint32(h >> 32) // the upper half
	for i := h % size; ; i = (i + 1) % size {
		s := &x.slots[i]
		if s.first == 0 {
			return s, hash
		}
		if s.hash != hash {
			continue
		}
		if _, set := x.record(s.first); set.Name == name {
			return s, hash
		}
	}
}

// each yields the records with a name, each with its zone.
func (x *nameIndex) each(name string, yield func(*Content, *backend.RRset) bool) {
	s, _ := x.find(name)
	for number := s.first; number > 0; number = x.records[number-1].next {
		if !yield(x.record(number)) {
			return
		}
	}
}
