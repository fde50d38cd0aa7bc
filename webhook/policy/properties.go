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
	requests := p.run.requests
	kept := p.propertiesOfUnreadable(rc)
	hasOnlyReported := len(requests) == 1 && !mayHaveProperties(requests[0].claim) && len(kept) == 0
	if len(requests) == 0 || hasOnlyReported {
		return withoutOverrides(rc.props, rewritten)
	}

	hasRecord := func(i int) bool {
		if p.run.isDropped(i) {
			return false
		}
		return !rc.isAddressOrCNAME() || requests[i].role == placeholder || p.run.sharesRecord(&requests[i], targets, rewritten)
	}
	var all endpoint.ProviderSpecific
	for i := range requests {
		req := &requests[i]
		if !req.isLabelOnly() && hasRecord(i) {
			all = append(all, p.propertiesOf(req.claim, rc)...)
			all = append(all, p.run.fromDNSEndpoint(req.claim, rc)...)
		}
	}
	reported := p.reportedProperties(rc, hasRecord)

	// The sort is stable, so if several claims set the same property, the value of the first claim is kept.
	all = slices.Concat(all, reported, kept)
	slices.SortStableFunc(all, func(a, b endpoint.ProviderSpecificProperty) int { return cmp.Compare(a.Name, b.Name) })
	all = slices.CompactFunc(all, func(a, b endpoint.ProviderSpecificProperty) bool { return a.Name == b.Name })
	return withoutOverrides(all, rewritten)
}

func mayHaveProperties(c *claim.Claim) bool {
	return len(c.Annotations) > 0 || len(c.ProviderProperties) > 0
}

// reportedProperties returns the properties from external-dns that apply to a record, sorted by value. hasRecord reports whether the
// record belongs to request i.
func (p *publisher) reportedProperties(rc *rec, hasRecord func(i int) bool) (reported endpoint.ProviderSpecific) {
	requests := p.run.requests
	setsPropertiesOfRecord := func(i int) bool { return requests[i].usesProperties() && hasRecord(i) }
	for _, found := range p.run.reported {
		if found.typ != rc.typ || found.setID != rc.setID || !found.isIn(p.view.name) {
			continue
		}
		labeled := p.labeledRequest(&found)
		hasNoOtherSource := len(requests) == 1 || labeled < 0
		if hasNoOtherSource || setsPropertiesOfRecord(labeled) {
			reported = append(reported, found.props...)
		} else {
			reported = append(reported, p.propertiesByFlag(&requests[labeled], &found)...)
		}
	}
	slices.SortFunc(reported, func(a, b endpoint.ProviderSpecificProperty) int { return cmp.Compare(a.Value, b.Value) })
	return reported
}

// propertiesByFlag returns the reported properties that do not come from the object in the label, but from --prefer-alias. They apply to
// all objects of the record.
func (p *publisher) propertiesByFlag(labeled *request, found *rec) endpoint.ProviderSpecific {
	alias := endpoint.ProviderSpecificProperty{Name: propAlias, Value: "true"}
	if !slices.Contains(found.props, alias) || labeled.isLabelOnly() {
		return nil
	}
	own := slices.Concat(fromAnnotations(labeled.claim.Annotations), p.run.fromDNSEndpoint(labeled.claim, found))
	if slices.Contains(own, alias) {
		return nil
	}
	return endpoint.ProviderSpecific{alias}
}

// sharesRecord reports whether a published address record also belongs to the request. That is false if the record only has targets of
// other claims, for example if their addresses are published instead of the request's CNAME.
func (r *run) sharesRecord(req *request, published []string, rewritten bool) bool {
	isPublished := func(some request) bool {
		return slices.ContainsFunc(some.targets, func(target string) bool { return slices.Contains(published, target) })
	}
	if !rewritten && req.targets != nil && slices.ContainsFunc(r.requests, isPublished) {
		return isPublished(*req)
	}
	return !req.isAbsent()
}

// propertiesOf returns the properties that a claim has for a record. The properties of a DNSEndpoint are known by host, not by record. So
// they are only used if other objects request the host, too, and the DNSEndpoint has no other set identifier.
func (p *publisher) propertiesOf(c *claim.Claim, rc *rec) (all endpoint.ProviderSpecific) {
	ids := c.SetIDsOf(p.name)
	if len(ids) != 1 {
		return nil
	}
	if _, id := p.run.splitSetID(p.name, ids[0]); id != rc.setID && len(p.run.requests) > 1 {
		return nil
	}
	if c.Kind != "crd" {
		return fromAnnotations(c.Annotations)
	}
	requestsType := func(req request) bool { return req.claim != c && otherValues(req.claim, p.name, rc.typ) != nil }
	isMerged := otherValues(c, p.name, rc.typ) != nil && slices.ContainsFunc(p.run.requests, requestsType)
	requestsSuchRecord := c.OnlyBeside(p.name)
	if rc.isAddressOrCNAME() {
		requestsSuchRecord = !c.OnlyBeside(p.name)
	}
	isItsRecord := isMerged || requestsSuchRecord
	for name, value := range c.HostProperties[p.name] {
		if len(p.run.requests) > 1 && isItsRecord {
			all = append(all, endpoint.ProviderSpecificProperty{Name: name, Value: value})
		}
	}
	return all
}

// labeledRequest returns the index of the request whose claim is in the record's label, or -1.
func (p *publisher) labeledRequest(rc *rec) int {
	return slices.IndexFunc(p.run.requests, func(req request) bool { return refIs(&req.claim.Ref, rc.labels[endpoint.ResourceLabelKey]) })
}

// withoutOverrides removes the properties with overrides. For a rewritten record, it also removes alias, because that belongs to the
// original target.
func withoutOverrides(props endpoint.ProviderSpecific, rewritten bool) endpoint.ProviderSpecific {
	keptCount := 0
	for _, p := range props {
		if !isOverride(p.Name, rewritten) {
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
		if !isOverride(p.Name, rewritten) {
			out = append(out, p)
		}
	}
	return out
}

func isOverride(name string, rewritten bool) bool {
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
