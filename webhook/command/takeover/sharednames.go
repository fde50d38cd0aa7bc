package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// sharedZone is a zone with names that a removed cluster shares.
type sharedZone struct {
	view     int // the index of the view in the configuration
	zone     *share.Zone
	removals []share.Removal
}

// findShared returns the records of the other owner in shared names. It returns an error if that cluster is still running.
func (t *takeover) findShared(ctx context.Context, now time.Time) (found []sharedZone, _ error) {
	if t.fromOwner == "" || t.fromOwner == t.ExternalDNS.OwnerID() {
		return nil, nil
	}
	for i, v := range t.Configuration().Views {
		zoneNames := t.ZoneCopy(i).Names()
		registry := ownership.New(t.Configuration().ExternalDNS)
		for _, zone := range zoneNames {
			listed, err := t.Backend(i).List(ctx, zone)
			if err != nil {
				return nil, err
			}
			childZones := slices.DeleteFunc(slices.Clone(zoneNames), func(z string) bool { return z == zone || !backend.InZone(z, zone) })
			selected := zones.Selected(listed, v.NameFilter(), registry)
			var noEarlierListing *share.Zone
			s := sharedZone{view: i, zone: share.ReadZone(zone, selected, registry, noEarlierListing, childZones...)}
			isRequestedHere := func(host string) bool {
				names := t.Judge().Explain(host)
				return slices.ContainsFunc(names, func(n status.Name) bool { return n.View == v.Name && requested(n.State) })
			}
			s.removals, err = s.zone.Remove(t.fromOwner, isRequestedHere) // only plans the removals
			if err != nil {
				return nil, err
			}
			s.removals = slices.DeleteFunc(s.removals, func(r share.Removal) bool { return !t.selected.has(r.Host) })
			if len(s.removals) == 0 {
				continue
			}
			if err := t.checkStopped(s.zone, now); err != nil {
				return nil, fmt.Errorf("view %s, zone %s: %w", v.Name, zone, err)
			}
			found = append(found, s)
		}
	}
	return found, nil
}

// requested reports whether the state of a name means that external-dns requests it.
func requested(s status.State) bool {
	return !slices.Contains([]status.State{status.Dropped, status.Foreign, status.Unasked, status.Leaving}, s)
}

// checkStopped returns an error if the other owner has a recent heartbeat in the zone.
func (t *takeover) checkStopped(zone *share.Zone, now time.Time) error {
	last := zone.Heartbeat(t.fromOwner)
	timeout := cmp.Or(t.Configuration().Rails.LeaveOutAfter, share.DefaultTimeout)
	if now.Before(last.Add(timeout)) {
		return fmt.Errorf("cluster %s is still running, or has stopped only recently: its last heartbeat is of %s. Stop its webhook, "+
			"or give it its new owner ID, and run this command again %s after the last heartbeat",
			t.fromOwner, last.UTC().Format(time.RFC3339), timeout)
	}
	return nil
}

// show prints what happens to each name.
func (s *sharedZone) show(to io.Writer, view, cluster, own string) {
	for _, r := range s.removals {
		var records []string
		for _, record := range r.Records {
			records = append(records, record.Type+" "+strings.Join(record.Values, " "))
		}
		what := "deleted completely, because no other cluster shares it, and no object here requests it"
		switch {
		case r.Taken:
			what = "they become the records of " + own
		case len(r.Others) > 0:
			what = "they are removed, and those of " + strings.Join(r.Others, ", ") + " are kept"
		}
		fmt.Fprintf(to, "%s %s, shared by %s with %s: %s\n", view, r.Host, cluster, strings.Join(records, ", "), what)
	}
}

// removeShared removes the records that were shown, unless another cluster has changed the names in the meantime.
func (t *takeover) removeShared(ctx context.Context, s sharedZone) error {
	changedMeanwhile, err := s.zone.Write(ctx, t.log, t.Backend(s.view), share.Changes(s.removals))
	if err == nil && changedMeanwhile {
		err = errors.New("not all shared names were written, because another cluster has changed some of them meanwhile: run this command again")
	}
	return err
}
