package policy

import (
	"cmp"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Properties of endpoints that are not specific to a provider.
const (
	propAlias      = "alias"
	propRecordType = endpoint.ProviderSpecificRecordType
)

// properties returns the properties of a published record. They are computed from all published claims with the record's set identifier,
// because the properties from external-dns are incomplete. It reports nothing for an object without an address, picks an arbitrary object
// if several share a record, and omits some properties since v0.22.
func (p *publisher) properties(rc *rec, targets []string) endpoint.ProviderSpecific {
	rewritten := p.verdict.action == Rewrite && rc.isAddressOrCNAME()
	requests := p.inView.requests
	ofUnreadable := p.propertiesOfUnreadable(rc)
	hasOnlyReported := len(requests) == 1 && !mayHaveProperties(requests[0].claim) && len(ofUnreadable) == 0
	if len(requests) == 0 || hasOnlyReported {
		return withoutOverrides(rc.props, rewritten)
	}

	// contributes reports whether the object of the request is published in this record.
	contributes := func(req *requestInView) bool {
		if req.isDropped() {
			return false
		}
		if !rc.isAddressOrCNAME() || req.role == placeholder {
			return true // the record or the object has no addresses to compare
		}
		return req.sharesRecord(targets, rewritten)
	}
	var ofObjects endpoint.ProviderSpecific
	for _, req := range requests {
		if !req.isLabelOnly() && contributes(req) { // of an object that is only known from a label, nothing can be read
			ofObjects = append(ofObjects, p.host.propertiesOf(req.claim, rc)...)
			ofObjects = append(ofObjects, p.host.fromDNSEndpoint(req.claim, rc)...)
		}
	}
	byPrecedence := slices.Concat(ofObjects, p.reportedProperties(rc, contributes), ofUnreadable)
	return withoutOverrides(firstOfEachName(byPrecedence), rewritten)
}

// firstOfEachName sorts properties by name, in place, and keeps only the first value of each.
func firstOfEachName(all endpoint.ProviderSpecific) endpoint.ProviderSpecific {
	slices.SortStableFunc(all, func(a, b endpoint.ProviderSpecificProperty) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b endpoint.ProviderSpecificProperty) bool { return a.Name == b.Name })
}

func mayHaveProperties(c *claim.Claim) bool {
	return len(c.Annotations) > 0 || len(c.ProviderProperties) > 0
}

// reportedProperties returns the properties from external-dns that apply to a record, sorted by value. contributes reports whether the
// object of the request is published in the record.
func (p *publisher) reportedProperties(rc *rec, contributes func(*requestInView) bool) (reported endpoint.ProviderSpecific) {
	requests := p.inView.requests
	setsPropertiesOfRecord := func(req *requestInView) bool { return req.usesProperties() && contributes(req) }
	for _, reportedRec := range p.host.reported {
		if reportedRec.typ != rc.typ || reportedRec.setID != rc.setID || !reportedRec.isIn(p.view.name) {
			continue
		}
		// An endpoint has the properties of the object in its label, which need not be published in this record.
		// Among several objects, they only count for one that contributes, and whose properties are not read from its annotations.
		labeled := slices.IndexFunc(requests, func(req *requestInView) bool { return req.isInLabelOf(reportedRec) })
		isOfUnknownObject := labeled < 0
		if len(requests) == 1 || isOfUnknownObject || setsPropertiesOfRecord(requests[labeled]) {
			reported = append(reported, reportedRec.props...)
		} else {
			reported = append(reported, p.host.propertiesByFlag(requests[labeled].request, &reportedRec)...)
		}
	}
	// The first value of a property wins later, and must not depend on the order of the endpoints.
	slices.SortFunc(reported, func(a, b endpoint.ProviderSpecificProperty) int { return cmp.Compare(a.Value, b.Value) })
	return reported
}

