package tree

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// Description says what a target and its members do for a name, and why. It only changes with their state.
type Description struct {
	Text     string
	Failures []Failure
}

// Failure is why a name lacks an address that it would have otherwise, or has one that may be dead.
type Failure struct {
	Target string // the one that fails
	Of     string // the target of which it is a member, unless the failure concerns its own addresses
	Text   string // a part of Description.Text
	// IsOfSource means that the target has its last addresses, because its Reading has no current ones.
	IsOfSource bool
}

// Describe returns the Description for a name.
func Describe(n *Node, question Question) Description {
	d := describer{query: query{Question: question}, inUse: []*Node{n}}
	if _, from := n.narrowest(d.query); from != everyMember {
		d.from = from
	}
	if r := &n.reading; r.Why != "" && !r.HasUnknown() {
		d.fail(n, "target "+n.name+" keeps its last address: "+r.Why)
		d.failures[0].IsOfSource = true
	}
	d.add(n)
	return Description{strings.Join(d.parts, "; "), d.failures}
}

type describer struct {
	query
	parts    []string
	seen     []*Node
	failures []Failure
	inUse    []*Node // the members that the answer can come from
}

func (d *describer) fail(n *Node, text string) {
	d.parts, d.failures = append(d.parts, text), append(d.failures, Failure{Target: n.name, Text: text})
}

func (d *describer) add(n *Node) {
	if slices.Contains(d.seen, n) {
		return
	}
	d.seen = append(d.seen, n)
	var parts []string
	if e, explains := n.kind.(explainer); explains {
		parts = append(parts, e.explain(n, d.query))
	}
	parts = slices.DeleteFunc(append(parts, d.members(n)...), func(part string) bool { return part == "" })
	if len(parts) > 0 {
		d.parts = append(d.parts, "target "+n.name+": "+strings.Join(parts, "; "))
	}
	if n.hasCheck && (!d.isMember || n.state != health.Down) { // otherwise, the state of the member says so
		d.addCheck(n)
	}
	d.isMember = true
	for _, m := range n.members {
		d.add(m)
	}
}

// members returns the state of each member that is worth mentioning.
func (d *describer) members(n *Node) (parts []string) {
	used, preferred := n.members, []*Node(nil)
	if c, isChoice := n.kind.(chooser); isChoice {
		used = nil
		for _, m := range n.membersIn(d.query) {
			v := m.asMember(d.query)
			if used = append(used, m); d.isServedBy(&v) && !slices.Contains(c.preferredTo(n, used), m) {
				break
			}
		}
		preferred = c.preferredTo(n, used)
	}
	isInUse := slices.Contains(d.inUse, n)
	if isInUse {
		d.inUse = append(d.inUse, used...)
	}
	for _, m := range n.members {
		v, isUsed := m.asMember(d.query), slices.Contains(used, m)
		state := stateOf(m, &v, isUsed, d.isServedBy(&v))
		if address, isChosen := strings.CutPrefix(state, isUsedText); isChosen && !isInUse {
			state = "would be used" + address
		}
		text := m.name + " " + state
		if n.isChoice() || !m.works() {
			parts = append(parts, text)
		}
		isMissed := !isUsed && m.state == health.Unknown && slices.Contains(preferred, m) && !n.isTentative
		if m.state == health.Down || m.state == health.Recovering && !slices.Contains(n.chosen, m) || isMissed {
			d.failures = append(d.failures, Failure{Target: m.name, Of: n.name, Text: text})
		}
	}
	return parts
}

const isUsedText = "is used"

// stateOf returns the state of a member, which has a value for the name.
func stateOf(m *Node, v *Value, isUsed, serves bool) string {
	switch {
	case m.state == health.Down && isUsed:
		return "is down (" + m.why + "), and keeps its last addresses, because nothing replaces it"
	case m.state == health.Down:
		return "is down (" + m.why + ")"
	case m.state == health.Unknown && isUsed:
		return "is not known to work, and stays in use until it is known to be down"
	case !m.IsProven() && !isUsed && m.memory.HasPassed == [2]bool{} && len(m.unchecked) > 0 && m.results[m.unchecked[0]].Last == health.Down:
		return fmt.Sprintf("is not known to work (its health check has never succeeded with these settings: %v)", m.results[m.unchecked[0]].Err)
	case m.state == health.Unknown, m.isUnproven && !isUsed:
		return "is not known to work"
	case isUsed && v.IsEmpty():
		return "has no address for this name"
	case isUsed && !serves:
		return "has no address that the view allows (" + v.String() + ")"
	case isUsed:
		return isUsedText + " (" + v.String() + ")"
	case m.state == health.Recovering:
		return "works again, and can be used from " + m.returnsAt.UTC().Format("15:04:05 UTC")
	}
	return "is in reserve"
}

// addCheck describes the addresses that fail their check, or wait for their return.
func (d *describer) addCheck(n *Node) {
	all := n.kind.derive(n, d.query)
	chosen := n.passing(all, d.query)
	for i := range all.Families {
		allowed := d.allowed(&all, i)
		if i == IPv6 && len(allowed) < 2 && len(all.Families[IPv4].Addresses) > 0 { // it cannot be removed, and many pods have no IPv6
			continue
		}
		var failing []string
		for _, address := range allowed {
			switch r := n.results[address]; {
			case r.Last == health.Down && (!n.memory.HasPassed[i] || r.State(d.TTL) == health.Unknown && len(allowed) > 1):
				failing = append(failing, fmt.Sprintf("%s (%v; the check has never succeeded, so it changes nothing)", address, r.Err))
			case r.Last == health.Down || r.State(d.TTL) == health.Down:
				failing = append(failing, fmt.Sprintf("%s (%v)", address, cmp.Or[any](r.Err, "it has not passed since it failed")))
			case r.State(d.TTL) == health.Recovering && !slices.Contains(chosen.Families[i].Addresses, address):
				d.fail(n, address+" of target "+n.name+" passes its health check again. "+
					"It is published when it has done so for as long as resolvers cache answers")
			}
		}
		switch text := "the health check of target " + n.name + " fails for " + strings.Join(failing, ", "); {
		case len(failing) == 0:
		case !n.memory.HasPassed[i]:
			d.fail(n, text)
		case len(failing) == len(allowed):
			d.fail(n, text+": no address responds, so the published addresses are kept")
		default:
			d.fail(n, text+". Such an address is published only if no other address passes")
		}
	}
}
