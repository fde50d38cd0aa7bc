package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
)

// ownIPv6 returns the objects' own public IPv6 addresses that keepIPv6 publishes instead of the target's IPv6 addresses.
func (p *publisher) ownIPv6(recs []rec) (addresses []string) {
	r := p.run
	i := slices.IndexFunc(recs, func(rc rec) bool { return rc.typ == endpoint.RecordTypeAAAA })
	if i < 0 || !p.verdict.winner.keepIPv6 || r.pending != "" { // the records of a pending host come from the zone, not from its objects
		return nil
	}
	for _, address := range recs[i].targets {
		if r.keepsIPv6Address(address) && !isPrivate(address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// keepsIPv6Address reports whether a reported address belongs to an object whose rule has keepIPv6.
func (r *run) keepsIPv6Address(address string) bool {
	for i := range r.requests {
		if r.hasKeepIPv6(i) && slices.Contains(r.targetsOf(i), address) {
			return true
		}
	}
	// external-dns merges the addresses of all objects, so this one can be that of any object.
	return r.keepsEveryIPv6Address()
}

// keepsEveryIPv6Address reports whether all objects that request an address have keepIPv6, and no rule is narrowed to some of an object's
// Gateways.
func (r *run) keepsEveryIPv6Address() bool {
	for i := range r.requests {
		if r.hasKeepIPv6(i) && !r.narrowed(i) {
			continue
		}
		addsOnlyOtherRecords := r.isBesideAddress(&r.requests[i])
		if !addsOnlyOtherRecords {
			return false
		}
	}
	return true
}

// hasKeepIPv6 reports whether it is certain that the rule of request i has keepIPv6.
func (r *run) hasKeepIPv6(i int) bool { return r.isCertain(i) && r.outcomesOf(i)[0].keepIPv6 }

// withIPv6 returns the answer with its IPv6 addresses replaced. The answer is unchanged if it is a host name, or if addresses is empty.
func (a *answer) withIPv6(addresses []string) *answer {
	if len(addresses) == 0 || len(a.host) > 0 {
		return a
	}
	changed := *a
	changed.v6 = addresses
	return &changed
}
