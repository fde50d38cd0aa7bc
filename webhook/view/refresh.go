package view

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/decision/exclusive"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// refresh contains, by zone, the records for which a cached listing is not sufficient, because other clusters change them. A nil set
// means the whole zone.
type refresh map[zones.ViewZone]map[backend.Key]bool

func usesCache(v *zones.View) bool {
	cache, canRefresh := v.Backend.(backend.Refresher)
	return canRefresh && cache.UsesCache()
}

// add adds a record, unless there is no cached listing of it: its name is invalid or in no zone in use, or the view has no cache.
func (r refresh) add(zoning *zones.Zoning, v *zones.View, key backend.Key) {
	zone, inUse := zoning.ZoneAround(v, key.Name)
	if _, err := backend.Name(key.Name); err != nil || !inUse || !usesCache(v) {
		return
	}
	keys, hasZone := r[v.In(zone)]
	switch {
	case !hasZone:
		r[v.In(zone)] = map[backend.Key]bool{key: true}
	case keys != nil: // nil already covers the whole zone
		keys[key] = true
	}
}

func (r refresh) addZone(at zones.ViewZone) {
	if usesCache(at.View) {
		r[at] = nil
	}
}

// run reads the records, and returns the errors by zone.
func (r refresh) run(ctx context.Context) map[zones.ViewZone]error {
	ctx, cancel := withHalfTime(ctx) // the other half is left for the changes
	defer cancel()
	var mu sync.Mutex
	failed := map[zones.ViewZone]error{}
	viewOf := func(at zones.ViewZone) *zones.View { return at.View }
	zones.InParallel(slices.Collect(maps.Keys(r)), viewOf, func(at zones.ViewZone) {
		cache, _ := at.View.Backend.(backend.Refresher)
		keys := slices.Collect(maps.Keys(r[at]))
		refreshWithoutPanic := parallel.Caught(func() error { return cache.Refresh(ctx, at.Zone, keys) })
		if err := refreshWithoutPanic(); err != nil {
			mu.Lock()
			defer mu.Unlock()
			failed[at] = err
		}
	})
	return failed
}

// refreshedFor returns a snapshot with the current owners of the names that the entries create or share. outdated are the zones that
// could not be read again.
func (p *Provider) refreshedFor(
	ctx context.Context, entries []*entry, snapshot *zones.Snapshot,
) (_ *zones.Snapshot, outdated map[zones.ViewZone]error) {
	if !p.config.Registry.UsesTXTRecords() || p.config.DryRun {
		return snapshot, nil
	}
	competesWithOtherClusters := p.config.Policy.Exclusive() && p.otherClustersIn(snapshot) != nil
	if !competesWithOtherClusters && !slices.ContainsFunc(p.views.All, usesCache) {
		return snapshot, nil
	}

	needed := p.refreshNeededBy(entries, snapshot)
	// Even without a cache, another cluster may have created a name since the synchronization began. The write itself would only detect
	// that in its own view, so all views are listed again.
	mayBeOvertaken := competesWithOtherClusters && slices.ContainsFunc(entries, (*entry).createsRecord)
	if len(needed) == 0 && !mayBeOvertaken {
		return snapshot, nil
	}
	return p.refreshAndList(ctx, needed, snapshot)
}

// refreshAndList refreshes the caches, and lists all zones again. It returns the old snapshot if there is no new one. outdated are the
// zones for which either step has failed.
func (p *Provider) refreshAndList(
	ctx context.Context, needed refresh, snapshot *zones.Snapshot,
) (_ *zones.Snapshot, outdated map[zones.ViewZone]error) {
	outdated = needed.run(ctx)

	ctx, cancel := withHalfTime(ctx) // the other half is left for the changes
	defer cancel()
	listed, err := p.zones.List(ctx, sameZones)
	allZones := slices.AppendSeq(slices.Clone(snapshot.Zoning.Places), maps.Keys(needed))
	for _, at := range allZones {
		content := listingOf(listed, at)
		// List returns the old snapshot if it could not begin a new listing.
		if listed == snapshot || content == nil || content.Failed {
			outdated[at] = errors.Join(outdated[at], err) // the key marks the zone, even if the error is nil
		}
	}
	if listed == nil {
		return snapshot, outdated
	}
	return listed, outdated
}

// refreshNeededBy returns what must be read again to know the owners of the names that the entries create or share.
func (p *Provider) refreshNeededBy(entries []*entry, snapshot *zones.Snapshot) refresh {
	isShared := func(x *entry) bool {
		host := x.unit
		return p.sharePolicies(x.view)[host].Share || snapshot.SharedAt(x.view, host) != nil
	}
	needed := refresh{}
	for _, x := range entries {
		if x.refused == nil && isShared(x) {
			needed.addZone(x.view.In(x.zone))
		}
		if x.createsRecord() && p.config.Policy.Exclusive() {
			p.addOwnershipRecords(needed, snapshot.Zoning, x.unit)
		}
	}
	return needed
}

// addOwnershipRecords adds the records that show whether another cluster has the addresses of a name or of its host, in all views.
// The host of _acme-challenge.www.example.org is www.example.org.
func (p *Provider) addOwnershipRecords(to refresh, zoning *zones.Zoning, name string) {
	for _, host := range append(policy.BaseHosts(name), name) {
		for _, typ := range exclusive.AddressTypes() {
			for _, v := range p.views.All {
				to.add(zoning, v, backend.Key{Name: p.config.Registry.TextName(host, typ), Type: endpoint.RecordTypeTXT})
			}
		}
	}
}

// ownershipGuards returns preconditions for the changes that the webhook makes without external-dns: their ownership records must be as a
// cached listing has them. Another cluster may have taken over the name since.
func ownershipGuards(entries []*entry, snapshot *zones.Snapshot) (guards []*entry) {
	isGuarded := map[*backend.RRset]bool{}
	for _, x := range entries {
		if !usesCache(x.view) {
			continue
		}
		owner := snapshot.OwnerOf(x.view, x.key)
		ownershipRecord := owner.Record
		if ownershipRecord == nil || owner.Evidence == zones.OtherName || isGuarded[ownershipRecord] || !backend.InZone(ownershipRecord.Name, x.zone) {
			continue
		}
		isGuarded[ownershipRecord] = true
		guards = append(guards, &entry{
			view: x.view, zone: x.zone, key: ownershipRecord.Key, old: ownershipRecord, new: zones.Stored(ownershipRecord),
			unit: x.unit, isOwnership: true, guard: true,
		})
	}
	return guards
}

// occupiedReadInterval is how often the records of other clusters are read while objects here request their names.
const occupiedReadInterval = time.Minute

// refreshOccupied reads the records that keep requested names from being published: at once, and then regularly. A name that moves to this
// cluster would otherwise be missing until the next complete listing.
func (p *Provider) refreshOccupied(ctx context.Context) error {
	needed := refresh{}
	readAt := map[rrsetKey]time.Time{} // a new map, so that records that are no longer in the way are forgotten
	now := time.Now()
	for record := range p.result.Load().occupied {
		readAt[record] = p.occupiedReadAt[record]
		if now.Sub(readAt[record]) >= occupiedReadInterval {
			readAt[record] = now
			needed.add(p.zones.Zoning(), record.view, record.Key)
		}
	}
	p.occupiedReadAt = readAt
	if len(needed) == 0 {
		return nil
	}
	failed := needed.run(ctx)
	return errors.Join(slices.Collect(maps.Values(failed))...)
}
