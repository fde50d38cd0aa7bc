package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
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
func (r *run) mayInclude(req *request) bool {
	return r.policy.includesWithoutAddress && req.claim.LacksAddress(r.name) && canHaveAddress(r.name)
}

// mayHavePlaceholder reports whether an object that external-dns omits may need a record in the current view.
func (r *run) mayHavePlaceholder(req *request) bool {
	return r.mayInclude(req) || r.hasLostAddress(req)
}

// needsPlaceholder reports whether request i needs a record although it has no address, given the action decided for the host.
func (r *run) needsPlaceholder(i int, action Action) bool {
	if !r.mayHavePlaceholder(&r.requests[i]) {
		return false
	}
	hasOneOutcome := r.isCertain(i)
	staysRewritten := r.hasLostAddress(&r.requests[i]) && hasOneOutcome && r.outcomesOf(i)[0].action == Rewrite
	isRewritten := r.isIncludedWithoutAddress(i) || staysRewritten
	switch action {
	case Rewrite:
		return isRewritten
	case Hold:
		return isRewritten || !hasOneOutcome // one of several outcomes may be a rewrite
	case Drop:
		return true // the placeholder represents the existing record that is dropped
	}
	return false // Keep would publish the object's own address, and there is none
}

// isIncludedWithoutAddress reports whether request i has no address, but is published because its rule has evenWithoutAddress.
func (r *run) isIncludedWithoutAddress(i int) bool {
	outcomes := r.outcomesOf(i)
	return r.mayInclude(&r.requests[i]) && len(outcomes) == 1 && outcomes[0].evenWithoutAddress
}

// addPlaceholders returns recs with a placeholder record for each object that external-dns omits because the object has no address. A
// placeholder has no targets, so it is only added if the verdict rewrites it, or holds or drops the existing records.
func (r *run) addPlaceholders(v *view, host string, recs []rec, decided *verdict) []rec {
	added := false
	for i := range r.requests {
		if !r.needsPlaceholder(i, decided.action) {
			continue
		}
		req := &r.requests[i]
		req.role = placeholder
		own := r.unreportedRec(req.claim, host)
		isForOtherView := own.view != "" && own.view != v.name
		isSameRecord := func(rc rec) bool { return rc.isAddressOrCNAME() && rc.setID == own.setID }
		if isForOtherView || slices.ContainsFunc(recs, isSameRecord) {
			continue
		}
		recs = append(slices.Clip(recs), own)
		added = true
		if decided.action == Rewrite && r.isIncludedWithoutAddress(i) {
			decided.note = refText(req.claim) + " has no address, so externalDNSFilters applies instead of external-dns's own filters"
		}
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
func (r *run) mayDropLater(rule *rule, req *request) bool {
	dropsByAddress := rule.action == Drop && len(rule.cidrs) > 0
	if !dropsByAddress || !r.mayInclude(req) || !req.claim.Pending {
		return false
	}
	mayMatchNowOrLater := rule.matchObject(req, r.name) >= later
	return mayMatchNowOrLater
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
func (r *run) whyPublisherIsUnreadable(host string) (why string) {
	if len(r.unreadable) == 0 {
		return ""
	}
	for _, view := range r.policy.viewNames {
		for _, object := range r.objectsOfAddresses(view, host) {
			kind := kindOf(object)
			isOfKind := func(req request) bool { return req.claim.Kind == kind }
			if r.unreadable[kind] != "" && !slices.ContainsFunc(r.requests, isOfKind) {
				ref, _ := claim.ParseRef(object)
				return retention.Uncheckable(ref, r.unreadable[kind])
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
