package combine

import "slices"

// scope selects the members that can give an object its addresses. The choice of a target is the same for all objects, but a member
// such as one with nat works without serving each of them, or in each view. So the others need a wider scope.
type scope int8

const (
	inUse          scope = iota // the chosen members
	workingMembers              // also those that work again, and would still have to wait
	everyMember                 // also those that are down or unknown
)

func (n *Node) membersIn(s scope) []*Node {
	switch s {
	case inUse:
		return n.chosen
	case workingMembers:
		return n.membersWhere(func(m *Node) bool { return m.works() || slices.Contains(n.chosen, m) })
	default:
		return n.members
	}
}

// Filter reports whether a view may publish an address, which may be an answer of DNS. nil allows all.
type Filter func(address string, isResolved bool) bool

// query asks for the addresses of a name.
type query struct {
	own    []string // the addresses or the host name of its objects
	allows Filter
	from   scope
}

// isServedBy reports whether a value gives the name an address, or may do so once it is known. A host name that has never been found
// does not.
func (q query) isServedBy(v *Value) bool {
	if v.HasUnknown() && v.isEmpty() {
		return v.Via == nil || v.IsPending
	}
	if v.Host != "" || v.HasUnknown() || q.allows == nil {
		return !v.isEmpty()
	}
	isAllowed := func(address string) bool { return q.allows(address, slices.Contains(v.Resolved, address)) }
	return slices.ContainsFunc(v.Families[IPv4].Addresses, isAllowed) || slices.ContainsFunc(v.Families[IPv6].Addresses, isAllowed)
}

// valueIn returns what the members in the query's scope give a name.
func (n *Node) valueIn(q query) Value {
	if n.target.Kind == Plain || !n.usesOwn && q.isServedBy(&n.value) {
		return n.value
	}
	return n.derive(q)
}

// narrowest returns the value of the first scope that serves a name. If none does, the scope is inUse.
func (n *Node) narrowest(q query) (Value, scope) {
	v := n.valueIn(q)
	if q.isServedBy(&v) || n.usesOwn && len(q.own) == 0 {
		return v, inUse
	}
	for _, q.from = range []scope{workingMembers, everyMember} {
		if wider := n.valueIn(q); q.isServedBy(&wider) {
			return wider, q.from
		}
	}
	return v, inUse
}
