package view

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// hostsWithoutAddress returns policy.Facts.WithoutAddress: the hosts that rules may publish without an address, and published hosts whose
// objects have lost their address. external-dns does not report these hosts, but a rule that rewrites them to a target needs no address
// of the object. So such a name is kept while a controller is upgraded or a load balancer is replaced.
func (a *adjuster) hostsWithoutAddress(facts claim.Facts, snapshot *zones.Snapshot) (hosts []string) {
	for c := range claim.Pending(facts) {
		for _, host := range c.Hosts {
			isWithoutAddress := c.LacksAddress(host) || a.hasLostAddress(c, host, snapshot)
			if isWithoutAddress && a.rules.FilteredBy(c, host) == "" {
				hosts = append(hosts, host)
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// hasLostAddress reports whether an object waits for an address of a host that is published. It is false while the configuration
// allows emptying the zones, because the cluster is then being removed.
func (a *adjuster) hasLostAddress(c *claim.Claim, host string, snapshot *zones.Snapshot) bool {
	if !c.Awaits(host) || a.rails.EmptiesZones() {
		return false
	}
	return slices.ContainsFunc(a.views.All, func(v *zones.View) bool { return len(snapshot.Published(v.Name, host)) > 0 })
}
