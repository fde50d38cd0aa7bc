package policy

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// entry is an endpoint with its canonical name.
type entry struct {
	name string
	key  uint64 // eight bytes of the name, for fast comparisons
	ep   *endpoint.Endpoint
}

// sortedEntries returns the endpoints, sorted by canonical name. Those with names that are invalid in DNS get a Decision, and are not
// published.
func (r *run) sortedEntries(in []*endpoint.Endpoint) []entry {
	r.entries = emptied(r.entries, len(in))
	entries := r.entries
	var invalid []Decision
	for _, ep := range in {
		if ep == nil {
			continue
		}
		name, err := canonicalName(ep.DNSName)
		if err != nil {
			invalid = append(invalid, Decision{Host: ep.DNSName, Action: Hold, Rule: NoRule, Detail: &Detail{Reason: err.Error()}})
			continue
		}
		entries = append(entries, entry{name: name, ep: ep})
	}
	slices.SortFunc(invalid, func(a, b Decision) int { return cmp.Compare(a.Host, b.Host) })
	invalid = slices.CompactFunc(invalid, func(a, b Decision) bool { return a.Host == b.Host })
	r.out.Decisions = append(r.out.Decisions, invalid...)
	sortEntries(entries)
	return entries
}

// sortEntries sorts by name. Reading all names from memory would be slow, so most comparisons only use the first eight bytes after the
// prefix that all names have in common.
func sortEntries(entries []entry) {
	if len(entries) == 0 {
		return
	}
	prefixLength := len(entries[0].name)
	for i := range entries {
		prefixLength = commonPrefixLength(entries[0].name[:prefixLength], entries[i].name)
	}
	for i := range entries {
		var b [8]byte
		copy(b[:], entries[i].name[prefixLength:])
		entries[i].key = binary.BigEndian.Uint64(b[:])
	}
	slices.SortFunc(entries, func(a, b entry) int {
		if a.key != b.key {
			return cmp.Compare(a.key, b.key)
		}
		return strings.Compare(a.name, b.name)
	})
}

func commonPrefixLength(a, b string) int {
	n := min(len(a), len(b))
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}
