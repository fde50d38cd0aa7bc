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
	// external-dns merges the addresses of all objects. So an address of unknown origin is only published if every object has keepIPv6,
	// and no rule is narrowed to some of an object's Gateways.
	allKeep := true
	for i := range r.requests {
		outcomes := r.outcomesOf(i)
		hasKeepIPv6 := len(outcomes) == 1 && outcomes[0].keepIPv6
		if hasKeepIPv6 && slices.Contains(r.targetsOf(i), address) {
			return true
		}
		if allKeep {
			keepsEveryAddress := hasKeepIPv6 && !r.narrowed(i)
			allKeep = keepsEveryAddress || r.isBesideAddress(&r.requests[i])
		}
	}
	return allKeep
}

// withIPv6 returns the answer with its IPv6 addresses replaced. The answer is unchanged if it is a host name, or if addresses is empty.
func (a *answer) withIPv6(addresses []string) *answer {
	if len(addresses) == 0 || len(a.host) > 0 {
		return a
	}
	changed := *a
	changed.v6 = addresses
	return &changed
}
