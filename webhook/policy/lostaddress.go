package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// setPublishedValues sets request.published and run.wasPublished if an object awaits an address while the view still publishes the host.
// If another object has an address, the published values may be that rival's. They then only count if the ownership record names req.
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
	if r.facts.Object == nil {
		return false
	}
	object, _ := r.facts.Object(v.name, host, e.RecordType)
	return refIs(&req.claim.Ref, object)
}

// outcomesWithAnyAddress returns the outcomes of the rules with targetCIDRs that publish a request, and would apply with a suitable
// address.
func (v *view) outcomesWithAnyAddress(req *request, host string) (all []outcome) {
	for i := range v.rules {
		r := &v.rules[i]
		matches := r.matchObject(req, host)
		dependsOnAddress := len(r.cidrs) > 0
		if matches == yes && !dependsOnAddress {
			break // this rule applies with every address, so later rules are never reached
		}
		o := v.withOverrides(req, r.outcome())
		if matches >= maybe && dependsOnAddress && o.action != Drop {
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
		return current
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
	rewrites := func(o outcome) bool { return o.action == Rewrite } // its target has another address now

	// The explanations are tried from the most to the least specific.
	for _, explains := range []func(outcome) bool{rewritesToPublished, keepsPublished, rewrites} {
		if i := slices.IndexFunc(possible, explains); i >= 0 {
			return possible[i]
		}
	}
	return possible[0]
}

// valuesOf returns the known values of a target.
func (r *run) valuesOf(a *answer) []string {
	p := publisher{run: r} // only for reading the target; the messages that it collects are discarded
	if a.follows {
		a = p.followed(a)
	} else if a.isOfSite() {
		a, _, _ = p.site(a)
	}
	return slices.Concat(a.v4, a.v6, a.host)
}
