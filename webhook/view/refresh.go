package view

import (
	"context"
	"errors"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/decision/exclusive"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// refreshedFor returns a snapshot with the current owners of the names that the entries create or share. outdated are the zones that
// could not be read again.
func (p *Provider) refreshedFor(
	ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot,
) (_ *zones.Snapshot, outdated map[zones.ViewZone]error) {
	if !p.config.Registry.UsesTXTRecords() || p.config.DryRun {
		return snapshot, nil
	}
	competesWithOtherClusters := p.config.Policy.Exclusive() && p.otherClustersIn(snapshot) != nil
	if !competesWithOtherClusters && !slices.ContainsFunc(p.views.All, (*zones.View).UsesCache) {
		return snapshot, nil
	}

	needed := p.refreshNeededBy(entries, snapshot)
	// Even without a cache, another cluster may have created a name since the synchronization began. The write itself would only detect
	// that in its own view, so all views are listed again.
	mayBeOvertaken := competesWithOtherClusters && slices.ContainsFunc(entries, (*write.Entry).CreatesRecord)
	if len(needed) == 0 && !mayBeOvertaken {
		return snapshot, nil
	}
	return p.refreshAndList(ctx, needed, snapshot)
}

// refreshAndList refreshes the caches, and lists all zones again. It returns the old snapshot if there is no new one. outdated are the
// zones for which either step has failed.
func (p *Provider) refreshAndList(
	ctx context.Context, needed zones.Refresh, snapshot *zones.Snapshot,
) (_ *zones.Snapshot, outdated map[zones.ViewZone]error) {
	outdated = needed.Run(ctx)
	listed, err := p.zones.ListBeforeWrite(ctx)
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
func (p *Provider) refreshNeededBy(entries []*write.Entry, snapshot *zones.Snapshot) zones.Refresh {
	isShared := func(x *write.Entry) bool {
		host := x.Unit
		return p.results.SharePolicies(x.View)[host].Share || snapshot.SharedAt(x.View, host) != nil
	}
	needed := zones.Refresh{}
	for _, x := range entries {
		if x.Refused == nil && isShared(x) {
			needed.AddZone(x.View.In(x.Zone))
		}
		if x.CreatesRecord() && p.config.Policy.Exclusive() {
			p.addOwnershipRecords(needed, snapshot.Zoning, x.Unit)
		}
	}
	return needed
}

// addOwnershipRecords adds the records that show whether another cluster has the addresses of a name or of its host, in all views.
// The host of _acme-challenge.www.example.org is www.example.org.
func (p *Provider) addOwnershipRecords(to zones.Refresh, zoning *zones.Zoning, name string) {
	for _, host := range append(policy.BaseHosts(name), name) {
		for _, typ := range exclusive.AddressTypes() {
			for _, v := range p.views.All {
				to.Add(zoning, v, backend.Key{Name: p.config.Registry.TextName(host, typ), Type: endpoint.RecordTypeTXT})
			}
		}
	}
}

// ownershipGuards returns preconditions for the changes that the webhook makes without external-dns: their ownership records must be as a
// cached listing has them. Another cluster may have taken over the name since.
func ownershipGuards(entries []*write.Entry, snapshot *zones.Snapshot) (guards []*write.Entry) {
	isGuarded := map[*backend.RRset]bool{}
	for _, x := range entries {
		if !x.View.UsesCache() {
			continue
		}
		owner := snapshot.OwnerOf(x.View, x.Key)
		ownershipRecord := owner.Record
		if ownershipRecord == nil || owner.Evidence == zones.OtherName || isGuarded[ownershipRecord] ||
			!backend.InZone(ownershipRecord.Name, x.Zone) {
			continue
		}
		isGuarded[ownershipRecord] = true
		guards = append(guards, &write.Entry{
			View: x.View, Zone: x.Zone, Key: ownershipRecord.Key, Old: ownershipRecord, New: zones.Stored(ownershipRecord),
			Unit: x.Unit, IsOwnership: true, Guard: true,
		})
	}
	return guards
}
