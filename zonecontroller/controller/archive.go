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

func (s *zoneServer) origin() archive.Origin {
	return archive.Origin{ZoneName: s.zone.Spec.ZoneName, Namespace: s.zone.Namespace, DNSZone: s.zone.Name, Server: placeOf(s.object)}
}

// archiveLastCopies saves the RRsets of other programs if no primary continues to serve the zone. After a failure, the server keeps the
// zone. Secondaries are only read if no primary can be read.
func (r *reconciliation) archiveLastCopies(ctx context.Context, leaving []*leavingServer) {
	isServingPrimary := func(s *serverState) bool { return s.role == v1alpha1.Primary && s.serves() }
	if slices.ContainsFunc(r.state.sortedServers(), isServingPrimary) {
		return
	}
	for _, role := range []v1alpha1.Role{v1alpha1.Primary, v1alpha1.Secondary} {
		found := false
		for _, l := range leaving {
			if l.role == role && l.err == nil && l.successor == nil {
				wasRead := r.archiveCopy(ctx, l)
				found = found || wasRead
			}
		}
		if found {
			return
		}
	}
}

// archiveCopy saves the RRsets of other programs on one server, and reports whether it has read the zone there.
func (r *reconciliation) archiveCopy(ctx context.Context, l *leavingServer) bool {
	if !l.controlled() {
		return l.role == v1alpha1.Primary // without a control channel, the zone and these RRsets stay on the server
	}
	live, soa, err := l.readZone(ctx)
	if err != nil {
		isForbiddenCopy := l.role == v1alpha1.Secondary && refuses(err)
		mayHaveZone := l.serial != 0 && classify(err) != notServed
		if mayHaveZone && !isForbiddenCopy {
			l.noteError(fmt.Errorf("the records of other programs cannot be saved: %w", err))
		}
		return false
	}

	exact := l.verbatim(ctx, live)
	foreign := slices.DeleteFunc(slices.Clone(exact.live), func(set backend.RRset) bool {
		isApexNS := set.Type == "NS" && set.Name == r.state.name
		return set.Type == "SOA" || isApexNS || r.Ledger.Has(l.ledger, set.Key)
	})
	l.err = exact.err
	if l.err != nil || len(foreign) == 0 {
		return true
	}

	slices.SortFunc(foreign, func(a, b backend.RRset) int { return content.CompareKeys(a.Key, b.Key) })
	saved, err := r.archive.Save(ctx, l.origin(), soa.Serial, foreign)
	l.err = err
	if saved.Parts > 0 {
		r.Events.zone(r.zone, EventArchived, "%d RRsets of other programs on %s come back if the zone is created again before %s; to prevent "+
			"that, delete the ConfigMaps %s/%s-*", len(foreign), l.name, saved.Expires.UTC().Format(deadlineLayout), r.Namespace, saved.Name)
	}
	return true
}

// withArchive adds the archived RRsets to the content for empty primaries.
func (r *reconciliation) withArchive(ctx context.Context, from peerCopy, primaries []*primary) peerCopy {
	var origins []archive.Origin
	for _, p := range primaries {
		origins = append(origins, p.origin())
	}
	copies, sets, err := r.archive.Find(ctx, origins)
	isLost := slices.ContainsFunc(primaries, func(p *primary) bool { return p.lost })
	if err != nil && !isLost { // a zone that a server has lost is also restored while the API server is down
		return peerCopy{err: err}
	}
	for _, c := range copies {
		r.state.noteSerial(c.Serial)
	}
	if len(copies) > 0 {
		from.err = nil // a secondary that is down has nothing newer than the last primary had
	}
	from.live = merge(from.live, sets)
	from.archived = copies
	return from
}

// dropArchived deletes the copies that a primary has got completely, so that records that are deleted later do not come back.
func (r *reconciliation) dropArchived(ctx context.Context, copies []archive.Copy, primaries []*primary) {
	if len(copies) == 0 || !slices.ContainsFunc(primaries, func(p *primary) bool { return p.filled && p.isRestored() }) {
		return
	}
	if err := r.archive.Drop(ctx, copies...); err != nil {
		r.Log.Warn("restored records stay in the archive until they expire", "zone", r.state.key, "error", err)
	}
}

// expireArchive deletes expired copies until ctx ends.
func (c *Controller) expireArchive(ctx context.Context) {
	for sleep.For(ctx, time.Hour) == nil {
		if err := c.archive.Drop(ctx); err != nil {
			c.opts.Log.Warn("expired records cannot be deleted from the archive", "error", err)
		}
	}
}
