package policy

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Exclusion is why an object does not count for a host in a view.
type Exclusion int8

// The exclusions.
const (
	NotExcluded      Exclusion = iota
	ExcludedByFilter           // see Policy.FilteredBy
	ExcludedByNames            // its namespace is not allowed to publish the host
	ExcludedByRule             // a rule, an override or its set identifier keeps it out of the view
	AwaitsGateway              // the Gateway through which the view would publish it has no address, or does not serve it now
)

// Excludes returns why a view ignores an object when it decides about a host. Every exclusion except AwaitsGateway is final: it does not
// depend on an address or Gateway that the object may get later.
func (p Parts) Excludes(view string, c *claim.Claim, host string) Exclusion {
	r := p.run
	switch {
	case r.policy.FilteredBy(c, host) != "":
		return ExcludedByFilter
	case r.mayPublish(c.Namespace, host) == no:
		return ExcludedByNames
	case !slices.Contains(r.policy.names, view):
		return NotExcluded
	}
	req := knownRequest(c, host)
	req.absent = true
	if _, hasGateway := classes(c.Kind); hasGateway && !c.Names(host) {
		req.missing, req.claim = classMissing, withAwaitedGateways(c)
	}
	r.ignored = nil
	r.checkClass(&req)
	r.readOverrides(&req)
	r.limitToViewsOfSetIDs(&req, host)
	v := r.policy.view(view)
	possible := v.possible(&req, host, nil, nil)
	if v.awaitedGateway(&req, host, &possible[0], true) != "" {
		return AwaitsGateway
	}
	publishes := slices.ContainsFunc(possible, func(o outcome) bool { return o.action != Drop })
	if publishes || req.targets == nil && len(v.byAnyAddress(&req, host)) > 0 {
		return NotExcluded
	}
	return ExcludedByRule
}
