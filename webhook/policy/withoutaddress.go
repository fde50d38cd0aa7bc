package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// external-dns omits objects without an address. A rewrite does not need that address, so such an object is still published if its rule
// has evenWithoutAddress, or if it was rewritten before it lost its address. A placeholder, which is a record without targets, then
// replaces the missing endpoint.

// IncludesWithoutAddress reports whether a rule publishes objects that have no address.
func (c Config) IncludesWithoutAddress() bool {
	return slices.ContainsFunc(c.Views, func(v View) bool {
		return slices.ContainsFunc(v.Rules, func(r Rule) bool { return r.EvenWithoutAddress })
	})
}

// mayInclude reports whether external-dns would report the object if it had an address, and rules may publish such objects.
func (req *requestInView) mayInclude() bool {
	return req.host.run.policy.includesWithoutAddress && req.claim.LacksAddress(req.host.name) && recordvalue.CanHaveAddress(req.host.name)
}

// mayHavePlaceholder reports whether an object that external-dns omits may need a record in the view.
func (req *requestInView) mayHavePlaceholder() bool { return req.mayInclude() || req.hasLostAddress }

// needsPlaceholder reports whether the request needs a record although it has no address, given the verdict about the host.
func (req *requestInView) needsPlaceholder(decided *verdict) bool {
	if !req.mayHavePlaceholder() || decided.translates() { // there is no address to translate
		return false
	}
	staysRewritten := req.hasLostAddress && req.isCertain() && req.outcomes[0].action == Rewrite
	isRewritten := req.isIncludedWithoutAddress() || staysRewritten
	switch decided.action {
	case Rewrite:
		return isRewritten
	case Hold:
		return isRewritten || !req.isCertain() // one of several outcomes may be a rewrite
	case Drop:
		return true // the placeholder represents the existing record that is dropped
	}
	return false // Keep would publish the object's own address, and there is none
}

// isIncludedWithoutAddress reports whether the request has no address, but is published because its rule has evenWithoutAddress.
func (req *requestInView) isIncludedWithoutAddress() bool {
	return req.mayInclude() && req.isCertain() && req.outcomes[0].evenWithoutAddress
}

// recsWithPlaceholders returns hv.recs with a placeholder for each object that external-dns omits because the object has no address. A
// placeholder has no targets, so it is only added if the verdict rewrites it, or holds or drops the existing records.
func (hv *hostInView) recsWithPlaceholders(decided *verdict) []rec {
	recs := hv.recs
	added := false
	for _, req := range hv.requests {
		if !req.needsPlaceholder(decided) {
			continue
		}
		req.role = placeholder
		own := hv.host.run.unreportedRec(req.claim, hv.host.name)
		isForOtherView := own.view != "" && own.view != hv.view.name
		isSameRecord := func(rc rec) bool { return rc.isAddressOrCNAME() && rc.setID == own.setID }
		if isForOtherView || slices.ContainsFunc(recs, isSameRecord) {
			continue
		}
		recs = append(slices.Clip(recs), own)
		added = true
	}
	if added {
		slices.SortFunc(recs, func(a, b rec) int { return a.compare(&b) })
	}
	return recs
}

// unreportedRec returns the record that external-dns would report for a claim, without targets.
func (r *run) unreportedRec(c *claim.Claim, host string) rec {
	out := r.newRec(host, &endpoint.Endpoint{
		RecordType:       endpoint.RecordTypeA,
		SetIdentifier:    c.SetIDsOf(host)[0],
		Labels:           endpoint.Labels{endpoint.ResourceLabelKey: c.Ref.String()},
		ProviderSpecific: fromAnnotations(c.Annotations),
	})
	out.targetErr = errNoTargets
	return out
}

// mayDropLater reports whether the rule drops by address, and may do so when the object of the request gets its address.
func (req *requestInView) mayDropLater(rule *rule) bool {
	dropsByAddress := rule.action == Drop && len(rule.cidrs) > 0
	if !dropsByAddress || !req.mayInclude() || !req.claim.Pending {
		return false
	}
	return rule.matchObject(req.request, req.host.name) >= later
}

// unreadableKinds returns why objects cannot be read, by kind. It returns nil unless a rule publishes objects without an address.
func (p *Policy) unreadableKinds(facts claim.Facts) map[string]string {
	if !p.includesWithoutAddress || facts == nil {
		return nil
	}
	return whyUnreadable(facts)
}

// whyUnreadable returns the reason for each kind that should be watched, but is not.
func whyUnreadable(facts claim.Facts) map[string]string {
	reasons := map[string]string{}
	for _, kind := range slices.Concat(claim.Kinds(), claim.OptionalKinds()) {
		watched, why := facts.Watched(kind)
		if !watched && why != "" && why != claim.NotWanted {
			reasons[kind] = why
		}
	}
	return reasons
}

// whyPublisherIsUnreadable returns why the host must be held, if its address is published for an object that neither the webhook can read
// nor external-dns reports. The object may still exist without an address, and other objects must not get its name.
func (h *host) whyPublisherIsUnreadable() (why string) {
	if len(h.run.unreadable) == 0 {
		return ""
	}
	for _, view := range h.run.policy.viewNames {
		for _, object := range h.run.objectsOfAddresses(view, h.name) {
			kind := kindOf(object)
			isOfKind := func(req request) bool { return req.claim.Kind == kind }
			if h.run.unreadable[kind] != "" && !slices.ContainsFunc(h.requests, isOfKind) {
				ref, _ := claim.ParseRef(object)
				return retention.Uncheckable(ref, h.run.unreadable[kind])
			}
		}
	}
	return ""
}

// objectsOfAddresses returns the objects in the ownership records of a host's A, AAAA and CNAME records.
func (r *run) objectsOfAddresses(view, host string) (objects []string) {
	var published []*endpoint.Endpoint
	if r.facts.Published != nil {
		published = r.facts.Published(view, host)
	}
	for _, typ := range [...]string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME} {
		var setIDs []string
		for _, ep := range published {
			if ep != nil && ep.RecordType == typ {
				setIDs = append(setIDs, r.policy.ownSetID(ep))
			}
		}
		if setIDs == nil { // the ownership record may be known although the record is not
			setIDs = []string{""}
		}
		for _, setID := range setIDs {
			if object, _ := r.facts.objectOf(view, host, typ, setID); object != "" {
				objects = append(objects, object)
			}
		}
	}
	return objects
}
