// Package nat maps IP addresses one to one, from one prefix to another of the same length. It is pure.
package nat

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Table is a set of mappings with different sources. The zero value maps no address.
type Table struct {
	mappings []mapping // the longest source first
}

type mapping struct{ source, destination netip.Prefix }

// Add adds a mapping between two valid prefixes without host bits, whose source is new. An error says what the destination must be.
func (t *Table) Add(source, destination netip.Prefix) error {
	switch {
	case source.Addr().Is4() && !destination.Addr().Is4():
		return errors.New("must be IPv4, like its source")
	case source.Addr().Is6() && !destination.Addr().Is6():
		return errors.New("must be IPv6, like its source")
	case source.IsSingleIP() && !destination.IsSingleIP():
		return errors.New("must be one address, like its source")
	case source.Bits() != destination.Bits():
		return fmt.Errorf("must be a range of length /%d, like its source", source.Bits())
	}
	i, _ := slices.BinarySearchFunc(t.mappings, source.Bits(), func(m mapping, bits int) int { return bits - m.source.Bits() })
	t.mappings = slices.Insert(t.mappings, i, mapping{source, destination})
	return nil
}

// Map translates an address with the most specific source that contains it. ok is false if there is none, or if value is no address.
func (t *Table) Map(value string) (mapped string, ok bool) {
	addr, _ := netip.ParseAddr(value) // no prefix contains the zero Addr
	for _, m := range t.mappings {
		if m.source.Contains(addr) {
			return WithPrefix(addr, m.destination).String(), true
		}
	}
	return "", false
}

// HasDestination reports whether a value is an address in one of the destinations.
func (t *Table) HasDestination(value string) bool {
	addr, _ := netip.ParseAddr(value) // no prefix contains the zero Addr
	return slices.ContainsFunc(t.mappings, func(m mapping) bool { return m.destination.Contains(addr) })
}

// Destinations returns the addresses and ranges to which the table maps.
func (t *Table) Destinations() (all []string) {
	for _, m := range t.mappings {
		all = append(all, strings.TrimSuffix(m.destination.String(), "/"+strconv.Itoa(m.destination.Addr().BitLen())))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// HasFamily reports whether the table has a mapping for IPv4, or otherwise for IPv6.
func (t *Table) HasFamily(isIPv4 bool) bool {
	return slices.ContainsFunc(t.mappings, func(m mapping) bool { return m.source.Addr().Is4() == isIPv4 })
}

// WithPrefix returns the address in a prefix that has the host bits of addr.
func WithPrefix(addr netip.Addr, prefix netip.Prefix) netip.Addr {
	result := prefix.Masked().Addr().AsSlice()
	for i, b := range addr.AsSlice() {
		prefixBits := max(prefix.Bits()-8*i, 0) // from this byte on
		result[i] |= b & (0xff >> prefixBits)
	}
	mapped, _ := netip.AddrFromSlice(result)
	return mapped
}

// String returns the mappings, such as "10.20.0.0/29 → 203.0.113.0/29".
func (t *Table) String() string {
	texts := make([]string, len(t.mappings))
	for i, m := range t.mappings {
		texts[i] = m.source.String() + " → " + m.destination.String()
	}
	return strings.Join(texts, ", ")
}
