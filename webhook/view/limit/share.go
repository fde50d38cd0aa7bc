package limit

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Limit is how many records can be deleted at once.
type Limit struct {
	Share  float64 // the largest fraction of the existing records
	Always int     // this many deletions are always allowed
}

// blocked returns the namespaces whose deletions are blocked, those with most deletions first. deletions and records are counts by
// namespace. total also counts the records of unknown namespaces.
//
// If the zone exceeds the limit, all namespaces are blocked, unless the excess is confined to some of them, and the others together stay
// within Share. Always does not apply to these others, because a source that has lost its permissions deletes a few records of every
// namespace.
func (l Limit) blocked(deletions, records map[string]int, total int) (blocked []string) {
	exceeds := func(deleted, existing int) bool {
		return deleted > l.Always && float64(deleted) > l.Share*float64(existing)
	}
	if !exceeds(sumOf(deletions), total) {
		return nil
	}

	all := slices.SortedFunc(maps.Keys(deletions), func(a, b string) int {
		return cmp.Or(cmp.Compare(deletions[b], deletions[a]), strings.Compare(a, b))
	})
	otherDeletions, otherRecords := sumOf(deletions), sumOf(records) // of the namespaces that are not blocked
	for _, namespace := range all {
		if exceeds(deletions[namespace], records[namespace]) {
			blocked = append(blocked, namespace)
			otherDeletions -= deletions[namespace]
			otherRecords -= records[namespace]
		}
	}
	othersExceedShare := float64(otherDeletions) > l.Share*float64(otherRecords)
	if len(blocked) == 0 || othersExceedShare {
		return all
	}
	return blocked
}

func sumOf(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
