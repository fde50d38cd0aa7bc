package policy

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// part is the input and the result of one call of Parts.Adjust. Its memory is reused for a later call.
type part struct {
	entries []entry // the endpoints to decide about
	result  Result

	blocks        [][]endpoint.Endpoint // memory for the endpoints of the result
	usedEndpoints int                   // number of endpoints in blocks that are in use
}

// reset empties the result, and makes room for this number of endpoints and decisions.
func (p *part) reset(size int) {
	p.usedEndpoints = 0
	p.result = Result{Endpoints: emptied(p.result.Endpoints, size), Decisions: emptied(p.result.Decisions, size)}
}

// emptied returns an empty slice with room for n elements, which is never nil. It uses the memory of s if that is sufficient.
func emptied[T any](s []T, n int) []T {
	if s == nil || cap(s) < n {
		reserve := n / 16 // the next part may be a little larger
		return make([]T, 0, n+reserve)
	}
	return s[:0]
}

// newEndpoint returns a copy, which shares the slices and maps of the original.
func (p *part) newEndpoint(ep *endpoint.Endpoint) *endpoint.Endpoint {
	const blockSize = 16
	if p.usedEndpoints == blockSize*len(p.blocks) {
		p.blocks = append(p.blocks, make([]endpoint.Endpoint, blockSize))
	}
	out := &p.blocks[p.usedEndpoints/blockSize][p.usedEndpoints%blockSize]
	p.usedEndpoints++
	*out = *ep
	return out
}

// passOnOutside adds the endpoints of a name outside all zones to the result, unchanged except for their overrides.
func (p *part) passOnOutside(name string, hostEntries []entry) {
	p.result.Outside = append(p.result.Outside, Outside{Host: name, Object: hostEntries[0].ep.Labels[endpoint.ResourceLabelKey]})
	for _, e := range hostEntries {
		ep := p.newEndpoint(e.ep)
		ep.ProviderSpecific = withoutOverrides(ep.ProviderSpecific, false)
		p.result.Endpoints = append(p.result.Endpoints, ep)
	}
}

func sortEndpoints(eps []*endpoint.Endpoint) {
	if len(eps) < 2 {
		return
	}
	slices.SortStableFunc(eps, func(a, b *endpoint.Endpoint) int {
		return cmp.Or(strings.Compare(a.RecordType, b.RecordType), strings.Compare(a.SetIdentifier, b.SetIdentifier))
	})
}

// entry is an endpoint with its canonical name.
type entry struct {
	name string
	key  uint64 // eight bytes of the name, for fast comparisons
	ep   *endpoint.Endpoint
}

// sortedEntries returns the endpoints, sorted by canonical name. Those with names that are invalid in DNS get a Decision, and are not
// published.
func (p *part) sortedEntries(in []*endpoint.Endpoint) []entry {
	p.entries = emptied(p.entries, len(in))
	entries := p.entries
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
	p.result.Decisions = append(p.result.Decisions, invalid...)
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
