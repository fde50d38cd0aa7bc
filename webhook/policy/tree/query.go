package tree

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// Question asks a target for the addresses of a name.
type Question struct {
	Own []string // the addresses or the host name of its objects
	// Allows reports whether the view may publish an address, which may be an answer of DNS. nil allows all.
	Allows func(address string, isResolved bool) bool

	Published []string      // the values of its records
	TTL       time.Duration // of these records; 0: the default
}

// query is a Question on its way through the tree.
type query struct {
	Question
	from     scope
	isMember bool // another target asks
}

// scope selects the members that can give a name its addresses. The choice of a target is the same for all names, but a member such as one
// with nat works without serving each of them, or in each view. So the others need a wider scope.
type scope int8

const (
	inUse          scope = iota // the chosen members
	workingMembers              // also those that work again, and would still have to wait
	everyMember                 // also those that are down or unknown
)

// isServedBy reports whether a value gives the name an address, or may do so once it is known. A host name that has never been found
// does not.
func (q query) isServedBy(v *Value) bool {
	if v.HasUnknown() && v.IsEmpty() {
		return v.Via == nil || v.IsPending
	}
	return v.Host != "" || v.HasUnknown() || len(q.allowed(v, IPv4))+len(q.allowed(v, IPv6)) > 0
}

// allowed returns the addresses of a family that the view may publish.
func (q query) allowed(v *Value, family int) []string {
	isForbidden := func(address string) bool {
		return q.Allows != nil && !q.Allows(address, slices.Contains(v.Resolved, address))
	}
	return slices.DeleteFunc(slices.Clone(v.Families[family].Addresses), isForbidden)
}

// For returns what the target publishes for a name. It passes over the members of which the view allows no address, but the result can
// still have such addresses. The caller must not modify it.
func (n *Node) For(question Question) Value {
	v, from := n.narrowest(query{Question: question})
	if from == everyMember {
		v = Unknown("no member works that has an address for this name")
		v.IsPending = n.awaitsMember
	}
	return v
}

// narrowest returns the value of the first scope that serves a name. If none does, the scope is inUse.
func (n *Node) narrowest(q query) (Value, scope) {
	v := n.valueIn(q)
	if len(n.members) == 0 || q.isServedBy(&v) || n.usesOwn && len(q.Own) == 0 {
		return v, inUse
	}
	for _, q.from = range []scope{workingMembers, everyMember} {
		if wider := n.valueIn(q); q.isServedBy(&wider) {
			return wider, q.from
		}
	}
	return v, inUse
}

// valueIn returns what the members in the query's scope give a name.
func (n *Node) valueIn(q query) Value {
	if narrow := (query{q.Question, inUse, q.isMember}); q.from != inUse && !n.usesOwn {
		if v := n.valueIn(narrow); q.isServedBy(&v) {
			return v
		}
	}
	return n.passing(n.kind.derive(n, q), q)
}

// asMember is valueIn for a target that takes this one.
func (n *Node) asMember(q query) Value {
	q.isMember = true
	return n.valueIn(q)
}

// valueOfSource implements derive for a source. Alone, it has nothing better than its reading, even if no client can reach that.
func (n *Node) valueOfSource(q query) Value {
	if q.isMember {
		return n.usable
	}
	return n.reading.Value
}

// withoutMember returns the value of a chooser that has no member for a name.
func (n *Node) withoutMember() Value {
	unknown := Unknown("no member works, and none has had an address")
	unknown.IsPending = n.isTentative
	return unknown
}

// passing returns a value without the addresses that fail the check. At least one of each family stays that the view allows.
func (n *Node) passing(v Value, q query) Value {
	for i := 0; n.hasCheck && i < len(v.Families); i++ {
		if allowed := q.allowed(&v, i); len(allowed) > 1 {
			stateOf := func(address string) health.State { return n.results[address].State(q.TTL) }
			v.Families[i].Addresses = health.Choose(allowed, q.Published, stateOf)
		}
	}
	return v
}

// membersIn returns the members of a chooser in the query's scope. The memory may lack why a name has the addresses of a member that
// works, so the name does not leave it for one that is unproven.
func (n *Node) membersIn(q query) []*Node {
	members := n.chosen
	if q.from != inUse {
		members = n.membersWhere(func(m *Node) bool { return q.from == everyMember || m.works() || slices.Contains(n.chosen, m) })
	}
	isPublished := func(m *Node) bool { return overlap(m.candidates(q.Own), q.Published) }
	isNew := func(m *Node) bool { return m.isUnproven && !isPublished(m) }
	isKept := func(m *Node) bool { return m.state != health.Down && !m.isUnproven && isPublished(m) }
	if !slices.ContainsFunc(members, isNew) || !slices.ContainsFunc(n.members, isKept) {
		return members
	}
	return n.membersWhere(func(m *Node) bool { return slices.Contains(members, m) && !isNew(m) || isKept(m) })
}

// candidates returns all values that the target or its members have for an object, whatever their health.
func (n *Node) candidates(own []string) []string {
	all := slices.Concat(n.current, n.unchecked)
	if n.usesOwn {
		v := n.kind.derive(n, query{Question: Question{Own: own}})
		all = append(all, v.All()...)
	}
	for _, m := range n.members {
		all = append(all, m.candidates(own)...)
	}
	return all
}
