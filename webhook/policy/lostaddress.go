package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// An object can lose its address for a while, for example while its load balancer is replaced. Rules with targetCIDRs then no longer
// match it. This file infers from the published records which rule applied before.

// setPublishedValues looks up the published addresses of an object that awaits an address. It sets r.wasPublished if the host has any,
// and stores those of the object in req.published. If another object has an address, they may be that rival's. They then only count if
// their ownership record names the object of req.
func (r *run) setPublishedValues(v *view, req *request) {
	req.published = nil
	if req.state != retention.AwaitsAddress {
		return
	}
	hasRivalWithAddress := slices.ContainsFunc(r.requests, func(other request) bool { return other.targets != nil && !other.refused })
	for _, e := range r.publishedAddresses(v) {
		r.wasPublished = true
		if !hasRivalWithAddress || r.isPublishedFor(req, v, r.name, e) {
			req.published = append(req.published, e.Targets...)
		}
	}
}

// publishedAddresses returns the existing A, AAAA and CNAME records of the host, as far as they are known.
func (r *run) publishedAddresses(v *view) (addresses []*endpoint.Endpoint) {
	if r.facts.Published == nil {
		return nil
	}
	for _, e := range r.facts.Published(v.name, r.name) {
		if e != nil && isAddressType(e.RecordType) {
			addresses = append(addresses, e)
		}
	}
	return addresses
}

// hasLostAddress reports whether an object awaits an address while the current view still publishes the host.
func (r *run) hasLostAddress(req *request) bool {
	return r.wasPublished && req.state == retention.AwaitsAddress
}

// isPublishedFor reports whether the ownership record of an existing record names the request's object.
func (r *run) isPublishedFor(req *request, v *view, host string, e *endpoint.Endpoint) bool {
	object, _ := r.facts.objectOf(v.name, host, e.RecordType, r.policy.ownSetID(e))
	return refIs(&req.claim.Ref, object)
}

// outcomesWithAnyAddress returns the outcomes that a request could get from rules with targetCIDRs if its address were in their ranges.
// Drops are omitted, because they cannot explain a published record.
func (v *view) outcomesWithAnyAddress(req *request, host string) (all []outcome) {
	for i := range v.rules {
		rule := &v.rules[i]
		matches := rule.matchObject(req, host)
		dependsOnAddress := len(rule.cidrs) > 0
		if matches == yes && !dependsOnAddress {
			break // this rule applies with every address, so later rules are never reached
		}
		o := v.withOverrides(req, rule.outcome())
		mayMatch := matches >= maybe
		if mayMatch && dependsOnAddress && o.action != Drop {
			all = append(all, o)
		}
	}
	return all
}

// outcomeBeforeAddressLoss returns the outcome that a request had before its object lost its address. It infers that outcome from the
// published records. The parameter current is the outcome that the rules give the request now.
func (r *run) outcomeBeforeAddressLoss(v *view, req *request, host string, current outcome) outcome {
	possible := v.outcomesWithAnyAddress(req, host)
	if len(possible) == 0 || current.evenWithoutAddress {
		return current // no rule with targetCIDRs can have published it, or its current rule needs no address
	}
	if current.action != Drop {
		possible = append(possible, current)
	}

	isPublished := func(value string) bool { return slices.Contains(req.published, value) }
	rewritesToPublished := func(o outcome) bool {
		return o.action == Rewrite && slices.ContainsFunc(r.valuesOf(o.answer), isPublished)
	}
	keepsPublished := func(o outcome) bool {
		if o.action != Keep {
			return false
		}
		keepsAnyAddress := o.rule == nil || len(o.rule.cidrs) == 0
		return keepsAnyAddress || o.rule.inRange(req.published)
	}
	rewrites := func(o outcome) bool { return o.action == Rewrite } // the target's address may have changed since it was published

	// The explanations are tried from the most to the least specific.
	for _, explains := range []func(outcome) bool{rewritesToPublished, keepsPublished, rewrites} {
		if i := slices.IndexFunc(possible, explains); i >= 0 {
			return possible[i]
		}
	}
	return possible[0]
}

// valuesOf returns the known values of a target.
func (r *run) valuesOf(target *answer) []string {
	p := publisher{run: r} // only for reading the target; the messages that it collects are discarded
	values := target
	if followsObject := target.follows; followsObject {
		values = p.followed(target)
	} else if target.isOfSite() {
		values, _, _ = p.site(target) // omits the families whose address is unknown
	}
	return slices.Concat(values.v4, values.v6, values.host)
}
