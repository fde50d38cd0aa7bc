package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// An object can lose its address for a while, for example while its load balancer is replaced. Rules with targetCIDRs then no longer
// match it. This file infers from the published records which rule applied before.

// findPublishedValues sets req.hasLostAddress and req.published for an object that awaits an address. If another object has an address,
// the published ones may be that rival's. They then only count if their ownership record names the object of req.
func (req *requestInView) findPublishedValues() {
	if req.state != retention.AwaitsAddress {
		return
	}
	hasRivalWithAddress := slices.ContainsFunc(req.host.requests, func(other request) bool { return other.targets != nil && !other.refused })
	for _, e := range req.host.publishedAddresses(req.view) {
		req.hasLostAddress = true
		if !hasRivalWithAddress || req.isOwnerOf(e) {
			req.published = append(req.published, e.Targets...)
		}
	}
}

// rewritesLostAddress returns Decision.HasLostAddress for a verdict that rewrites the host.
func (hv *hostInView) rewritesLostAddress(decided *verdict) bool {
	if n := hv.host.run.node(decided.winner.answer); n != nil && n.IsGone() {
		return true
	}
	isLost := func(req *requestInView) bool {
		return req.hasLostAddress && !req.isDropped() && !req.isIncludedWithoutAddress()
	}
	mayServe := func(req *requestInView) bool { return !isLost(req) && !req.isDropped() && !req.hasOnlyOtherRecords() }
	return slices.ContainsFunc(hv.requests, isLost) && !slices.ContainsFunc(hv.requests, mayServe)
}

// publishedAddresses returns the existing A, AAAA and CNAME records of the host in a view, as far as they are known.
func (h *host) publishedAddresses(v *view) (addresses []*endpoint.Endpoint) {
	for _, e := range h.published(v) {
		if e != nil && isAddressType(e.RecordType) {
			addresses = append(addresses, e)
		}
	}
	return addresses
}

// isOwnerOf reports whether the ownership record of an existing record names the request's object.
func (req *requestInView) isOwnerOf(e *endpoint.Endpoint) bool {
	object, _ := req.host.run.facts.objectOf(req.view.name, req.host.name, e.RecordType, req.host.run.policy.ownSetID(e))
	return refIs(&req.claim.Ref, object)
}

// outcomesWithAnyAddress returns the outcomes that a request could get from rules with targetCIDRs if its address were in their ranges.
// Drops are omitted, because they cannot explain a published record.
func (req *requestInView) outcomesWithAnyAddress() (all []outcome) {
	for i := range req.view.rules {
		rule := &req.view.rules[i]
		matches := rule.matchObject(req.request, req.host.name)
		dependsOnAddress := len(rule.cidrs) > 0
		if matches == yes && !dependsOnAddress {
			break // this rule applies with every address, so later rules are never reached
		}
		o := req.withOverrides(rule.outcome())
		if matches >= maybe && dependsOnAddress && o.action != Drop {
			all = append(all, o)
		}
	}
	return all
}

// outcomeBeforeAddressLoss returns the outcome that a request had before its object lost its address. It infers that outcome from the
// published records. The parameter current is the outcome that the rules give the request now.
func (req *requestInView) outcomeBeforeAddressLoss(current outcome) outcome {
	possible := req.outcomesWithAnyAddress()
	if len(possible) == 0 || current.evenWithoutAddress {
		return current // no rule with targetCIDRs can have published it, or its current rule needs no address
	}
	if current.action != Drop {
		possible = append(possible, current)
	}

	isPublished := func(value string) bool { return slices.Contains(req.published, value) }
	rewritesToPublished := func(o outcome) bool {
		if o.translates() {
			mapping := o.answer.target.Mapping
			return mapping != nil && slices.ContainsFunc(req.published, mapping.HasDestination)
		}
		return o.action == Rewrite && slices.ContainsFunc(req.host.run.valuesOf(o.answer), isPublished)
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
