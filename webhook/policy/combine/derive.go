package combine

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// defaultPrefixLength is that of one network.
const defaultPrefixLength = 64

// derive returns the value of a target that is not Plain, for a name.
func (n *Node) derive(q query) Value {
	members, own := n.membersIn(q.from), q.own
	switch {
	case n.target.Kind == NAT:
		return n.translated(own)
	case n.target.Kind == Resolve && len(n.members) == 0:
		return n.resolved(ValueOf(own))
	case len(members) == 0:
		unknown := Unknown("no member works, and none has had an address")
		unknown.IsPending = n.isTentative
		return unknown
	case n.target.Kind == Resolve:
		return n.resolved(members[0].valueIn(q))
	case n.target.Kind == HostPart:
		return n.withHostParts(members[0].valueIn(q), own)
	case n.target.Kind == All:
		return n.union(q)
	}
	var unusable Value // the rules say why it is not published
	for _, m := range members {
		v := m.valueIn(q)
		if q.isServedBy(&v) {
			return v
		}
		if !unusable.mayExist() {
			unusable = v
		}
	}
	return unusable
}

func (n *Node) translated(own []string) Value {
	var mapped []string
	for _, value := range own {
		if address, ok := n.target.Table.Map(value); ok {
			mapped = append(mapped, address)
		}
	}
	return ValueOf(mapped)
}

// resolved returns a value with the addresses of its host name instead of that name.
func (n *Node) resolved(v Value) Value {
	if v.Host == "" {
		return v
	}
	lookup := n.lookUp(Host{n.name, v.Host})
	found := ValueOf(lookup.Addresses)
	if found.isEmpty() {
		found = Unknown(cmp.Or(lookup.Problem, v.Host+" is being looked up"))
		found.IsPending = lookup.Problem == ""
	}
	found.Resolved, found.Via = lookup.Addresses, append([]string{v.Host}, lookup.Aliases...)
	return found
}

// withHostParts returns a value whose IPv6 addresses have the prefixes of v, and the target's host part or those of an object.
func (n *Node) withHostParts(v Value, own []string) Value {
	if v.Host != "" {
		return Unknown(v.Host + " is a host name, and has no prefix; use a target with resolve")
	}
	hosts := []netip.Addr{n.target.HostPart}
	if !n.target.HostPart.IsValid() {
		hosts = parsed(ValueOf(own).Families[IPv6].Addresses)
	}
	if n.hasLostPrefix {
		v.Families[IPv6].IsUnknown, v.Why = true, cmp.Or(v.Why, n.members[0].name+" has no IPv6 address now")
	}
	length := cmp.Or(n.target.Length, v.PrefixLength, defaultPrefixLength)
	combined := Family{IsUnknown: v.Families[IPv6].IsUnknown && len(hosts) > 0}
	isResolved := slices.ContainsFunc(v.Families[IPv6].Addresses, func(address string) bool { return slices.Contains(v.Resolved, address) })
	for _, prefix := range parsed(v.Families[IPv6].Addresses) {
		for _, host := range hosts {
			combined.Addresses = append(combined.Addresses, nat.WithPrefix(host, netip.PrefixFrom(prefix, length)).String())
		}
	}
	slices.Sort(combined.Addresses)
	combined.Addresses = slices.Compact(combined.Addresses)
	if v.Families[IPv6], v.PrefixLength = combined, length; isResolved {
		v.Resolved = slices.Concat(v.Resolved, combined.Addresses)
	}
	return v
}

func parsed(addresses []string) []netip.Addr {
	all := make([]netip.Addr, len(addresses))
	for i, text := range addresses {
		all[i] = netip.MustParseAddr(text) // a Family only has addresses
	}
	return all
}

// union returns the addresses of all chosen members. One that is unknown keeps its last ones, so that the others can still change.
func (n *Node) union(q query) (all Value) {
	var withoutAnswer Value // of a member whose host name has never been found
	for _, m := range n.membersIn(q.from) {
		v := m.valueIn(q)
		if v.HasUnknown() && !q.isServedBy(&v) {
			withoutAnswer = v
			continue
		}
		for i, f := range v.Families {
			all.Families[i].Addresses = append(all.Families[i].Addresses, f.Addresses...)
			if f.IsUnknown && len(f.Addresses) == 0 {
				all.Families[i].IsUnknown, all.Why, all.IsPending = true, v.Why, v.IsPending
			}
		}
		all.Host, all.PrefixLength = cmp.Or(all.Host, v.Host), cmp.Or(all.PrefixLength, v.PrefixLength)
		all.Resolved, all.Via = append(all.Resolved, v.Resolved...), append(all.Via, v.Via...)
	}
	if !all.mayExist() {
		return withoutAnswer
	}
	return all.normalized()
}
