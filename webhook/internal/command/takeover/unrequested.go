package takeover

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/owners"
	"github.com/spokedns/spokedns/webhook/internal/share"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// deletion has the changes that delete names of a removed cluster from a zone.
type deletion struct {
	view    int // its index in the configuration
	zone    string
	changes []backend.Change
}

// findUnrequested returns the deletions of the records that only the other owner has, and that no object here requests. It prints them.
func (t *takeover) findUnrequested(ctx context.Context, now time.Time, to io.Writer) (all []deletion, _ error) {
	f := t.Configuration()
	if t.from == t.ExternalDNS.OwnerID() || t.from == share.Owner {
		return nil, fmt.Errorf("--from-owner=%s: must be the owner ID of a removed cluster with --delete-unrequested", t.from)
	}
	records, err := t.Current().Records(ctx)
	if err != nil {
		return nil, err
	}
	index, _ := t.read(records)
	registry := ownership.New(f.ExternalDNS)
	for i, v := range f.Views {
		for _, zone := range t.ZoneCopy(i).Names() {
			listed, err := t.Backend(i).List(ctx, zone)
			if err != nil {
				return nil, err
			}
			heartbeat := share.ReadZone(zone, listed, registry, nil).Heartbeat(t.from)
			if err := stopped(t.from, heartbeat, now, cmp.Or(f.Rails.LeaveOutAfter, share.DefaultTimeout)); err != nil {
				return nil, fmt.Errorf("view %s, zone %s: %w", v.Name, zone, err)
			}
			d, deleted := deletion{view: i, zone: zone}, map[backend.Key]bool{}
			for _, o := range owners.Of(listed, registry) {
				host := o.Record.Name
				hasOtherOwner := slices.ContainsFunc(index.owners[viewHost{v.Name, host}], func(o owner) bool { return o.id != t.from })
				if o.Owner != t.from || hasOtherOwner || len(o.Text.Values) > 1 || !t.isUnrequested(v.Name, zone, host) {
					continue
				}
				if d.changes = append(d.changes, backend.Change{Old: o.Text, Unit: host, Guard: true}); !deleted[o.Record.Key] {
					d.changes, deleted[o.Record.Key] = append(d.changes, backend.Change{Old: o.Record, Unit: host}), true
					fmt.Fprintf(to, "%s %s %s: will be DELETED, because no object here requests it\n",
						v.Name, o.Record.Key, strings.Join(o.Record.Values, " "))
				}
			}
			if len(d.changes) > 0 {
				all = append(all, d)
			}
		}
	}
	return all, nil
}

// isUnrequested reports whether it is certain that no object requests a name in a zone of a view, even one without an address.
func (t *takeover) isUnrequested(viewName, zone, host string) bool {
	return slices.ContainsFunc(t.Current().Provider().Explain(host), func(n view.Name) bool {
		named := slices.ContainsFunc(t.Watcher().Snapshot().ByHost(host), func(c *claim.Claim) bool { return c.Names(host) || c.Wants(host) })
		return n.View == viewName && n.Zone == zone && len(n.Parts) == 0 && (n.State == view.Dropped || n.State == view.Foreign && !named)
	})
}
