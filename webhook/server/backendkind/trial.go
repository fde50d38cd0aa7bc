package backendkind

import (
	"cmp"
	"context"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// TryZones checks that the service has the zones of the view, and lets the backend read them. It returns the first error that is not
// temporary, or else the first error. found are further zones, of which one is read if the configuration has none.
func (o Opened) TryZones(ctx context.Context, found ...string) (temporary error) {
	zones := o.View.CanonicalZones()
	if len(zones) == 0 {
		zones = found[:min(len(found), 1)]
	}
	// Such a service has a quota, and one list of its zones is cheaper than a listing of each.
	if service, canFind := o.Backend.(backend.ZoneFinder); canFind && (len(zones) > 1 || o.View.FindsZonesAtService()) {
		hosted, err := service.FindZones(ctx, func(name string) bool { return slices.Contains(zones, name) })
		if len(zones) == 0 {
			return err
		}
		first := zones[0]
		zones = append(slices.DeleteFunc(zones[1:], func(zone string) bool {
			return slices.ContainsFunc(hosted, func(z backend.HostedZone) bool { return z.Name == zone })
		}), first)
	}

	for _, zone := range zones {
		_, err := o.List(ctx, zone)
		if backend.KindOf(err) != backend.Temporary {
			return err
		}
		temporary = cmp.Or(temporary, err)
		if backend.IsOutage(err) || ctx.Err() != nil {
			break
		}
	}
	return temporary
}
