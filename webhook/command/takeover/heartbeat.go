package takeover

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/command/internal/owners"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// heartbeat is the other owner's heartbeat in a zone.
type heartbeat struct {
	share.Installation
	view     int // the index of the view in the configuration
	zone     string
	hasNames bool // the other owner has records in the zone
}

// heartbeats reads the heartbeats of the other owner (fromOwner) from all zones. It only returns those with a TXT record of their own.
// checkStopped handles the heartbeats for shared names.
func (t *takeover) heartbeats(ctx context.Context) (all []heartbeat, _ error) {
	if t.fromOwner == "" || t.fromOwner == t.ExternalDNS.OwnerID() {
		return nil, nil
	}
	registry := ownership.New(t.Configuration().ExternalDNS)
	for view, names := range t.zoneNames {
		for _, zone := range names {
			listed, err := backend.ListAgain(ctx, t.Backend(view), zone)
			if err != nil {
				return nil, err
			}
			shared := share.ReadZone(zone, listed, registry, nil)
			last := shared.Installations()[t.fromOwner]
			if last.Record() != nil {
				hasNames := slices.ContainsFunc(owners.Of(listed, registry), func(o owners.Owned) bool { return o.Owner == t.fromOwner })
				all = append(all, heartbeat{last, view, zone, hasNames || t.leavesSharedNames(shared)})
			}
		}
	}
	return all, nil
}

// leavesSharedNames reports whether the other owner may share names in a zone that the user has not selected.
func (t *takeover) leavesSharedNames(zone *share.Zone) bool {
	if t.selected.isAll() {
		return false
	}
	removals, err := zone.Remove(t.fromOwner, func(string) bool { return false }) // only plans the removals
	return err != nil || slices.ContainsFunc(removals, func(r share.Removal) bool { return !t.selected.has(r.Host) })
}

// checkNotRunning returns an error if the other owner has a recent heartbeat in any zone. With isStopped, the user has confirmed that
// the owner has stopped, and the heartbeat is only printed.
func (t *takeover) checkNotRunning(ctx context.Context, isStopped bool, to io.Writer) error {
	all, err := t.heartbeats(ctx)
	if err != nil {
		return err
	}
	for _, h := range all {
		if h.PresenceAt(time.Now()) != share.Running {
			continue
		}
		if isStopped {
			_, err = fmt.Fprintf(to, "The heartbeat of %s, written at %s, is ignored.\n", t.fromOwner, zones.Stamp(h.LastSeen))
			return err
		}
		return fmt.Errorf("cluster %s is still running, or has stopped only recently: its last heartbeat in zone %s is of %s. "+
			"Stop its webhook, and run this command again an hour after the last heartbeat. If you are sure that it has stopped, "+
			"or has another owner ID now, add --stopped", t.fromOwner, h.zone, zones.Stamp(h.LastSeen))
	}
	return nil
}

// removeHeartbeats deletes the other owner's heartbeat from the zones in which it has no names any more.
func (t *takeover) removeHeartbeats(ctx context.Context) error {
	all, err := t.heartbeats(ctx)
	for _, h := range all {
		if err == nil && !h.hasNames {
			err = t.Backend(h.view).Apply(ctx, h.zone, []backend.Change{{Old: h.Record()}})
		}
	}
	if err != nil {
		return fmt.Errorf("all names were changed, but the heartbeat of %s may be left: %w", t.fromOwner, err)
	}
	return nil
}
