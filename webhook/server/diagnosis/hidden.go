package diagnosis

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// checkHidden warns of requested names that clients cannot resolve in this zone, because NS records delegate their domain to other servers.
func (z *zone) checkHidden() {
	for _, delegation := range z.records {
		if delegation.Type != "NS" || delegation.Name == z.zone {
			continue
		}
		if hidden := z.requestedBelow(delegation); len(hidden) > 0 {
			z.add(Warning, "zones", "the NS records of "+delegation.Name+" hide "+describe(hidden),
				"add the delegated zone to a view, or use other names. Only delete these NS records if the delegation is no longer in use")
		}
	}
}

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
		delegation := backend.RRset{Key: backend.Key{Name: child}}
		if hidden := z.requestedBelow(delegation); len(hidden) > 0 {
			z.add(Warning, "zones", "on servers with both zones, DNSZone "+o.Namespace+"/"+o.Name+" ("+child+") hides "+describe(hidden),
				"give it the labels that the view's zonesFrom selects, or delete it")
		}
	}
}

func (z *zone) requestedBelow(delegation backend.RRset) []string {
	return slices.DeleteFunc(namesHiddenBy(delegation, z.records), func(host string) bool { return !z.isRequested(host) })
}

// namesHiddenBy returns the names with addresses at or below a delegation, except for its glue.
func namesHiddenBy(delegation backend.RRset, records []backend.RRset) (names []string) {
	for _, r := range records {
		isGlue := func(server string) bool { return strings.TrimSuffix(server, ".") == r.Name }
		if zones.IsAddressOrCNAME(r.Type) && backend.InZone(r.Name, delegation.Name) && !slices.ContainsFunc(delegation.Values, isGlue) {
			names = append(names, r.Name)
		}
	}
	return names
}
