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
	if p.verdict.members, hasFailure = p.host.run.describe(name, own); hasFailure {
		p.verdict.addHealthNote(p.verdict.members)
	}

	v := current.Combined.For(own)
	p.verdict.isPending = v.IsPending
	if slices.Contains(v.Via, p.host.name) {
		return p.holdAddresses(recs, "target "+name+" resolves the name to itself; add a separate rule for this name")
	}
	values, unknownTypes := knownPart(&v)
	if why := p.removeForbiddenAnswers(values, v.Resolved); why != "" {
		return p.holdAddresses(recs, why)
	}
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

// description is the result of combine.Node.Describe.
type description struct {
	text       string
	hasFailure bool
}

// describe returns what the members of a combined target do for an object. Most names share the text.
func (r *run) describe(target string, own []string) (text string, hasFailure bool) {
	key := [2]string{target, strings.Join(own, ",")}
	d, isCached := r.descriptions[key]
	if !isCached {
		d.text, d.hasFailure = r.addressesOf(target).Combined.Describe(own)
		if r.descriptions == nil {
			r.descriptions = map[[2]string]description{}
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
			unknownTypes = append(unknownTypes, []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA}[i])
		} else {
			*into = v.Families[i].Addresses
		}
	}
	if v.Host != "" && len(unknownTypes) == 0 {
		known.host = []string{v.Host}
	}
	return known, unknownTypes
}

// removeForbiddenAnswers removes the answers of DNS that the view may not publish. If nothing is left, it returns why: the resolver may
// have another view of the name, or block it, so that must cost no record.
func (p *publisher) removeForbiddenAnswers(values *answer, resolved []string) (why string) {
	isForbidden := func(address string) bool {
		mayBePublic := p.view.addresses.allowsAll() && !IsInternalName(p.view.name)
		return slices.Contains(resolved, address) && (!p.view.addresses.allows(address) || mayBePublic && isPrivate(address))
	}
	if !slices.ContainsFunc(resolved, isForbidden) {
		return ""
	}
	values.v4, values.v6 = slices.DeleteFunc(slices.Clone(values.v4), isForbidden), slices.DeleteFunc(slices.Clone(values.v6), isForbidden)
	forbidden := slices.DeleteFunc(slices.Clone(resolved), func(address string) bool { return !isForbidden(address) })
	why = "DNS answers with " + strings.Join(forbidden, ", ") + ", which is only published if the setting addresses of the view allows it"
	if values.isEmpty() {
		return why
	}
	p.verdict.addNote(why)
	return ""
}

// IsInternalName reports whether the name of a view says that it is for internal clients.
func IsInternalName(view string) bool { return view == "internal" || view == "private" }

// hasOtherAddresses reports whether the name is published with an address that is not among these.
func (p *publisher) hasOtherAddresses(requested *rec, values []string) bool {
	existing, _ := p.existing(requested, isAddressType) // without them, there is nothing to keep
	return slices.ContainsFunc(existing, func(e *endpoint.Endpoint) bool { return !includes(values, e.Targets) })
}