// propertiesByFlag returns the reported properties that do not come from the object in the label, but from --prefer-alias. They apply to
// all objects of the record.
func (h *host) propertiesByFlag(labeled *request, reportedRec *rec) endpoint.ProviderSpecific {
	alias := endpoint.ProviderSpecificProperty{Name: propAlias, Value: "true"}
	if !slices.Contains(reportedRec.props, alias) || labeled.isLabelOnly() {
		return nil
	}
	own := slices.Concat(fromAnnotations(labeled.claim.Annotations), h.fromDNSEndpoint(labeled.claim, reportedRec))
	if slices.Contains(own, alias) {
		return nil
	}
	return endpoint.ProviderSpecific{alias}
}

// sharesRecord reports whether a published address record also belongs to the request. That is false if the record only has targets of
// other claims, for example if their addresses are published instead of the request's CNAME.
func (req *requestInView) sharesRecord(published []string, rewritten bool) bool {
	isPublished := func(some request) bool {
		return slices.ContainsFunc(some.targets, func(target string) bool { return slices.Contains(published, target) })
	}
	if !rewritten && req.targets != nil && slices.ContainsFunc(req.host.requests, isPublished) {
		return isPublished(*req.request)
	}
	// The values do not show whose record it is. So it is the object's, unless external-dns certainly reports none of its addresses.
	return !req.isAbsent()
}

// propertiesOf returns the properties that a claim has for a record. The properties of a DNSEndpoint are known by host, not by record. So
// they are only used if other objects request the host, too, and the DNSEndpoint has no other set identifier.
func (h *host) propertiesOf(c *claim.Claim, rc *rec) (all endpoint.ProviderSpecific) {
	ids := c.SetIDsOf(h.name)
	if len(ids) != 1 {
		return nil
	}
	sharesHost := len(h.requests) > 1
	if _, id := h.run.splitSetID(h.name, ids[0]); id != rc.setID && sharesHost {
		return nil // the record has the set identifier of another object
	}
	if c.Kind != "crd" { // not a DNSEndpoint
		return fromAnnotations(c.Annotations)
	}
	if !sharesHost || !h.isRecordOfDNSEndpoint(c, rc) {
		return nil
	}
	for name, value := range c.HostProperties[h.name] {
		all = append(all, endpoint.ProviderSpecificProperty{Name: name, Value: value})
	}
	return all
}

// isRecordOfDNSEndpoint reports whether the properties that a DNSEndpoint has for the host apply to a record. They apply to its addresses,
// or to its other records if it requests no address. They also apply to a record such as TXT that it requests together with another object.
func (h *host) isRecordOfDNSEndpoint(c *claim.Claim, rc *rec) bool {
	requestsType := func(some *claim.Claim) bool { return otherValues(some, h.name, rc.typ) != nil }
	isOtherRequester := func(req request) bool { return req.claim != c && requestsType(req.claim) }
	if requestsType(c) && slices.ContainsFunc(h.requests, isOtherRequester) {
		return true
	}
	requestsAddress := !c.OnlyBeside(h.name)
	if rc.isAddressOrCNAME() {
		return requestsAddress
	}
	return !requestsAddress
}

// withoutOverrides removes the properties with overrides. For a rewritten record, it also removes alias, because that belongs to the
// original target.
func withoutOverrides(props endpoint.ProviderSpecific, rewritten bool) endpoint.ProviderSpecific {
	keptCount := 0
	for _, p := range props {
		if !isUnpublishedProperty(p.Name, rewritten) {
			keptCount++
		}
	}
	switch keptCount {
	case len(props):
		return props
	case 0:
		return nil
	}
	out := make(endpoint.ProviderSpecific, 0, keptCount)
	for _, p := range props {
		if !isUnpublishedProperty(p.Name, rewritten) {
			out = append(out, p)
		}
	}
	return out
}

// isUnpublishedProperty reports whether withoutOverrides removes a property.
func isUnpublishedProperty(name string, rewritten bool) bool {
	switch name {
	case "": // external-dns sends an empty property in place of each property that it has removed from an object with several records
		return true
	case propTarget, propView, propTTL, propShare, propPrefer, propPause:
		return true
	case propAlias:
		return rewritten
	}
	return false
}
