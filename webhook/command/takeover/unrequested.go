package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/command/internal/adoption"
	"github.com/spokedns/spokedns/webhook/command/internal/owners"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// deletion has the changes that delete names of a removed cluster from a zone.
type deletion struct {
	view    int // the index of the view in the configuration
	zone    string
	changes []backend.Change
}

// findUnrequested returns the deletions of the records that only the other owner has, and that no object here requests. It prints them.
func (t *takeover) findUnrequested(ctx context.Context, now time.Time, to io.Writer) (all []deletion, _ error) {
	f := t.Configuration()
	if t.fromOwner == t.ExternalDNS.OwnerID() || t.fromOwner == share.Owner {
		return nil, fmt.Errorf("--from-owner=%s: must be the owner ID of a removed cluster with --delete-unrequested", t.fromOwner)
	}
	if why := t.UnknownHosts(); why != "" {
		return nil, errors.New("--delete-unrequested: it is unknown which names this cluster requests, because " + why)
	}

	index, err := adoption.ZonesOf(ctx, t.Session)
	if err != nil {
		return nil, err
	}
	registry := ownership.New(f.ExternalDNS)
	for i, v := range f.Views {
		for _, zone := range t.ZoneCopy(i).Names() {
			listed, err := t.Backend(i).List(ctx, zone)
			if err = cmp.Or(err, t.allServersRespond(i, zone)); err != nil {
				return nil, err
			}
			if err := t.checkStopped(share.ReadZone(zone, listed, registry, nil), now); err != nil {
				return nil, fmt.Errorf("view %s, zone %s: %w", v.Name, zone, err)
			}
			changes := t.deletionsIn(v.Name, zone, owners.Of(listed, registry), index, to)
			if len(changes) > 0 {
				all = append(all, deletion{view: i, zone: zone, changes: changes})
			}
		}
	}
	return all, nil
}

// deletionsIn is findUnrequested for the owned records of one zone.
func (t *takeover) deletionsIn(viewName, zone string, owned []owners.Owned, index *adoption.Zones, to io.Writer) []backend.Change {
	var changes []backend.Change
	deleted := map[backend.Key]bool{} // a record occurs in owned once for each of its ownership records
	for _, o := range owned {
		host := o.Record.Name
		if o.Owner != t.fromOwner || !t.selected.has(host) || !t.isUnrequested(viewName, zone, host) {
			continue
		}
		if why := t.whyKept(o, index.Owners(viewName, host)); why != "" {
			fmt.Fprintf(to, "%s %s is left: %s\n", viewName, o.Record.Key, why)
			continue
		}
		ownershipRecord := o.Text
		changes = append(changes, backend.Change{Old: ownershipRecord, Unit: host, Guard: true})
		if !deleted[o.Record.Key] {
			changes = append(changes, backend.Change{Old: o.Record, Unit: host})
			deleted[o.Record.Key] = true
			fmt.Fprintf(to, "%s %s %s: will be DELETED, because no object here requests it\n",
				viewName, o.Record.Key, strings.Join(o.Record.Values, " "))
			t.showReleased(host, to)
		}
	}
	slices.SortFunc(changes, func(a, b backend.Change) int { return strings.Compare(a.Key().String(), b.Key().String()) })
	return changes
}

// showReleased prints the views that refuse a name now, and may publish it once the other owner's records are deleted.
func (t *takeover) showReleased(host string, to io.Writer) {
	for _, n := range t.Judge().Explain(host) {
		if n.State == status.Refused {
			fmt.Fprintf(to, "%s %s: may then be PUBLISHED, because an object here requests it in this view\n", n.View, host)
		}
	}
}

// whyKept returns why an unrequested record of the other owner must not be deleted, or "".
func (t *takeover) whyKept(o owners.Owned, ownersOfHost []string) string {
	switch {
	case !t.ExternalDNS.Manages(o.Record.Name):
		return "external-dns's domain filter excludes the name"
	case slices.ContainsFunc(ownersOfHost, func(id string) bool { return id != t.fromOwner }):
		return "the name has another owner, too"
	case len(o.Text.Values) > 1:
		return "its ownership record " + o.Text.Name + " has other values, too"
	case o.Ambiguous:
		return "the ownership record " + o.Text.Name + " may be that of another name. If the record is obsolete, delete both manually"
	}
	return ""
}

// allServersRespond returns an error if a zone has a primary that would keep deleted records.
func (t *takeover) allServersRespond(view int, zone string) (err error) {
	if withPrimaries, ok := t.Backend(view).(backend.Degraded); ok {
		for _, away := range withPrimaries.Away(zone) {
			err = errors.Join(err, fmt.Errorf("zone %s: server %s must work for deletions: %w", zone, away.Server, away.Err))
		}
	}
	return err
}

// recheck reads the objects and zones again, because the confirmation can take any time. It fails unless all deletions are still right.
func (t *takeover) recheck(ctx context.Context, settings *dryrun.Settings, f *config.File, confirmed []deletion) error {
	if len(confirmed) == 0 {
		return nil
	}
	started, err := settings.Start(ctx, f)
	if err != nil {
		return err
	}
	defer started.Stop()
	if err := started.Synchronize(ctx); err != nil {
		return err
	}
	again := &takeover{Session: started, fromOwner: t.fromOwner, selected: t.selected}
	current, err := again.findUnrequested(ctx, time.Now(), io.Discard)
	if err == nil && !reflect.DeepEqual(current, confirmed) {
		err = errors.New("objects or records have changed meanwhile: run this command again")
	}
	return err
}

// isUnrequested reports whether it is certain that no object requests a name in a zone of a view, even one without an address.
func (t *takeover) isUnrequested(viewName, zone, host string) bool {
	return slices.ContainsFunc(t.Judge().Explain(host), func(n status.Name) bool {
		isSharedByClusters := len(n.Parts) > 0
		if n.View != viewName || n.Zone != zone || isSharedByClusters {
			return false
		}
		if n.State == status.Dropped { // a rule excludes the name from this view
			return true
		}
		// Foreign means that the records are unmanaged.
		requestsHost := func(c *claim.Claim) bool { return c.Requests(host) }
		return n.State == status.Foreign && !slices.ContainsFunc(t.Watcher().Snapshot().ByHost(host), requestsHost)
	})
}
