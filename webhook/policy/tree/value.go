package tree

import (
	"net/netip"
	"slices"
	"strings"
)

// The indexes of Value.Families.
const (
	IPv4 = iota
	IPv6
)

// Value is what a target publishes: addresses, or one host name.
type Value struct {
	Families [2]Family
	Host     string

	Why          string   // why a family is unknown
	IsPending    bool     // it is only unknown because it has just been asked for
	PrefixLength int      // of the site's IPv6 prefix; 0: unknown
	Resolved     []string // the addresses that are answers of DNS
	Via          []string // the names that were resolved, with their aliases
	Unmapped     []string // the values of the objects that it leaves out
}

// Family has the addresses of one family, canonical and sorted.
type Family struct {
	Addresses []string
	IsUnknown bool // Addresses are only the last known ones, if there are any
}

// ValueOf returns the value with these canonical addresses. Only without addresses, it has the first host name.
func ValueOf(values []string) (v Value) {
	for _, text := range slices.Backward(values) {
		if addr, err := netip.ParseAddr(text); err != nil {
			v.Host = text
		} else {
			f := &v.Families[familyOf(addr)]
			f.Addresses = append(f.Addresses, text)
		}
	}
	return v.normalized()
}

func familyOf(addr netip.Addr) int {
	if addr.Is4() {
		return IPv4
	}
	return IPv6
}

// Unknown returns a value of which nothing is known.
func Unknown(why string) Value {
	return Value{Families: [2]Family{{IsUnknown: true}, {IsUnknown: true}}, Why: why}
}

// All returns the addresses or the host name.
func (v *Value) All() []string {
	if v.Host != "" {
		return []string{v.Host}
	}
	return slices.Concat(v.Families[IPv4].Addresses, v.Families[IPv6].Addresses)
}

func (v *Value) String() string { return strings.Join(v.All(), ", ") }

// IsEmpty reports whether there is neither an address nor a host name.
func (v *Value) IsEmpty() bool {
	return v.Host == "" && len(v.Families[IPv4].Addresses)+len(v.Families[IPv6].Addresses) == 0
}

// mayExist reports whether the value has something to publish, or may have once it is known.
func (v *Value) mayExist() bool { return !v.IsEmpty() || v.HasUnknown() }

// HasUnknown reports whether a family is unknown.
func (v *Value) HasUnknown() bool { return v.Families[IPv4].IsUnknown || v.Families[IPv6].IsUnknown }

// normalized sorts the addresses, which nobody else may refer to, and removes a host name beside them.
func (v Value) normalized() Value {
	for i := range v.Families {
		f := &v.Families[i]
		slices.Sort(f.Addresses)
		if f.Addresses = slices.Compact(f.Addresses); len(f.Addresses) > 0 {
			v.Host = ""
		}
	}
	return v
}

// Equals reports whether both publish the same.
func (v *Value) Equals(o *Value) bool {
	return v.Host == o.Host && v.PrefixLength == o.PrefixLength && slices.EqualFunc(v.Families[:], o.Families[:], func(a, b Family) bool {
		return a.IsUnknown == b.IsUnknown && slices.Equal(a.Addresses, b.Addresses)
	})
}

// overlap reports whether two lists have a value in common.
func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(value string) bool { return slices.Contains(b, value) })
}
