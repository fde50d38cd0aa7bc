package policy

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// Reading is the state of one address family of a site. The zero value means that the address is unknown.
type Reading struct {
	Addr   netip.Addr // valid if the address is known
	Absent bool       // the site has no address of this family, or it is not managed
	Why    string     // why the address is unknown
	// IsPending means that the address is only unknown because its first detection has just begun.
	IsPending bool
}

// Site contains the public addresses of a site.
type Site struct{ V4, V6 Reading }

// site returns the known addresses of a target with wanIP, the record types with an unknown address, and why it is unknown. Families that
// the target does not use are ignored.
func (r *run) site(a *answer) (values *answer, unknownTypes []string, why string) {
	site, isCached := r.sites[a.wan.target]
	if !isCached && r.facts.Site != nil {
		site = r.facts.Site(a.wan.target)
		r.sites[a.wan.target] = site
	}

	values = &answer{name: a.name}
	var reasons []string
	addFamily := func(wanted bool, r Reading, typ string, into *[]string) {
		switch {
		case !wanted || r.Absent:
			return
		case !r.Addr.IsValid():
			unknownTypes = append(unknownTypes, typ)
			reasons = append(reasons, typ+": "+cmp.Or(r.Why, "nothing has been read yet"))
		default:
			*into = []string{r.Addr.String()}
		}
	}
	addFamily(a.wan.v4, site.V4, endpoint.RecordTypeA, &values.v4)
	addFamily(a.wan.v6, site.V6, endpoint.RecordTypeAAAA, &values.v6)

	if len(values.v4)+len(values.v6)+len(unknownTypes) == 0 {
		unknownTypes = []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA}
		reasons = []string{"no address family of the site is detected"}
	}
	if len(unknownTypes) > 0 {
		why = "the site's address is unknown: " + strings.Join(reasons, "; ")
	}
	return values, unknownTypes, why
}

// emitKnown publishes a target's values instead of the records. If the address of one family is unknown, the existing records of that
// family are kept, and the other family is updated. An existing CNAME is kept until all addresses are known.
func (p *publisher) emitKnown(recs []rec, values *answer, unknownTypes []string, why string) error {
	if own := p.ownIPv6(recs); len(own) > 0 {
		values = values.withIPv6(own)
		unknownTypes = slices.DeleteFunc(unknownTypes, onlyType(endpoint.RecordTypeAAAA))
	}
	if len(unknownTypes) == 0 {
		p.emitAnswer(recs, values)
		return nil
	}
	p.verdict.reason, p.isMeasured = why, true
	cnames, err := p.existing(&recs[0], onlyType(endpoint.RecordTypeCNAME))
	if err != nil {
		return err
	}
	if len(cnames) > 0 || len(values.v4)+len(values.v6) == 0 {
		return p.holdAddresses(recs, why)
	}
	p.emitAnswer(recs, values)
	return p.hold(&recs[0], onlyType(unknownTypes[0])) // only one family is unknown
}
