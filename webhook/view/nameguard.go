package view

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// nameGuard keeps this cluster from publishing the names of other clusters.
type nameGuard struct {
	views     *zones.Views
	zones     *zones.Lister
	results   *results
	rules     *policy.Policy
	registry  ownership.Registry
	facts     *factSource
	dryRun    bool
	isPreview bool // a dry run, or a run on copies

	hasSeenOtherOwners *atomic.Bool                     // survives a reload
	checked            atomic.Pointer[map[hostKey]bool] // the names that the last Apply was to create, and whose owners were read
}

// otherClustersIn returns nil if the zones have never shown another cluster, or if its records cannot be told from ours.
func (g *nameGuard) otherClustersIn(snapshot *zones.Snapshot) *otherClusters {
	knowsOwnID := g.registry.Owner() != "default" || len(snapshot.Identity().UsedIDs()) > 0
	if !g.registry.UsesTXTRecords() || !knowsOwnID {
		return nil
	}
	if !g.hasSeenOtherOwners.Load() && !snapshot.HasOtherOwners() {
		return nil
	}
	g.hasSeenOtherOwners.Store(true)
	return &otherClusters{
		views: g.views, rules: g.rules, snapshot: snapshot, isPreview: g.isPreview,
		known:     sync.OnceValue(func() policy.Facts { return g.facts.of(g.facts.objects(), snapshot) }),
		contested: map[hostKey]contest{}, occupied: map[zones.ViewRecord]bool{}, isRequested: map[zones.ViewRecord]bool{},
	}
}

// refuseNamesOfOthers refuses the changes that would create a name of another cluster. outdated are the zones with an old listing.
func (g *nameGuard) refuseNamesOfOthers(entries []*write.Entry, snapshot *zones.Snapshot, outdated map[zones.ViewZone]error) {
	o := g.otherClustersIn(snapshot)
	if o == nil || !g.rules.Exclusive() {
		return
	}
	o.outdated = outdated
	for _, x := range entries {
		if x.CreatesRecord() && !x.View.Local {
			x.NotOwned = o.checkCreation(x, g.results.SharePolicies(x.View)[x.Unit])
		}
	}
}

// refreshedFor returns a snapshot with the current owners of the names that the entries create or share. outdated are the zones that
// could not be read again.
func (g *nameGuard) refreshedFor(
	ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot,
) (_ *zones.Snapshot, outdated map[zones.ViewZone]error) {
	if !g.registry.UsesTXTRecords() || g.dryRun {
		return snapshot, nil
	}
	competesWithOtherClusters := g.rules.Exclusive() && g.otherClustersIn(snapshot) != nil
	// Even without a cache, another cluster may have created a name since the listing. The write itself would only detect that in its own
	// view, so all views are listed again. Without a synchronization, the listing can even be older than the first record of that cluster.
	mayBeOvertaken := slices.ContainsFunc(entries, func(x *write.Entry) bool {
		return x.CreatesRecord() && (competesWithOtherClusters || x.IsFirst && g.rules.Exclusive() && len(g.views.All) > 1)
	})
	if !competesWithOtherClusters && !mayBeOvertaken && !slices.ContainsFunc(g.views.All, (*zones.View).UsesCache) {
		return snapshot, nil
	}

	// A name that keeps failing would cost as many reads as writes. Until another cluster appears, its retries rely on the caches.
	var retried map[hostKey]bool
	if last := g.checked.Load(); last != nil && !competesWithOtherClusters {
		retried = *last
	}
	defer func() { g.noteChecked(entries, retried, outdated) }()
	needed := g.refreshNeededBy(entries, snapshot, retried)
	if len(needed) == 0 && !mayBeOvertaken {
		return snapshot, nil
	}
	return g.refreshAndList(ctx, needed, snapshot)
}

// noteChecked remembers the names of the entries that are not created yet, and whose owners were read now or for an earlier attempt.
func (g *nameGuard) noteChecked(entries []*write.Entry, earlier map[hostKey]bool, outdated map[zones.ViewZone]error) {
	names := map[hostKey]bool{}
	for _, x := range entries {
		if x.View == nil {
			continue
		}
		if name := (hostKey{x.View.Name, x.Unit}); x.Old == nil && earlier[name] || x.CreatesRecord() && len(outdated) == 0 {
			names[name] = true
		}
	}
	g.checked.Store(&names)
}

// refreshAndList refreshes the caches, and lists all zones again. It returns the old snapshot if there is no new one. outdated are the
// zones for which either step has failed.
func (g *nameGuard) refreshAndList(
	ctx context.Context, needed zones.Refresh, snapshot *zones.Snapshot,
) (_ *zones.Snapshot, outdated map[zones.ViewZone]error) {
	outdated = needed.Run(ctx)
	listed, err := g.zones.ListBeforeWrite(ctx)
	allZones := slices.AppendSeq(slices.Clone(snapshot.Zoning.Places), maps.Keys(needed))
	for _, at := range allZones {
		content := listed.ContentOf(at)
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

// refreshNeededBy returns what must be read again to know the owners of the names that the entries share, or create for the first time.
func (g *nameGuard) refreshNeededBy(entries []*write.Entry, snapshot *zones.Snapshot, retried map[hostKey]bool) zones.Refresh {
	isShared := func(x *write.Entry) bool {
		return g.results.SharePolicies(x.View)[x.Unit].Share || snapshot.SharedAt(x.View, x.Unit) != nil
	}
	needed := zones.Refresh{}
	for _, x := range entries {
		if x.Refused == nil && isShared(x) {
			needed.AddZone(x.View.In(x.Zone))
		}
		if x.CreatesRecord() && g.rules.Exclusive() && !x.View.Local && !retried[hostKey{x.View.Name, x.Unit}] {
			g.addOwnershipRecords(needed, snapshot.Zoning, x.Unit)
		}
	}
	return needed
}

// addOwnershipRecords adds the records that show whether another cluster has the addresses of a name or of its host, in all views.
// The host of _acme-challenge.www.example.org is www.example.org.
func (g *nameGuard) addOwnershipRecords(to zones.Refresh, zoning *zones.Zoning, name string) {
	hosts, hasApex := []string{name}, func(name string) bool { return isApex(g.views, zoning, name) }
	for _, title := range tenancy.TitlesAt(name, hasApex) {
		for _, guardian := range title.Guard(hasApex).Titles {
			hosts = append(hosts, guardian.Name())
		}
	}
	for _, host := range hosts {
		for _, typ := range exclusive.AddressTypes() {
			for _, v := range g.views.All {
				to.Add(zoning, v, backend.Key{Name: g.registry.TextName(host, typ), Type: endpoint.RecordTypeTXT})
			}
		}
	}
}
