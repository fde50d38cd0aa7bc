package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// A rule that rewrites a host to a target normally replaces all addresses. With keepIPv6, the host keeps the public IPv6 addresses of its
// objects. Several objects can request one host, each with its own rule.

// ownIPv6 returns the objects' own public IPv6 addresses that keepIPv6 publishes instead of the target's IPv6 addresses.
func (p *publisher) ownIPv6(recs []rec) (addresses []string) {
	aaaa := slices.IndexFunc(recs, func(rc rec) bool { return rc.typ == endpoint.RecordTypeAAAA })
	if aaaa < 0 {
		return nil
	}
	return p.keptIPv6(recs[aaaa].targets)
}

// keptIPv6 returns the values of a record that keepIPv6 publishes unchanged.
func (p *publisher) keptIPv6(values []string) (addresses []string) {
	for _, address := range values {
		if p.verdict.winner.keepsAsIPv6(address) && p.inView.keepsIPv6Address(address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// keepsAsIPv6 reports whether the outcome has keepIPv6, and the target is a public IPv6 address.
func (o *outcome) keepsAsIPv6(target string) bool {
	return o.keepIPv6 && strings.Contains(target, ":") && !isPrivate(target)
}

// keepsIPv6Address reports whether an address from external-dns belongs to an object whose rule has keepIPv6.
func (hv *hostInView) keepsIPv6Address(address string) bool {
	for _, req := range hv.requests {
		if req.hasKeepIPv6() && slices.Contains(req.selectedTargets(), address) {
			return true
		}
	}
	// No such object is known to have the address. external-dns merges the addresses of all objects, so it can be from any of them,
	// and is only kept if that would be right for each.
	return hv.keepsEveryIPv6Address()
}

// keepsEveryIPv6Address reports whether all objects that request an address have keepIPv6, for all their addresses.
func (hv *hostInView) keepsEveryIPv6Address() bool {
	return !slices.ContainsFunc(hv.requests, func(req *requestInView) bool {
		// A narrowed rule matches only some of the object's Gateways, so the addresses of the others must not be published.
		keepsAll := req.hasKeepIPv6() && !req.isNarrowed()
		return !keepsAll && !hv.host.isBesideAddress(req.request)
	})
}

// hasKeepIPv6 reports whether it is certain that the rule of the request has keepIPv6.
func (req *requestInView) hasKeepIPv6() bool { return req.isCertain() && req.outcomes[0].keepIPv6 }
