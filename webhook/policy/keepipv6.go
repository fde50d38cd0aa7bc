package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
)

// ownIPv6 returns the objects' own public IPv6 addresses that keepIPv6 publishes instead of the target's IPv6 addresses.
func (p *publisher) ownIPv6(recs []rec) (addresses []string) {
	r := p.run
	i := slices.IndexFunc(recs, func(rc rec) bool { return rc.typ == endpoint.RecordTypeAAAA })
	if i < 0 || !p.verdict.by.keepIPv6 || r.pending != "" { // the records of a pending host come from the zone, not from its objects
		return nil
	}
	keeps := func(i int) bool { return len(r.outcomesOf(i)) == 1 && r.outcomesOf(i)[0].keepIPv6 }
	for _, address := range recs[i].targets {
		// external-dns merges the addresses of all objects. So an address of unknown origin is only published if every object has keepIPv6,
		// and no rule is narrowed to some of an object's Gateways.
		kept, all := false, true
		for i := range r.requests {
			kept = kept || keeps(i) && slices.Contains(r.targetsOf(i), address)
			all = all && (keeps(i) && !r.narrowed(i) || r.isBesideAddress(&r.requests[i]))
		}
		if (kept || all) && !isPrivate(address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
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
