package policy

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// Addresses are those that a view may contain. Each element is "public", "private" or a range. nil: all addresses.
type Addresses []string

// OnlyPublic returns the default for a public zone.
func OnlyPublic() Addresses { return Addresses{"public"} }

// SetWord parses the short form: a single element.
func (a *Addresses) SetWord(text string) error {
	*a = Addresses{text}
	return nil
}

// Public reports whether all public addresses are included.
func (a Addresses) Public() bool { return a.compile().public }

func (a Addresses) validate(path string, errs *setting.Errors) {
	if a != nil && len(a) == 0 {
		errs.Add(path, "[]", "must be public, private or a list of ranges; [public, private] allows all addresses")
	}
	for i, text := range a {
		if err := new(addressSet).add(text); err != nil {
			errs.Add(fmt.Sprintf("%s[%d]", path, i), text, err.Error())
		}
	}
}

// addressSet is compiled Addresses. The zero value contains all addresses.
type addressSet struct {
	text            string // as in the configuration
	public, private bool
	ranges          []netip.Prefix
}

func (a Addresses) compile() addressSet {
	s := addressSet{text: strings.Join(a, ", ")}
	for _, text := range a {
		_ = s.add(text) // validate reports the errors
	}
	return s
}

func (s *addressSet) add(text string) error {
	text = strings.ToLower(strings.TrimSpace(text))
	switch text {
	case "public":
		s.public = true
	case "private":
		s.private = true
	default:
		p, err := recordvalue.ParsePrefix(text)
		// If the text is a range with a mistake, the error of parsePrefix is more specific.
		if err != nil && !p.IsValid() {
			return errors.New("must be public, private, or one address range like 10.0.0.0/8 or fd00::/8")
		}
		s.ranges = append(s.ranges, p)
		return err
	}
	return nil
}

func (s *addressSet) allowsAll() bool { return s.text == "" }

// allows reports whether a target is in the set. Host names are always allowed, because their addresses are unknown.
func (s *addressSet) allows(target string) bool {
	if s.allowsAll() {
		return true
	}
	addr, err := netip.ParseAddr(target)
	if err != nil {
		return true
	}
	isAllowedByScope := s.public
	if privateip.Is(addr) {
		isAllowedByScope = s.private
	}
	if isAllowedByScope {
		return true
	}
	return slices.ContainsFunc(s.ranges, func(p netip.Prefix) bool { return p.Contains(addr.Unmap()) })
}

func (s *addressSet) allowsAny(targets []string) bool { return slices.ContainsFunc(targets, s.allows) }

func (s *addressSet) isPrivate() bool { return s.private && !s.public }

// allowsAsInternal reports whether a value is in the set, and evidently not meant for the Internet.
func (s *addressSet) allowsAsInternal(value string) bool {
	return s.allows(value) && (s.isPrivate() || isPrivate(value))
}

// filter returns the values of a record without the addresses outside the set. If it removes nothing, it returns the same slice.
func (s *addressSet) filter(typ string, values []string) []string {
	outside := func(value string) bool { return !s.allows(value) }
	hasAddresses := typ == endpoint.RecordTypeA || typ == endpoint.RecordTypeAAAA
	if !hasAddresses || !slices.ContainsFunc(values, outside) {
		return values
	}
	return slices.DeleteFunc(slices.Clone(values), outside)
}

// Allowed returns the values of a record without the addresses that a view excludes. isPublic is true if the DNS service has shown that the
// record's zone is public. It does not modify the slice.
func (p *Policy) Allowed(view string, isPublic bool, typ string, values []string) []string {
	v := p.view(view)
	if isPublic && v.inPublicZone != nil {
		v = v.inPublicZone
	}
	return v.addresses.filter(typ, values)
}

// viewFor returns a view with the addresses that it allows for a host.
func (r *run) viewFor(v *view, host string) *view {
	if v.inPublicZone != nil && r.facts.IsPublic != nil && r.facts.IsPublic(v.name, host) {
		return v.inPublicZone
	}
	return v
}

// lacksUsableTarget reports whether the outcome of the request uses its own addresses, but the view may publish none of them.
func (req *requestInView) lacksUsableTarget() bool { return req.lacksTargetFor(&req.outcomes[0]) }

