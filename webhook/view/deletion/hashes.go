package deletion

import (
	"encoding/binary"
	"hash/fnv"
	"slices"
	"sort"
)

const (
	hashSize = 4
	// maxHashes is the largest number of hashes that one kind of state stores, so that it fits into a Lease.
	maxHashes = 10_000
)

// Hashes is a set of records of a zone: four bytes for each, sorted. An empty set stands for all records, because there were too many. A
// collision treats one more record like those of the set.
type Hashes []byte

func hashOf(k Key) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(k.Name + " " + k.Type + " " + k.SetID))
	return h.Sum32()
}

func (h Hashes) len() int { return len(h) / hashSize }

func (h Hashes) at(i int) uint32 { return binary.BigEndian.Uint32(h[i*hashSize:]) }

// has reports whether the set stands for a record.
func (h Hashes) has(k Key) bool {
	wanted := hashOf(k)
	i := sort.Search(h.len(), func(i int) bool { return h.at(i) >= wanted })
	return h.len() == 0 || i < h.len() && h.at(i) == wanted
}

// with returns a new set that also has these records.
func (h Hashes) with(keys []Key) Hashes {
	all := make([]uint32, 0, h.len()+len(keys))
	for i := range h.len() {
		all = append(all, h.at(i))
	}
	for _, k := range keys {
		all = append(all, hashOf(k))
	}
	return newHashes(all)
}

// newHashes returns the set of these hashes, and reorders them.
func newHashes(all []uint32) (set Hashes) {
	slices.Sort(all)
	for _, hash := range slices.Compact(all) {
		set = binary.BigEndian.AppendUint32(set, hash)
	}
	return set
}

// shrink empties the largest sets until the others have at most maxHashes together.
func shrink(sets []*Hashes) {
	slices.SortStableFunc(sets, func(a, b *Hashes) int { return a.len() - b.len() })
	size := 0
	for _, set := range sets {
		if size += set.len(); size > maxHashes {
			*set = nil
		}
	}
}
