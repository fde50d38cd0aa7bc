package write

import "iter"

// maxBatch is how many changes a backend gets at a time. After each batch, an Apply whose time is over stops and reports what is missing.
const maxBatch = 20_000

// batches splits entries into batches. It never splits a unit: the changes of one host name and of its ownership records.
func batches(entries []*Entry) iter.Seq[[]*Entry] {
	if len(entries) > maxBatch {
		entries = byUnit(entries)
	}
	return func(yield func([]*Entry) bool) {
		for rest := entries; len(rest) > 0; {
			n := min(maxBatch, len(rest))
			for n < len(rest) && rest[n].Unit == rest[n-1].Unit {
				n++
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// byUnit returns the entries so that the entries of each unit are adjacent. Units are in the order of their first entries.
// This is a counting sort.
func byUnit(entries []*Entry) []*Entry {
	numbers := make(map[string]int, len(entries)/2) // a unit usually has a record and its ownership record
	unitOf := make([]int, len(entries))
	var sizes []int // by the number of the unit
	for i, x := range entries {
		n, ok := numbers[x.Unit]
		if !ok {
			n = len(sizes)
			numbers[x.Unit] = n
			sizes = append(sizes, 0)
		}
		unitOf[i] = n
		sizes[n]++
	}

	next := make([]int, len(sizes)) // where the next entry of each unit belongs
	position := 0
	for n, size := range sizes {
		next[n] = position
		position += size
	}

	sorted := make([]*Entry, len(entries))
	for i, x := range entries {
		sorted[next[unitOf[i]]] = x
		next[unitOf[i]]++
	}
	return sorted
}
