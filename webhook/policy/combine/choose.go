package combine

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// tentativeTime is how long a choice without a former one waits for members of which nothing is known.
const tentativeTime = 10 * time.Minute

// choose sets the members in use. A member that is only unknown is neither added nor removed.
func (n *Node) choose(now time.Time) {
	n.chosen = n.members
	if n.isChoice() {
		n.chooseAmongAlternatives(now)
	}
	n.isTentative = n.isTentative || slices.ContainsFunc(n.chosen, (*Node).IsTentative)
	n.awaitsMember = n.awaitsMember || slices.ContainsFunc(n.members, func(m *Node) bool { return m.awaitsMember })
}

func (n *Node) chooseAmongAlternatives(now time.Time) {
	former := n.membersWhere(func(m *Node) bool { return slices.Contains(n.memory.Chosen, m.name) })
	n.chosen = n.membersWhere(func(m *Node) bool {
		return m.state == health.Up || m.state != health.Down && slices.Contains(former, m)
	})
	if n.target.Kind == All {
		n.chosen = n.withIrreplaceable(former)
	} else {
		n.chosen = upToFirstComplete(firstOf(n.chosen, n.membersWhere((*Node).works), former))
	}
	n.memory.Chosen = nil
	for _, m := range n.chosen {
		n.memory.Chosen = append(n.memory.Chosen, m.name)
	}

	if len(former) == 0 && n.memory.Began.IsZero() {
		n.memory.Began = now
	}
	preferred := n.members
	if n.target.Kind == First && len(n.chosen) > 0 {
		preferred = n.members[:slices.Index(n.members, n.chosen[len(n.chosen)-1])]
	}
	isAwaited := func(m *Node) bool { return m.memory.Health == nil && now.Sub(n.memory.Began).Abs() < tentativeTime }
	n.isTentative, n.awaitsMember = slices.ContainsFunc(preferred, isAwaited), slices.ContainsFunc(n.members, isAwaited)

	if len(n.chosen) == 0 { // like a target of its own, a member whose check has never passed is better than no address
		n.chosen = n.membersWhere(func(m *Node) bool { return m.state != health.Down && !m.value.isEmpty() })
		if n.target.Kind == First {
			n.chosen = upToFirstComplete(n.chosen)
		}
	}
}

func (n *Node) membersWhere(matches func(*Node) bool) []*Node {
	return slices.DeleteFunc(slices.Clone(n.members), func(m *Node) bool { return !matches(m) })
}

// firstOf returns the first list that is not empty.
func firstOf(lists ...[]*Node) []*Node {
	for _, list := range lists {
		if len(list) > 0 {
			return list
		}
	}
	return nil
}

// upToFirstComplete returns the members up to the first one that has an address for every object.
func upToFirstComplete(members []*Node) []*Node {
	if i := slices.IndexFunc(members, func(m *Node) bool { return !m.usesOwn }); i >= 0 {
		return members[:i+1]
	}
	return members
}

// withIrreplaceable returns the chosen members, and those that none of them can stand in for: one for IPv4 is no alternative to one for
// IPv6. Of these, it takes those that work again, or else the former ones.
func (n *Node) withIrreplaceable(former []*Node) []*Node {
	chosen := n.chosen
	for _, reserve := range [][]*Node{n.membersWhere((*Node).works), former} {
		before := chosen
		chosen = n.membersWhere(func(m *Node) bool {
			return slices.Contains(before, m) || slices.Contains(reserve, m) && !slices.ContainsFunc(before, m.sharesFamilyWith)
		})
	}
	return chosen
}

func (n *Node) sharesFamilyWith(o *Node) bool {
	return n.mayHave(IPv4) && o.mayHave(IPv4) || n.mayHave(IPv6) && o.mayHave(IPv6)
}

// mayHave reports whether the target can give a name an address of a family.
func (n *Node) mayHave(family int) bool {
	switch {
	case !n.usesOwn:
		return n.value.Host != "" || len(n.value.Families[family].Addresses) > 0
	case n.target.Kind == NAT:
		return n.target.Table.HasFamily(family == IPv4)
	case len(n.members) == 0:
		return true
	}
	return slices.ContainsFunc(n.chosen, func(m *Node) bool { return m.mayHave(family) })
}

// releaseUnknown makes the members of a target that is down forget their own choice, if that keeps them from using a member that works. It
// reports whether there was such a choice.
func (n *Node) releaseUnknown(memory Memory) (hasReleased bool) {
	for _, m := range n.members {
		if remembered := memory[m.name]; !m.works() && len(remembered.Chosen) > 0 && slices.ContainsFunc(m.members, (*Node).works) {
			remembered.Chosen = nil
			memory[m.name], hasReleased = remembered, true
		}
		hasReleased = m.releaseUnknown(memory) || hasReleased
	}
	return hasReleased
}
