package tree

import (
	"cmp"
	"slices"
	"strings"
)

// All has the addresses of each of these targets that works.
type All []string

func (a All) traits() Traits {
	return Traits{Text: "all that work of " + strings.Join(a, ", "), Members: a, MayBePrivate: true}
}

func (a All) validate(v validation) { v.list(a, true) }

// choose adds the members that no usable one can stand in for: one for IPv4 is no alternative to one for IPv6. Of these, it takes those
// that work again, or else the former ones.
func (All) choose(n *Node, usable, former []*Node) []*Node {
	for _, reserve := range [][]*Node{n.membersWhere((*Node).works), former} {
		before := usable
		usable = n.membersWhere(func(m *Node) bool {
			sharesFamily := func(o *Node) bool {
				return mayHave(m, IPv4) && mayHave(o, IPv4) || mayHave(m, IPv6) && mayHave(o, IPv6)
			}
			return slices.Contains(before, m) || slices.Contains(reserve, m) && !slices.ContainsFunc(before, sharesFamily)
		})
	}
	return usable
}

// mayHave reports whether a target can give a name an address of a family.
func mayHave(n *Node, family int) bool {
	switch {
	case !n.usesOwn:
		return n.value.Host != "" || len(n.value.Families[family].Addresses) > 0
	case n.Mapping != nil:
		return n.Mapping.HasFamily(family == IPv4)
	}
	return len(n.members) == 0 || slices.ContainsFunc(n.chosen, func(m *Node) bool { return mayHave(m, family) })
}

func (All) preferredTo(n *Node, _ []*Node) []*Node { return n.members }

// derive takes the last addresses of a member that is unknown, so that the others can still change.
func (All) derive(n *Node, q query) (all Value) {
	members := n.membersIn(q)
	if len(members) == 0 {
		return n.withoutMember()
	}
	var withoutAnswer Value // of a member whose host name has never been found
	for _, m := range members {
		v := m.asMember(q)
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
