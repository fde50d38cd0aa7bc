package combine

import "slices"

// scope selects the members that can give an object its addresses. The choice of a target is the same for all objects, but a member
// such as one with nat works without serving each of them. So the others need a wider scope.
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

// valueIn returns what the members in a scope give an object with these addresses or host name.
func (n *Node) valueIn(s scope, own []string) Value {
	if n.usesOwn {
		return n.derive(own, s)
	}
	return n.value
}

// narrowest returns the value of the first scope that gives an object anything. If none does, the scope is inUse.
func (n *Node) narrowest(own []string) (Value, scope) {
	v := n.valueIn(inUse, own)
	if v.mayExist() || len(own) == 0 {
		return v, inUse
	}
	for _, s := range []scope{workingMembers, everyMember} {
		if wider := n.valueIn(s, own); wider.mayExist() {
			return wider, s
		}
	}
	return v, inUse
}
