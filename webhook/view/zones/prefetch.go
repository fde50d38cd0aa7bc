package zones

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// notListedYet is Membership.Waits of a zone whose first listing runs in the background.
const notListedYet = "the view has many zones, and this one is listed soon"

// pendingPoll is how often a Lister with AwaitsRequested checks whether the zones are listed.
const pendingPoll = 100 * time.Millisecond

// IsPending reports whether the zone only waits for its first listing.
func (m Membership) IsPending() bool { return m.Waits == notListedYet }

// prefetch tells the backends which zones they have, and returns the zones that a synchronization should not wait for. So the delay of a
// name does not depend on the number of other zones.
func (z *Lister) prefetch(ctx context.Context, zoning *Zoning) map[ViewZone]string {
	pending := map[ViewZone]string{}
	for _, v := range z.Views.All {
		prefetcher, ok := v.Backend.(backend.Prefetcher)
		if !ok {
			continue
		}
		var names []string
		for _, at := range zoning.Places {
			if at.View == v {
				names = append(names, at.Zone)
			}
		}
		unlisted := prefetcher.Prefetch(names)
		if len(unlisted) == 0 || z.Registry.IgnoresZones() || z.Registry.Forgets() { // these registries need all zones
			continue
		}
		requested, others := z.splitRequested(zoning, v, names)
		isRequested := func(zone string) bool { return slices.Contains(requested, zone) }
		unlisted = prefetcher.Prefetch(slices.Concat(requested, others))
		for z.AwaitsRequested && slices.ContainsFunc(unlisted, isRequested) && sleep.For(ctx, pendingPoll) == nil {
			unlisted = prefetcher.Prefetch(slices.Concat(requested, others))
		}
		if len(unlisted) == len(names) { // one zone must show that the service works, before the webhook counts as ready
			unlisted = unlisted[1:]
		}
		for _, zone := range unlisted {
			pending[v.In(zone)] = notListedYet
		}
	}
	return pending
}

// splitRequested returns the zones of a view in which objects request names, and the others.
func (z *Lister) splitRequested(zoning *Zoning, v *View, zones []string) (requested, others []string) {
	if z.Requested == nil {
		return zones, nil
	}
	isRequested := map[string]bool{}
	for host := range z.Requested() {
		zone, _ := zoning.ZoneOf(v, host)
		isRequested[zone] = true
	}
	requested = slices.DeleteFunc(slices.Clone(zones), func(zone string) bool { return !isRequested[zone] })
	others = slices.DeleteFunc(slices.Clone(zones), func(zone string) bool { return isRequested[zone] })
	return requested, others
}
