package combine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// Describe returns what each member does for an object with these addresses or host name, and why. hasFailure is true if a member is down,
// or has not returned yet. The text only changes with the state.
func (n *Node) Describe(own []string, allows Filter) (text string, hasFailure bool) {
	d := description{query: query{own: own, allows: allows}}
	if _, from := n.narrowest(d.query); from != everyMember {
		d.from = from
	}
	d.add(n)
	return strings.Join(d.parts, "; "), d.hasFailure
}

type description struct {
	query
	parts      []string
	seen       []*Node
	hasFailure bool
}

func (d *description) add(n *Node) {
	if n.target.Kind == Plain || n.target.Kind == NAT || slices.Contains(d.seen, n) {
		return
	}
	d.seen = append(d.seen, n)
	var parts []string
	switch n.target.Kind {
	case Resolve:
		parts = n.describeLookup(d.own)
	case HostPart:
		parts = []string{fmt.Sprintf("the IPv6 prefix is the /%d of %s", max(n.value.PrefixLength, n.target.Length), n.members[0].name)}
	}
	isComplete := false // an earlier member of First has the name's addresses
	for _, m := range n.members {
		v := m.valueIn(d.query)
		isUsed := slices.Contains(n.membersIn(d.from), m) && !isComplete
		isComplete = isComplete || isUsed && n.target.Kind == First && d.isServedBy(&v)
		if n.isChoice() || !m.works() {
			parts = append(parts, m.name+" "+m.describe(&v, isUsed, d.isServedBy(&v)))
		}
		d.hasFailure = d.hasFailure || m.state == health.Down || m.state == health.Recovering && !slices.Contains(n.chosen, m)
	}
	if len(parts) > 0 {
		d.parts = append(d.parts, "target "+n.name+": "+strings.Join(parts, "; "))
	}
	for _, m := range n.members {
		d.add(m)
	}
}

func (n *Node) describeLookup(own []string) []string {
	source := ValueOf(own)
	if len(n.members) > 0 {
		source = n.members[0].For(own)
	}
	if source.Host == "" {
		return nil
	}
	switch lookup := n.lookUp(Host{n.name, source.Host}); {
	case len(lookup.Addresses) == 0:
		return nil // the reason for the hold says so
	case lookup.Problem != "":
		return []string{source.Host + " cannot be looked up now, and keeps its last addresses"}
	}
	return []string{"the addresses are those of " + source.Host}
}

// describe returns the state of a member, which has a value for the name.
func (n *Node) describe(v *Value, isUsed, serves bool) string {
	switch {
	case n.state == health.Down && isUsed:
		return "is down (" + n.why + "), and keeps its last addresses, because nothing replaces it"
	case n.state == health.Down:
		return "is down (" + n.why + ")"
	case n.state == health.Unknown && isUsed:
		return "is not known to work, and stays in use until it is known to be down"
	case n.state == health.Unknown:
		return "is not known to work"
	case isUsed && v.isEmpty():
		return "has no address for this name"
	case isUsed && !serves:
		return "has no address that the view allows (" + v.String() + ")"
	case isUsed:
		return "is used (" + v.String() + ")"
	case n.state == health.Recovering:
		return "works again, and can be used from " + n.returnsAt.UTC().Format("15:04:05 UTC")
	}
	return "is in reserve"
}
