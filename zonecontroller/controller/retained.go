package controller

import (
	"context"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// retainedMembers returns the zones that the catalog zone lists (its members), that have no DNSZone, and that a producer may still serve.
// Their DNSZones were deleted with the policy Retain, or are not restored yet. A producer is a primary of the catalog zone. One with an
// old serial is ignored, because it lists deleted zones.
func (c *catalog) retainedMembers(ctx context.Context, zones []v1alpha1.DNSZone, producers []*producer) map[string]bool {
	retained := map[string]bool{}
	for _, p := range producers {
		hasDNSZone := managedOn(p.name, zones)
		for i := range p.live {
			zone, isOurEntry := memberOf(c.name, &p.live[i])
			if !isOurEntry || hasDNSZone[zone] || rfc2136.Newer(c.serial, p.soa.Serial) {
				continue
			}
			if _, err := p.conn.DNS.SOA(ctx, zone); classify(err) != notServed {
				retained[zone] = true
			}
		}
	}
	return retained
}

// managedOn returns the names of the zones that DNSZones keep on a server, or remove from it.
func managedOn(server types.NamespacedName, zones []v1alpha1.DNSZone) map[string]bool {
	names := map[string]bool{}
	for i := range zones {
		z := &zones[i]
		isRetained := z.DeletionTimestamp != nil && z.Spec.DeletionPolicy == v1alpha1.Retain
		if !isRetained && isOn(z, server) {
			names[z.Spec.ZoneName] = true
		}
	}
	return names
}
