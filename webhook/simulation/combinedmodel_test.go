package simulation

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
)

// A new webhook does not know which members have failed, so a settled state says too little about a combined target. This model gives
// the values that each source contributes to the name of an object. It has no delays, and does not remember a choice.

// contribution is what one member without members gives a name.
type contribution struct {
	source
	values  []string // its current ones
	earlier []string // those of its former generations

	isReserve bool // in a target first, it follows another member
}

// viewpoint is an object, and the state of the sources.
type viewpoint struct {
	sources
	object     int
	own        ownAddress
	isResolved bool
}

// choice selects contributions from those of the members of first.
type choice func(byMember [][]contribution) []contribution

// everyMember selects all that a name could get.
func everyMember(byMember [][]contribution) []contribution { return slices.Concat(byMember...) }

// preferredMember selects what a name gets if all sources work.
func preferredMember(byMember [][]contribution) []contribution {
	for _, all := range byMember {
		if len(all) > 0 {
			return all
		}
	}
	return nil
}

// justifiedMembers selects the members up to the first one that has always had a usable source. An unknown member is neither added nor
// removed (docs/reference/rules.md), so it is only unusable while it is in reserve.
func justifiedMembers(byMember [][]contribution) (selected []contribution) {
	for _, all := range byMember {
		for i := range all {
			all[i].isReserve = all[i].isReserve || len(selected) > 0
		}
		selected = append(selected, all...)
		wasUnknown := len(selected) > len(all) && slices.ContainsFunc(all, func(c contribution) bool { return c.diedTogether })
		if !wasUnknown && slices.ContainsFunc(all, func(c contribution) bool { return !c.wasDead && (!c.isReserve || !c.missedFailover) }) {
			break
		}
	}
	return selected
}

// contributions returns what the sources of a member give the name. Those without a value for it are left out.
func (v viewpoint) contributions(m member, choose choice) []contribution {
	if len(m.Members) == 0 {
		return v.ofSource(m)
	}
	v.isResolved = v.isResolved || m.Kind == resolveMember
	var byMember [][]contribution
	for _, below := range m.Members {
		byMember = append(byMember, v.contributions(below, choose))
	}
	if m.Kind == firstMember {
		return choose(byMember)
	}
	all := everyMember(byMember)
	if m.Kind == hostPartMember {
		for i, c := range all {
			all[i].values, all[i].earlier = v.withHostPart(m, c.values), v.withHostPart(m, c.earlier)
		}
	}
	return all
}

func (v viewpoint) ofSource(m member) []contribution {
	number, own := m.Number, v.own.of(v.object)
	constant := func(s source, values ...string) []contribution { return []contribution{{source: s, values: values}} }
	switch {
	case m.Kind == natMember && (v.own == mappedAddress || v.own == bothFamilies):
		return constant(v.of(number), fmt.Sprintf("198.19.%d.%d", number, 1+v.object))
	case m.Kind == natMember:
		return nil
	case m.Kind == ownMember && v.own != ownHostName:
		return constant(v.of(number), own...)
	case m.Kind == ownMember:
		number = ownHostSource
	case m.Kind == balancerMember && !v.isResolved:
		return constant(v.of(number), sourceHostName(number))
	}

	c := contribution{source: v.of(number)}
	for generation := range c.generation + 1 {
		c.earlier = append(c.earlier, c.values...)
		c.values = []string{sourceIPv4(number, generation)}
		if m.Kind == dualLineMember {
			c.values = append(c.values, sourceIPv6(number, generation))
		}
	}
	return []contribution{c}
}

// withHostPart replaces the host part of each IPv6 address. If the object has none to give, only the IPv4 addresses remain.
func (v viewpoint) withHostPart(m member, values []string) (replaced []string) {
	hostPart := fixedHostPart
	if !m.IsFixed {
		hostPart = slices.Max(append(slices.DeleteFunc(v.own.of(v.object), func(a string) bool { return recordType(a) != "AAAA" }), ""))
	}
	for _, value := range values {
		switch {
		case recordType(value) != "AAAA":
			replaced = append(replaced, value)
		case hostPart != "":
			prefix, address := netip.MustParseAddr(value).As16(), netip.MustParseAddr(hostPart).As16()
			copy(address[:], prefix[:cmp.Or(m.Length, reportedLength)/8]) // all generated lengths are whole bytes
			replaced = append(replaced, netip.AddrFrom16(address).String())
		}
	}
	return replaced
}

// currentValues returns the sorted values of the contributions.
func currentValues(all []contribution) (values []string) {
	for _, c := range all {
		values = append(values, c.values...)
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// has reports whether a value is or was one of the contribution.
func (c contribution) has(value string) bool {
	return slices.Contains(c.values, value) || slices.Contains(c.earlier, value)
}
