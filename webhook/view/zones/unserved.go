package zones

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// statusPatience is how long zonecontroller may need to give a new DNSZone its status. Until then, its names do not reach the parent zone.
const statusPatience = 30 * time.Second

// unservedZones are zones whose DNSZones get no status, and that the servers of their views do not have. They would keep their names from
// the parent zone for ever, so they are ignored.
type unservedZones map[ViewZone]bool

// isOverdue reports whether the DNSZone of a zone below a configured one should have got a status by now.
func isOverdue(zone zonesource.Zone) bool {
	return !zone.AwaitsStatusSince.IsZero() && time.Since(zone.AwaitsStatusSince) >= statusPatience
}

// findUnserved asks the servers for the zones whose status is overdue. Its caller must hold the semaphore z.listing.
func (z *Lister) findUnserved(ctx context.Context, found map[string][]zonesource.Zone) {
	var overdue []Content
	for _, v := range z.Views.All {
		for _, zone := range found[v.Name] {
			at := v.In(zone.Name)
			// If a server denies a zone that it has served, its key or its configuration is more likely wrong than the DNSZone.
			if isOverdue(zone) && z.last.Load().ContentOf(at) == nil && z.unread[at] == nil {
				overdue = append(overdue, Content{ViewZone: at})
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, unreadyListTimeout)
	defer cancel()
	errs := make([]error, len(overdue))
	eachZone(overdue, func(i int) {
		errs[i] = parallel.Caught(func() error {
			_, err := overdue[i].View.Backend.List(ctx, overdue[i].Zone)
			return err
		})()
	})

	unserved := unservedZones{}
	for i, err := range errs {
		at := overdue[i].ViewZone
		wasUnserved := z.isUnserved(at)
		if err == nil || backend.KindOf(err) == backend.Temporary && !wasUnserved {
			continue
		}
		unserved[at] = true
		if !wasUnserved {
			z.Log.WarnContext(ctx, "zone ignored: its DNSZone has no status, and the server does not have it; its names stay in the parent zone",
				"view", at.View.Name, "zone", at.Zone, "error", err)
		}
	}
	z.unserved.Store(&unserved)
}

func (z *Lister) isUnserved(at ViewZone) bool {
	unserved := z.unserved.Load()
	return unserved != nil && (*unserved)[at]
}

// withoutUnserved returns the found zones that are not ignored.
func (z *Lister) withoutUnserved(found map[string][]zonesource.Zone) map[string][]zonesource.Zone {
	remaining := map[string][]zonesource.Zone{}
	for _, v := range z.Views.All {
		isIgnored := func(zone zonesource.Zone) bool { return isOverdue(zone) && z.isUnserved(v.In(zone.Name)) }
		remaining[v.Name] = slices.DeleteFunc(slices.Clone(found[v.Name]), isIgnored)
	}
	return remaining
}
