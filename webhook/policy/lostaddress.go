package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
)

// markLost sets request.lost for each object that waits for an address while the view still publishes the host. It stores the values that
// are published for such an object in request.published.
func (r *run) markLost(v *view, host string) {
	alone := !slices.ContainsFunc(r.requests, func(req request) bool { return req.targets != nil && !req.refused })
	for i := range r.requests {
		req := &r.requests[i]
		if req.lost, req.published = false, nil; !req.absent || r.facts.Published == nil || !req.claim.Awaits(host) {
			continue
		}
		for _, e := range r.facts.Published(v.name, host) {
			if e == nil || !isAddressType(e.RecordType) {
				continue
			}
			if req.lost = true; alone || r.isPublishedFor(req, v, host, e) {
				req.published = append(req.published, e.Targets...)
			}
		}
	}
}

// isPublishedFor reports whether the ownership record of an existing record names the request's object.
func (r *run) isPublishedFor(req *request, v *view, host string, e *endpoint.Endpoint) bool {
	if r.facts.Object == nil {
		return false
	}
	object, _ := r.facts.Object(v.name, host, e.RecordType)
	return refIs(&req.claim.Ref, object)
}

// byAnyAddress returns the outcomes of the rules with targetCIDRs that publish a request, and would apply with a suitable address.
func (v *view) byAnyAddress(req *request, host string) (all []outcome) {
	for i := range v.rules {
		r := &v.rules[i]
		m := r.matchObject(req, host)
		if m == yes && len(r.cidrs) == 0 {
			break
		}
		if o := v.withOverrides(req, r.outcome()); m != no && len(r.cidrs) > 0 && o.action != Drop {
			all = append(all, o)
		}
	}
	return all
}

// byLostAddress returns the outcome that a request had before its object lost its address. It infers that outcome from the published
// records. The parameter without is the outcome that the rules give the request now.
func (r *run) byLostAddress(v *view, req *request, host string, without outcome) outcome {
	possible := v.byAnyAddress(req, host)
	if len(possible) == 0 || without.evenWithoutAddress {
		return without
	}
	if without.action != Drop {
		possible = append(possible, without)
	}
	isPublished := func(value string) bool { return slices.Contains(req.published, value) }
	for _, explains := range []func(outcome) bool{
		func(o outcome) bool {
			return o.action == Rewrite && slices.ContainsFunc(r.valuesOf(o.answer), isPublished)
		},
		func(o outcome) bool {
			return o.action == Keep && (o.rule == nil || len(o.rule.cidrs) == 0 || o.rule.inRange(req.published))
		},
		func(o outcome) bool { return o.action == Rewrite }, // its target has another address now
	} {
		if i := slices.IndexFunc(possible, explains); i >= 0 {
			return possible[i]
		}
	}
	return possible[0]
}

// valuesOf returns the known values of a target.
func (r *run) valuesOf(a *answer) []string {
	p := publisher{run: r}
	if a.follows {
		a = p.followed(a)
	} else if a.wan != (wan{}) {
		a, _, _ = p.site(a)
	}
	return slices.Concat(a.v4, a.v6, a.host)
}
