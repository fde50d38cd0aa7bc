package diagnosis

import (
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// checkChildZones warns of requested names that belong into the zone of a DNSZone which no view selects. A server that has both zones
// answers from the child, also without NS records in the parent.
func (z *zone) checkChildZones() {
	if z.Cluster == nil {
		return
	}
	for _, o := range unselected(z.Config.Views, z.Cluster.ZoneObjects) {
		child, err := backend.Name(o.Zone)
		if err != nil || child == z.zone || !backend.InZone(child, z.zone) {
			continue
		}
		if hidden := z.requestedIn(child); len(hidden) > 0 {
			z.add(Warning, "zones", "on servers with both zones, DNSZone "+o.Namespace+"/"+o.Name+" ("+child+") hides "+describe(hidden),
				"give it the labels that the view's zonesFrom selects, or delete it")
		}
	}
}

// requestedIn returns the requested names with addresses at or below a domain.
func (z *zone) requestedIn(domain string) (names []string) {
	for _, r := range z.records {
		if zones.IsAddressOrCNAME(r.Type) && backend.InZone(r.Name, domain) && z.isRequested(r.Name) {
			names = append(names, r.Name)
		}
	}
	return names
}