// lacksTargetFor is lacksUsableTarget for an outcome that may be that of another request.
func (req *requestInView) lacksTargetFor(o *outcome) bool {
	if len(req.targets) == 0 || !o.usesOwnAddresses() {
		return false
	}
	targets := req.selectedTargets()
	if o.translates() { // a host name has no mapping, but external-dns may have resolved it
		targets = slices.Concat(targets, req.unclaimed)
	}
	return !req.view.allowsAnyOwn(o, targets)
}

// onlyAllowedAliases returns the CNAME targets to publish if the host also has addresses, but the view allows none of them. For example,
// in a public view, 10.0.0.1 of one Ingress must not displace lb.example.net of another Ingress. It returns nil in all other cases, and
// also if the same object has both targets, because its host name then probably stands for its addresses.
func (hv *hostInView) onlyAllowedAliases(recs []rec, kind string) []string {
	hasCNAMEBesideAddress := len(recs) > 1 && recs[len(recs)-1].typ == endpoint.RecordTypeCNAME // a CNAME is sorted last
	if hv.view.addresses.allowsAll() || !hasCNAMEBesideAddress {
		return nil
	}
	for _, req := range hv.requests {
		mayHaveAddress := len(req.unclaimed) > 0 || slices.ContainsFunc(req.selectedTargets(), isAddress)
		isPublished := !req.isDropped() && !req.isAbsent()
		if isPublished && mayHaveAddress && !req.lacksUsableTarget() {
			return nil // this object may have an address, and has a target that the view allows
		}
	}
	allowed := slices.DeleteFunc(hv.ownTargets(recs, kind), func(target string) bool { return !hv.view.addresses.allows(target) })
	if len(allowed) == 0 {
		return nil
	}
	return allowed
}

// restrict removes the addresses that the view must not contain from the endpoints of the name, which begin at first in the result.
// If no address is left, the name is held while one of its objects is incomplete, for example without a load balancer. Otherwise the
// verdict says that the name has no address, and becomes Drop unless it has other records.
func (p *publisher) restrict(first int) {
	if len(p.unmapped) > 0 {
		p.verdict.addNote("target " + p.verdict.winner.answer.name + " has no mapping for " + strings.Join(sortedSet(p.unmapped), ", "))
	}
	removed, hasAddress := p.removeForbidden(first)
	if len(removed) > 0 {
		p.verdict.addNote("addresses: " + p.view.addresses.text + " does not allow " + strings.Join(sortedSet(removed), ", ") + p.view.origin)
	}
	if hasAddress || p.verdict.holds != holdsNothing {
		return
	}

	// An address is unusable if the view forbids it, if it has no mapping, or if it belongs to none of the Gateways that the rule matches.
	isAnyLeftOut := len(removed) > 0 || len(p.unmapped) > 0
	hasOnlyUnusableAddresses := isAnyLeftOut || p.withoutGateway
	if !hasOnlyUnusableAddresses {
		if p.verdict.action == Drop {
			p.holdForIncompleteObject() // the rules may publish the object once it is complete
		}
		return
	}
	if p.holdForIncompleteObject() {
		return
	}

	if !isAnyLeftOut {
		p.verdict.addNote("external-dns reports no address of the Gateways that the rule matches")
	}
	p.verdict.winner.rank = NoAddress
	if len(p.part.result.Endpoints) == first { // it has no other records
		p.verdict.action = Drop
	}
}

// removeForbidden removes the addresses that the view does not allow from the endpoints that begin at first, and the endpoints that
// become empty. hasAddress reports whether an A, AAAA or CNAME record is left.
func (p *publisher) removeForbidden(first int) (removed []string, hasAddress bool) {
	out := &p.part.result
	remaining := out.Endpoints[:first]
	for _, ep := range out.Endpoints[first:] {
		allowed := p.view.addresses.filter(ep.RecordType, ep.Targets)
		if len(allowed) < len(ep.Targets) {
			forbidden := slices.DeleteFunc(slices.Clone(ep.Targets), p.view.addresses.allows)
			removed = append(removed, forbidden...)
			ep.Targets = allowed
			if len(allowed) == 0 {
				continue
			}
		}
		hasAddress = hasAddress || isAddressType(ep.RecordType)
		remaining = append(remaining, ep)
	}
	out.Endpoints = remaining
	return removed, hasAddress
}
