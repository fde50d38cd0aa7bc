// Package placeholder provides IP addresses that stand for unknown ones in a dry run.
//
// Each load balancer gets its own placeholder, so that a plan shows when a name moves to another one. Rules treat a placeholder like the
// address that is assumed for it, because both are in the same ranges. Users never see placeholders.
package placeholder

import (
	"net/netip"
	"regexp"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
)

// Unknown is an address that the manifests do not specify.
type Unknown struct {
	Description string // such as "address of Gateway network/external"
	Assumed     netip.Addr
}

// Set contains the placeholders of one plan. A nil Set has none, and uses the assumed addresses themselves.
type Set struct {
	known     map[string]bool
	ranges    []netip.Prefix
	byUnknown map[Unknown]netip.Addr
	byValue   map[string]Unknown
	tried     map[netip.Addr]int // number of candidates tried so far, by assumed address
}

// New returns a Set. known are the values that occur in the input, and ranges the addresses and ranges by which rules and filters select.
func New(known, ranges []string) *Set {
	s := &Set{known: map[string]bool{}, byUnknown: map[Unknown]netip.Addr{}, byValue: map[string]Unknown{}, tried: map[netip.Addr]int{}}
	for _, value := range known {
		s.known[value] = true
	}
	for _, text := range ranges {
		if r, ok := ParseRange(text); ok {
			s.ranges = append(s.ranges, r)
		}
	}
	return s
}

// ParseRange parses a range or a single address.
func ParseRange(text string) (netip.Prefix, bool) {
	if a, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(a, a.BitLen()), true
	}
	r, err := netip.ParsePrefix(text)
	return r, err == nil
}

// candidates is the number of addresses around an assumed one that can be its placeholders.
const candidates = 1 << 16

// For returns the placeholder of an unknown address. If no candidate is free in the same ranges, it returns the assumed address, which
// users then see.
func (s *Set) For(u Unknown) netip.Addr {
	if s == nil {
		return u.Assumed
	}
	if a, found := s.byUnknown[u]; found {
		return a
	}
	// The most distant candidates come first, because existing records are less likely to have them.
	for s.tried[u.Assumed] < candidates-1 {
		s.tried[u.Assumed]++
		distance := candidates - s.tried[u.Assumed]
		// XOR with the distance changes only the last 16 bits, and gives another address for each distance.
		bytes := u.Assumed.AsSlice()
		bytes[len(bytes)-2] ^= byte(distance >> 8)
		bytes[len(bytes)-1] ^= byte(distance)
		a, _ := netip.AddrFromSlice(bytes)
		if s.areInSameRanges(a, u.Assumed) && !s.Has(a.String()) {
			s.byUnknown[u] = a
			s.byValue[a.String()] = u
			return a
		}
	}
	return u.Assumed
}

// areInSameRanges reports whether rules and filters cannot tell two addresses apart.
func (s *Set) areInSameRanges(a, b netip.Addr) bool {
	if privateip.Is(a) != privateip.Is(b) {
		return false
	}
	containsOnlyOne := func(r netip.Prefix) bool { return r.Contains(a) != r.Contains(b) }
	return !slices.ContainsFunc(s.ranges, containsOnlyOne)
}

// Lookup returns what a value stands for, if it is a placeholder.
func (s *Set) Lookup(value string) (u Unknown, isPlaceholder bool) {
	if s != nil {
		u, isPlaceholder = s.byValue[value]
	}
	return u, isPlaceholder
}

// Has reports whether a value occurs in the input, or is a placeholder.
func (s *Set) Has(value string) bool {
	if s == nil {
		return false
	}
	_, isPlaceholder := s.Lookup(value)
	return isPlaceholder || s.known[value]
}

// Assumed returns values with the assumed addresses instead of placeholders.
func (s *Set) Assumed(values []string) (all []string) {
	for _, value := range values {
		if u, isPlaceholder := s.Lookup(value); isPlaceholder {
			value = u.Assumed.String()
		}
		if !slices.Contains(all, value) {
			all = append(all, value)
		}
	}
	return all
}

var address = regexp.MustCompile(`[0-9a-f]+[.:][0-9a-f.:]*[0-9a-f]`)

// Describe returns a text with descriptions instead of placeholders.
func (s *Set) Describe(text string) string {
	if s == nil {
		return text
	}
	return address.ReplaceAllStringFunc(text, func(value string) string {
		if u, isPlaceholder := s.Lookup(value); isPlaceholder {
			return u.Description
		}
		return value
	})
}
