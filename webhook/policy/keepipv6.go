package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
)

// ownIPv6 returns the public IPv6 addresses in the records that are published instead of the target's, because of keepIPv6.
func (p *publisher) ownIPv6(recs []rec) (addresses []string) {
	r := p.run
	i := slices.IndexFunc(recs, func(rc rec) bool { return rc.typ == endpoint.RecordTypeAAAA })
	if i < 0 || !p.verdict.by.keepIPv6 || r.pending != "" { // the records of a pending host are no longer those of its objects
		return nil
	}
	keeps := func(i int) bool { return len(r.outcomesOf(i)) == 1 && r.outcomesOf(i)[0].keepIPv6 }
	for _, address := range recs[i].targets {
		// external-dns merges the addresses of all objects. One whose object is unknown may belong to any of them.
		kept, all := false, true
		for i := range r.requests {
			kept = kept || keeps(i) && slices.Contains(r.targetsOf(i), address)
			all = all && (keeps(i) && !r.narrowed(i) || r.requests[i].withoutAddress)
		}
		if (kept || all) && !isPrivate(address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// withIPv6 returns the answer with other IPv6 addresses, unless there are none, or it is a host name.
func (a *answer) withIPv6(addresses []string) *answer {
	if len(addresses) == 0 || len(a.host) > 0 {
		return a
	}
	changed := *a
	changed.v6 = addresses
	return &changed
}
