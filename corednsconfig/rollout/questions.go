package rollout

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// questions returns at least one query for every specified zone: for its names in Probe, or else for its own name.
func (r *rollout) questions() (all []question) {
	zones := zonesOf(r.wish.Forwards)
	for _, name := range r.wish.Probe {
		name = dns.CanonicalName(name)
		all = append(all, forwardedName(longestZone(zones, name), name, dns.TypeA))
	}
	for _, zone := range zones {
		hasProbe := slices.ContainsFunc(all, func(q question) bool { return q.Zone == zone })
		isSpecified := !slices.Contains(r.keptZones, zone) // keptZones only remain from an earlier write
		if !hasProbe && isSpecified {
			all = append(all, forwardedName(zone, zone, dns.TypeSOA))
		}
	}
	return all
}

// gateQuestions returns the queries for the load gate, which tests a configuration before it is written. They only cover the zones that
// are new or have other upstreams, so that the outage of another zone does not prevent the change.
//
// proven reports that there is no such zone: all upstreams have worked in this cluster before. Then only the first query is returned.
func (r *rollout) gateQuestions() (queries []question, proven bool) {
	lastVerified := r.state.Good
	changed := slices.DeleteFunc(r.questions(), func(q question) bool {
		return slices.Equal(upstreamsOf(lastVerified, q.Zone), upstreamsOf(r.wish.Forwards, q.Zone))
	})
	if len(changed) == 0 {
		return r.questions()[:1], true
	}
	return changed, false
}

// longestZone returns the zone to which a query for the name is forwarded, or "".
func longestZone(zones []string, name string) (longest string) {
	for _, zone := range zones {
		if dns.IsSubDomain(zone, name) && len(zone) > len(longest) {
			longest = zone
		}
	}
	return longest
}

// upstreamsOf returns the upstreams of a canonical zone, each with its port.
func upstreamsOf(forwards []corefile.Forward, zone string) (upstreams []netip.AddrPort) {
	for _, f := range forwards {
		if !slices.Contains(zonesOf([]corefile.Forward{f}), zone) {
			continue
		}
		for _, u := range f.Upstreams {
			upstreams = append(upstreams, netip.AddrPortFrom(u.Addr(), cmp.Or(u.Port(), 53)))
		}
	}
	return upstreams
}
