package policy

import (
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// A rewrite asks a node of package tree for the addresses of a name. If the node needs the objects' own addresses, the rewrite selects them
// as Keep does. So it takes precedence like any rewrite, but needs the same information as Keep: see outcome.usesOwnAddresses.

// translates reports whether the outcome is a rewrite to a target that needs the addresses of the objects.
func (o *outcome) translates() bool { return o.action == Rewrite && o.answer.usesOwn() }

// usesOwnAddresses reports whether all addresses that the outcome publishes derive from those of the objects.
func (o *outcome) usesOwnAddresses() bool { return o.action == Keep || o.translates() }

// translates reports whether the host is rewritten to such a target.
func (v *verdict) translates() bool { return v.action == Rewrite && v.winner.translates() }

// usesOwnAddresses reports whether the host gets the addresses of its objects, unchanged or translated.
func (v *verdict) usesOwnAddresses() bool { return v.action == Keep || v.translates() }

// withTranslations returns an object's addresses, and those to which any target maps them: the values by which its records are recognized.
func (p *Policy) withTranslations(own []string) []string {
	all := slices.Clip(own)
	for _, a := range p.targets {
		for i := 0; a.target.Mapping != nil && i < len(own); i++ {
			if address, ok := a.target.Mapping.Map(own[i]); ok {
				all = append(all, address)
			}
		}
	}
	return all
}

// node returns the present state of a target. It returns nil if a reload has given the target other settings than these rules have.
func (r *run) node(a *answer) *tree.Node {
	if r.facts.Targets == nil || !a.canChange() {
		return a.target
	}
	n := r.facts.Targets.Node(a.name)
	if n.HasSettingsOf(a.target) || n != nil && r.facts.AcceptsEditedTargets && n.NeedsOwn() == a.usesOwn() {
		return n
	}
	return nil
}

// valuesOf returns the known values of a target.
func (r *run) valuesOf(a *answer) []string {
	if n := r.node(a); n != nil {
		return n.Current()
	}
	return a.All()
}

// question identifies a tree.Question. Most names ask the same one.
type question struct {
	node           *tree.Node
	view           *view
	own, published string
	ttl            time.Duration
}

// reply is what a target says to a question.
type reply struct {
	tree.Value
	tree.Description
}

func (r *run) ask(n *tree.Node, v *view, q tree.Question) *reply {
	key := question{n, v, strings.Join(q.Own, ","), strings.Join(q.Published, ","), q.TTL}
	if r.replies[key] == nil {
		q.Allows = v.allowsOfMember
		r.replies[key] = &reply{n.For(q), tree.Describe(n, q)}
	}
	return r.replies[key]
}

// selectedRecords are the objects' own records that a rule selects, and their values.
type selectedRecords struct {
	recs   []rec
	values []string
}

// rewriteOwn publishes what the verdict's target makes of the addresses that publishOwn would publish.
func (p *publisher) rewriteOwn(publishOwn func() error) error {
	p.selected = &selectedRecords{}
	err := publishOwn()
	selected := p.selected
	if p.selected = nil; err != nil || len(selected.recs) == 0 {
		return err
	}
	p.verdict.own = append(p.verdict.own, selected.values...)
	return p.rewrite(selected.recs, selected.values)
}

// rewrite publishes the addresses of the verdict's target instead of the records. own are the values of the objects.
func (p *publisher) rewrite(recs []rec, own []string) error {
	a, run := p.verdict.winner.answer, p.host.run
	if !a.canChange() && !a.IsEmpty() {
		return p.emitKnown(recs, a.Value)
	}
	n := run.node(a)
	if n != nil && n.IsGone() && !n.IsCombined() && run.isLocal(p.view.name) { // a new replica knows no last address
		return p.emitKnown(recs, tree.Unknown(n.For(tree.Question{}).Why))
	}
	p.isMeasured = a.canChange()
	if n == nil {
		p.verdict.isPending = true
		return p.emitKnown(recs, tree.Unknown("its settings have just changed"))
	}

	q := tree.Question{Own: own}
	if n.UsesRecords() || n.IsTentative() {
		existing, err := p.existing(&recs[0], isAddressType)
		if err != nil {
			return err
		}
		for _, e := range existing {
			q.Published, q.TTL = append(q.Published, e.Targets...), max(q.TTL, time.Duration(e.RecordTTL)*time.Second)
		}
	}
	said := run.ask(n, p.view, q)
	if p.verdict.members = said.Text; len(said.Failures) > 0 {
		p.verdict.addHealthNote(said.Text)
	}
	v := said.Value
	p.verdict.isPending = v.IsPending
	if slices.Contains(v.Via, p.host.name) {
		return p.holdAddresses(recs, "target "+a.name+" resolves the name to itself; add a separate rule for this name")
	}
	p.removeForbiddenAnswers(&v, q.Published)
	if n.IsTentative() && !includes(v.All(), q.Published) {
		p.verdict.isPending = true
		return p.holdAddresses(recs, "its address may be that of a member of target "+a.name+" of which nothing is known yet")
	}

	kept := p.ownIPv6(recs)
	if v.IsEmpty() && !v.HasUnknown() && len(kept) == 0 {
		p.unmapped = append(p.unmapped, own...)
		return nil
	}
	for _, value := range v.Unmapped {
		if len(kept) == 0 || endpoint.SuitableType(value) != endpoint.RecordTypeAAAA {
			p.unmapped = append(p.unmapped, value)
		}
	}
	return p.emitKnown(recs, v)
}

// emitKnown publishes a target's values instead of the records. If the address of one family is unknown, the existing records of that
// family are kept, and the other family is updated. An existing CNAME is kept until all addresses are known.
func (p *publisher) emitKnown(recs []rec, v tree.Value) error {
	if v.HasUnknown() {
		v.Host = ""
	}
	if v.Host == p.host.name {
		return p.holdAddresses(recs, "a CNAME cannot point to itself; add a separate rule for the name of the target")
	}
	if own := p.ownIPv6(recs); len(own) > 0 && v.Host == "" {
		v.Families[tree.IPv6] = tree.Family{Addresses: own}
	}
	unknown := slices.IndexFunc(v.Families[:], func(f tree.Family) bool { return f.IsUnknown })
	if unknown < 0 {
		p.emitAnswer(recs, v)
		return nil
	}
	p.verdict.reason = "the address of target " + p.verdict.winner.answer.name + " is unknown: " + v.Why
	cnames, err := p.existing(&recs[0], onlyType(endpoint.RecordTypeCNAME))
	if err != nil {
		return err
	}
	if v.Families[unknown] = (tree.Family{}); len(cnames) > 0 || v.HasUnknown() || v.IsEmpty() {
		return p.holdAddresses(recs, p.verdict.reason)
	}
	p.emitAnswer(recs, v)
	return p.hold(&recs[0], onlyType(addressTypeOf(unknown)))
}

// allowsOfMember implements tree.Question.Allows.
func (v *view) allowsOfMember(address string, isResolved bool) bool {
	mayBePublic := v.addresses.allowsAll() && !IsInternalName(v.name)
	return v.addresses.allows(address) && (!isResolved || !mayBePublic || !isPrivate(address))
}

// IsInternalName reports whether the name of a view says that it is for internal clients.
func IsInternalName(view string) bool { return view == "internal" || view == "private" }

// removeForbiddenAnswers removes the answers of DNS that the view may not publish. The resolver may have another view of the name, so
// that must cost no record: a family that the name has, and of which nothing is left, becomes unknown.
func (p *publisher) removeForbiddenAnswers(v *tree.Value, published []string) {
	const isResolved = true
	forbidden := slices.DeleteFunc(slices.Clone(v.Resolved), func(address string) bool { return p.view.allowsOfMember(address, isResolved) })
	if len(forbidden) == 0 {
		return
	}
	why := "DNS answers with " + strings.Join(forbidden, ", ") + ", which is only published if the setting addresses of the view allows it"
	for i, existing := range tree.ValueOf(published).Families {
		f := &v.Families[i]
		left := slices.DeleteFunc(slices.Clone(f.Addresses), func(address string) bool { return slices.Contains(forbidden, address) })
		f.Addresses, f.IsUnknown = left, f.IsUnknown || len(left) == 0 && len(f.Addresses) > 0 && len(existing.Addresses) > 0
	}
	switch {
	case len(v.All()) == 0:
		*v = tree.Unknown(why)
	case v.HasUnknown():
		v.Why = why
	default:
		p.verdict.addNote(why)
	}
}
