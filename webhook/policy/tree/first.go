package tree

import (
	"fmt"
	"slices"
	"strings"
)

// First has the addresses of the first of these targets that works.
type First []string

func (f First) traits() Traits {
	return Traits{Text: "the first that works of " + strings.Join(f, ", "), Members: f, MayBePrivate: true}
}

func (f First) validate(v validation) { v.list(f, false) }

// warn warns of a member that the later ones can never replace. A private address is passed over in a public view.
func (f First) warn(v validation) {
	for i := range len(f) - 1 {
		if m := v.targets[f[i]]; len(m.Static) > 0 && m.Check == nil && !m.Traits().MayBePrivate {
			v.Add(fmt.Sprintf("%s.first[%d]", v.path, i), f[i], "has no check, so "+f[i+1]+" never replaces it")
		}
	}
}

// choose returns the members up to the first one that has an address for every object.
func (First) choose(n *Node, usable, former []*Node) []*Node {
	for _, reserve := range [][]*Node{n.membersWhere((*Node).IsProven), n.membersWhere((*Node).works), former} {
		if len(usable) == 0 {
			usable = reserve
		}
	}
	if i := slices.IndexFunc(usable, func(m *Node) bool { return !m.usesOwn }); i >= 0 {
		return usable[:i+1]
	}
	return usable
}

func (First) preferredTo(n *Node, used []*Node) []*Node {
	if len(used) == 0 {
		return n.members
	}
	return n.members[:slices.Index(n.members, used[len(used)-1])]
}

func (First) derive(n *Node, q query) Value {
	members := n.membersIn(q)
	if len(members) == 0 {
		return n.withoutMember()
	}
	var unusable Value // the rules say why it is not published
	for _, m := range members {
		v := m.asMember(q)
		if q.isServedBy(&v) {
			return v
		}
		if !unusable.mayExist() {
			unusable = v
		}
	}
	return unusable
}
