package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy/combine"
)

// A combined target is followed like an object. If it needs the objects' own addresses, they are selected as for a target with nat.

// rewriteOwnToCombined publishes what a combined target makes of the addresses that publishOwn would publish.
func (p *publisher) rewriteOwnToCombined(publishOwn func() error) error {
	p.selected = &selectedRecords{}
	err := publishOwn()
	selected := p.selected
	if p.selected = nil; err != nil || len(selected.recs) == 0 {
		return err
	}
	p.verdict.own = append(p.verdict.own, selected.values)
	return p.rewriteToCombined(selected.recs, selected.values)
}

// selectedRecords are the objects' own records that a rule selects, and their values.
type selectedRecords struct {
	recs   []rec
	values []string
}

// rewriteToCombined publishes the addresses of the verdict's target instead of the records. own are the values of the objects.
func (p *publisher) rewriteToCombined(recs []rec, own []string) error {
	name := p.verdict.winner.answer.name
	p.isMeasured = true
	current := p.host.run.addressesOf(name)
	if current.Combined == nil {
		return p.holdAddresses(recs, current.whyUnknown(name))
	}
	var hasFailure bool
	if p.verdict.members, hasFailure = p.host.run.describe(name, p.view, own); hasFailure {
		p.verdict.addHealthNote(p.verdict.members)
	}

	v := current.Combined.InView(own, p.view.allowsOfMember)
	p.verdict.isPending = v.IsPending
	if slices.Contains(v.Via, p.host.name) {
		return p.holdAddresses(recs, "target "+name+" resolves the name to itself; add a separate rule for this name")
	}
	p.removeForbiddenAnswers(&v, &recs[0])
	values, unknownTypes := knownPart(&v)
	if current.Combined.IsTentative() && p.hasOtherAddresses(&recs[0], v.All()) {
		p.verdict.isPending = true
		return p.holdAddresses(recs, "its address may be that of a member of target "+name+" of which nothing is known yet")
	}
	if values.isEmpty() && len(unknownTypes) == 0 && len(p.ownIPv6(recs)) == 0 {
		p.unmapped = append(p.unmapped, own...)
		return nil
	}
	if slices.Contains(values.host, p.host.name) {
		return p.holdAddresses(recs, whyNotToItself)
	}
	return p.emitKnown(recs, values, unknownTypes, ObjectAddresses{Problem: v.Why}.whyUnknown(name))
}

// described is a combined target, for the values of an object in a view.
type described struct {
	target, own string
	view        *view
}

// description is the result of combine.Node.Describe.
type description struct {
	text       string
	hasFailure bool
}

// describe returns what the members of a combined target do for an object. Most names share the text.
func (r *run) describe(target string, v *view, own []string) (text string, hasFailure bool) {
	key := described{target, strings.Join(own, ","), v}
	d, isCached := r.descriptions[key]
	if !isCached {
		d.text, d.hasFailure = r.addressesOf(target).Combined.Describe(own, v.allowsOfMember)
		if r.descriptions == nil {
			r.descriptions = map[described]description{}
		}
		r.descriptions[key] = d
	}
	return d.text, d.hasFailure
}

// knownPart returns the values of the families that are known, and the record types of the others.
func knownPart(v *combine.Value) (known *answer, unknownTypes []string) {
	known = &answer{}
	for i, into := range []*[]string{combine.IPv4: &known.v4, combine.IPv6: &known.v6} {
		if v.Families[i].IsUnknown {
			unknownTypes = append(unknownTypes, typesOfFamilies()[i])
		} else {
			*into = v.Families[i].Addresses
		}
	}
	if v.Host != "" && len(unknownTypes) == 0 {
		known.host = []string{v.Host}
	}
	return known, unknownTypes
}

// allowsOfMember implements combine.Filter.
func (v *view) allowsOfMember(address string, isResolved bool) bool {
	mayBePublic := v.addresses.allowsAll() && !IsInternalName(v.name)
	return v.addresses.allows(address) && (!isResolved || !mayBePublic || !isPrivate(address))
}

// removeForbiddenAnswers removes the answers of DNS that the view may not publish. The resolver may have another view of the name, so
// that must cost no record: a family that the name has, and of which nothing is left, becomes unknown.
func (p *publisher) removeForbiddenAnswers(v *combine.Value, requested *rec) {
	const isResolved = true
	isAllowed := func(address string) bool { return p.view.allowsOfMember(address, isResolved) }
	if !slices.ContainsFunc(v.Resolved, func(address string) bool { return !isAllowed(address) }) {
		return
	}
	forbidden := slices.DeleteFunc(slices.Clone(v.Resolved), isAllowed)
	why := "DNS answers with " + strings.Join(forbidden, ", ") + ", which is only published if the setting addresses of the view allows it"
	for i, typ := range typesOfFamilies() {
		f := &v.Families[i]
		left := slices.DeleteFunc(slices.Clone(f.Addresses), func(address string) bool { return slices.Contains(forbidden, address) })
		existing, _ := p.existing(requested, onlyType(typ)) // without them, there is nothing to keep
		f.Addresses, f.IsUnknown = left, f.IsUnknown || len(left) == 0 && len(f.Addresses) > 0 && len(existing) > 0
	}
	switch {
	case len(v.All()) == 0:
		*v = combine.Unknown(why)
	case v.HasUnknown():
		v.Why = why
	default:
		p.verdict.addNote(why)
	}
}

// typesOfFamilies returns the record types for combine.Value.Families.
func typesOfFamilies() [2]string { return [2]string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA} }

// IsInternalName reports whether the name of a view says that it is for internal clients.
func IsInternalName(view string) bool { return view == "internal" || view == "private" }

// hasOtherAddresses reports whether the name is published with an address that is not among these.
func (p *publisher) hasOtherAddresses(requested *rec, values []string) bool {
	existing, _ := p.existing(requested, isAddressType) // without them, there is nothing to keep
	return slices.ContainsFunc(existing, func(e *endpoint.Endpoint) bool { return !includes(values, e.Targets) })
}
