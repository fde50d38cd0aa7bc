package controller

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/archive"
)

// The archive keeps the RRsets of other programs in ConfigMaps when a zone is deleted from its last server. No object specifies these
// RRsets, so they could not come back otherwise if the zone is created again.

// origin identifies the copy of this server's zone in the archive.
func (l *leavingServer) origin() archive.Origin {
	return archive.Origin{
		ZoneName: l.zone.Spec.ZoneName, Namespace: l.zone.Namespace, DNSZone: l.zone.Name, Ledger: l.owners.saved().Ledger,
		Server: serverIdentityOf(l.object), DNSServer: l.name.String(), Selector: l.location.Selector, ReturnedTo: l.returnedTo,
	}
}

// archiveLastCopies saves the RRsets of other programs if no primary continues to serve the zone. After a failure, the server keeps the
// zone. Secondaries are only read if no primary can be read.
func (f *foreignRecords) archiveLastCopies(ctx context.Context, leaving []*leavingServer) {
	isServingPrimary := func(s *serverState) bool { return s.role == v1alpha1.Primary && s.serves() }
	if slices.ContainsFunc(f.state.sortedServers(), isServingPrimary) {
		return
	}
	if hasCopy := f.archiveCopies(ctx, leaving, v1alpha1.Primary); !hasCopy {
		f.archiveCopies(ctx, leaving, v1alpha1.Secondary)
	}
}

// archiveCopies calls archiveCopy for the servers with a role that are about to lose the zone, and reports whether any of them has a copy.
func (f *foreignRecords) archiveCopies(ctx context.Context, leaving []*leavingServer, role v1alpha1.Role) (hasCopy bool) {
	for _, l := range leaving {
		keepsZone := l.err != nil || l.successor != nil // the removal has failed, or another DNSZone takes the zone over
		if l.role != role || keepsZone {
			continue
		}
		if f.archiveCopy(ctx, l) {
			hasCopy = true
		}
	}
	return hasCopy
}

// archiveCopy saves the RRsets of other programs on one server, and stores a failure in l.err. It reports whether the server has a copy
// of the zone, so that no secondary needs to be read instead.
func (f *foreignRecords) archiveCopy(ctx context.Context, l *leavingServer) (hasCopy bool) {
	if !l.controlled() {
		// Without a control channel, the zone is not deleted. So a primary keeps these RRsets itself.
		return l.role == v1alpha1.Primary
	}
	live, soa, err := l.readZone(ctx)
	if err != nil {
		secondaryForbidsTransfer := l.role == v1alpha1.Secondary && isRejectedByServer(err)
		mayHaveZone := l.hasServed() && classify(err) != notServed
		if mayHaveZone && !secondaryForbidsTransfer {
			l.noteError(fmt.Errorf("the records of other programs cannot be saved: %w", err))
		}
		return false
	}
	l.err = f.archiveForeign(ctx, l, live, soa.Serial)
	return true
}

// archiveForeign saves the RRsets in live that other programs have created.
func (f *foreignRecords) archiveForeign(ctx context.Context, l *leavingServer, live []backend.RRset, serial uint32) error {
	foreign, err := l.exactForeign(ctx, live)
	if err != nil || len(foreign) == 0 {
		return err
	}

	slices.SortFunc(foreign, func(a, b backend.RRset) int { return content.CompareKeys(a.Key, b.Key) })
	saved, err := f.archive.Save(ctx, l.origin(), serial, foreign)
	if wasStored := saved.Parts > 0; wasStored {
		f.Events.zone(f.zone, EventArchived, "%d RRsets of other programs on %s come back if the zone is created again before %s; to prevent "+
			"that, delete the ConfigMaps %s/%s-*", len(foreign), l.name, saved.Expires.UTC().Format(deadlineLayout), f.Namespace, saved.Name)
	}
	return err
}

// exactForeign returns the RRsets in live that other programs have created, in the form from which a server gets the same records.
func (l *leavingServer) exactForeign(ctx context.Context, live []backend.RRset) ([]backend.RRset, error) {
	exact := l.verbatim(ctx, live)
	return slices.DeleteFunc(slices.Clone(exact.live), func(set backend.RRset) bool {
		isApexNS := set.Type == "NS" && set.Name == l.zone.Spec.ZoneName
		return set.Type == "SOA" || isApexNS || l.owners.has(set.Key)
	}), exact.err
}

// withArchive adds the archived RRsets to initial, the content from other servers with which empty primaries are filled.
func (f *foreignRecords) withArchive(ctx context.Context, initial peerCopy, primaries []*primary) peerCopy {
	selected := selection{all: f.servers}
	for _, p := range primaries {
		selected.servers = append(selected.servers, p.object)
	}
	copies, sets, err := f.archive.Find(ctx, func(from archive.Origin) bool {
		parentHasNewer := func(p *primary) bool {
			parent := f.parentOn(p.name)
			return parent != nil && parent.UID == from.ReturnedTo
		}
		return !slices.ContainsFunc(primaries, parentHasNewer) && ownsArchived(f.zone, f.state.owners.saved().Ledger, selected, from)
	})
	isLost := slices.ContainsFunc(primaries, func(p *primary) bool { return p.lost })
	// The error is ignored for a zone that a server has lost, so that it is restored even while the API server is down.
	if err != nil && !isLost {
		return peerCopy{err: err}
	}
	for _, c := range copies {
		f.state.noteSerial(c.Serial)
	}
	if len(copies) > 0 {
		// Stop waiting for a secondary that is down: it has nothing newer than what was archived from the last primary.
		initial.err = nil
	}
	initial.live = merge(initial.live, sets)
	initial.archived = copies
	return initial
}

// dropArchived deletes the copies that a primary has got completely, so that records that are deleted later do not come back.
func (f *foreignRecords) dropArchived(ctx context.Context, copies []archive.Copy, primaries []*primary) {
	hasGotEverything := func(p *primary) bool { return p.filled && p.isRestored() }
	if len(copies) == 0 || !slices.ContainsFunc(primaries, hasGotEverything) {
		return
	}
	if err := f.archive.Drop(ctx, copies...); err != nil {
		f.Log.Warn("restored records stay in the archive until they expire", "zone", f.state.key, "error", err)
	}
}

// dropOutdated deletes the copies of a zone that was left on a primary, once that primary is selected again and still has the zone.
func (f *foreignRecords) dropOutdated(ctx context.Context, primaries []*primary) {
	saved := f.state.owners.saved()
	if len(saved.LastPrimaries) == 0 || len(completePrimaries(primaries)) == 0 {
		return
	}
	copies, _, err := f.archive.Find(ctx, func(from archive.Origin) bool {
		isOrigin := func(p *primary) bool { return serverIdentityOf(p.object) == from.Server }
		return from.Ledger == saved.Ledger && slices.ContainsFunc(completePrimaries(primaries), isOrigin)
	})
	if err == nil && len(copies) > 0 {
		err = f.archive.Drop(ctx, copies...)
	}
	if err != nil {
		f.Log.Warn("outdated records stay in the archive until they expire", "zone", f.state.key, "error", err)
	}
}

// expireArchive deletes expired copies until ctx ends.
func (c *Controller) expireArchive(ctx context.Context) {
	for sleep.For(ctx, time.Hour) == nil {
		if err := c.archive.Drop(ctx); err != nil { // every call of Drop also deletes the expired copies
			c.opts.Log.Warn("expired records cannot be deleted from the archive", "error", err)
		}
	}
}
