package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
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
	h := p.host.init(p.run, host, nil, nothingNoticed) // without endpoints from external-dns
	v := p.run.viewFor(p.run.policy.view(view), host)
	if h.plain != nil {
		h = p.inView.init(h, p.run.policy.view(view)).host
	}
	req := requestInView{request: h.completeInactive(p.run.knownRequest(c, host)), host: h, view: v}
	switch {
	case req.state == retention.FilteredOut:
		return ExcludedByFilter
	case req.refused:
		return ExcludedByNames
	case !slices.Contains(p.run.policy.viewNames, view):
		return NotExcluded
	}

	// There are no real endpoints here. If the object has targets for exactly this host, assume that external-dns reports them.
	if req.targets != nil && c.Names(host) {
		req.state = retention.Reported
		req.unreported = nil
	}

	mayAwaitGateway := req.state == retention.Reported && len(req.awaited) > 0
	const typeWithoutAddresses = endpoint.RecordTypeTXT // View.Addresses does not apply to it, so only rules and overrides count
	switch {
	case mayAwaitGateway && req.ruling(addressTypes).Result == retention.Unknown: // the rules cannot decide yet
		return AwaitsGateway
	case req.ruling(typeWithoutAddresses).Result == retention.Excluded:
		return ExcludedByRule
	}
	return NotExcluded
}
