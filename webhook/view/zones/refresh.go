package zones

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// Refresh contains, by zone, the records for which a cached listing is not sufficient, because other clusters change them. A nil set
// means the whole zone.
type Refresh map[ViewZone]map[backend.Key]bool

// Add adds a record, unless there is no cached listing of it: its name is invalid or in no zone in use, or the view has no cache.
func (r Refresh) Add(zoning *Zoning, v *View, key backend.Key) {
	zone, inUse := zoning.ZoneAround(v, key.Name)
	if _, err := backend.Name(key.Name); err != nil || !inUse || !v.UsesCache() {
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

// AddExisting adds the existing records of a host with their ownership records, whether those exist or not. For a shared name, it also
// adds the TXT record from which they follow.
func (r Refresh) AddExisting(s *Snapshot, registry ownership.Registry, v *View, host string) {
	isShared := s.SharedAt(v, host) != nil
	for _, set := range s.RRsets(v, host) {
		r.addWithOwnership(s, registry, v, set.Key)
		isShared = isShared || s.OwnerOf(v, set.Key).ID == share.Owner // the cache lacks that TXT record
	}
	if isShared {
		r.Add(s.Zoning, v, backend.Key{Name: share.RecordsName(host), Type: endpoint.RecordTypeTXT})
	}
}

// AddName is like AddExisting, but also adds the addresses that the host may have got.
func (r Refresh) AddName(s *Snapshot, registry ownership.Registry, v *View, host string) {
	r.AddExisting(s, registry, v, host)
	for _, typ := range exclusive.AddressTypes() {
		r.addWithOwnership(s, registry, v, backend.Key{Name: host, Type: typ})
	}
}

func (r Refresh) addWithOwnership(s *Snapshot, registry ownership.Registry, v *View, key backend.Key) {
	r.Add(s.Zoning, v, key)
	if existing := s.OwnerOf(v, key).Record; existing != nil {
		r.Add(s.Zoning, v, existing.Key)
	}
	if registry.UsesTXTRecords() {
		r.Add(s.Zoning, v, backend.Key{Name: registry.TextName(key.Name, key.Type), Type: endpoint.RecordTypeTXT})
	}
}

// AddZone adds a whole zone, unless its view has no cache.
func (r Refresh) AddZone(at ViewZone) {
	if at.View.UsesCache() {
		r[at] = nil
	}
}

// Run reads the records, and returns the errors by zone.
func (r Refresh) Run(ctx context.Context) map[ViewZone]error {
	ctx, cancel := WithHalfTime(ctx) // the other half is left for the changes
	defer cancel()
	var mu sync.Mutex
	failed := map[ViewZone]error{}
	viewOf := func(at ViewZone) *View { return at.View }
	InParallel(slices.Collect(maps.Keys(r)), viewOf, func(at ViewZone) {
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

// WithHalfTime limits the time for reading the zones before a change. If one DNS service does not respond, there must be time left to
// change the records in the other services.
func WithHalfTime(ctx context.Context) (context.Context, context.CancelFunc) {
	if end, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(end)/2)
	}
	return ctx, func() {}
}

// ListBeforeWrite lists the same zones again, and leaves half of the remaining time for the changes.
func (z *Lister) ListBeforeWrite(ctx context.Context) (*Snapshot, error) {
	ctx, cancel := WithHalfTime(ctx)
	defer cancel()
	return z.List(ctx, !renewZones)
}

// Renew lists the zones, and also updates which zones the views have.
func (z *Lister) Renew(ctx context.Context) (*Snapshot, error) { return z.List(ctx, renewZones) }
