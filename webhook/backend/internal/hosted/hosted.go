// Package hosted implements backends for DNS services that host many zones behind an API. A Service finds, reads and writes zones, Backend
// adds everything else that backend.Backend requires, and Zones finds a zone in the lists that a service has of its zones.
package hosted

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// Service is a DNS service. Z identifies one of its zones, and R is what the service stores of a record set besides the RRset (see
// batchwrite.Record).
type Service[Z comparable, R any] interface {
	// Find returns the zone of this name.
	Find(ctx context.Context, name string) (Z, error)
	// Read finds a zone and reads all its record sets. If they have not changed, it returns last, which is nil at first.
	Read(ctx context.Context, name string, last *batchwrite.Content[R]) (Z, *batchwrite.Content[R], error)
	// Batches returns how to write these changes to a zone. Backend adds Op, Zone, and the ZoneState if it is nil.
	Batches(ctx context.Context, zone *Zone[Z, R], changes []backend.Change) batchwrite.Batches[R]
	// Classify returns what an error about a zone means, and the error as users should read it. It is not called for a *backend.Error.
	Classify(ctx context.Context, err error) (backend.Kind, error)
	// Close is called after the last request.
	Close() error
}

// Backend implements backend.Backend, backend.Refresher, backend.Prefetcher, backend.Postponer and backend.Closer for a Service.
type Backend[Z comparable, R any] struct {
	service Service[Z, R]
	ops     Ops
	limits  backend.Limits
	states  batchwrite.ZoneStates[R] // by name of the zone

	cache      time.Duration // the setting; see cachedZone.lifetime
	prefetcher prefetcher
	background *background
	mu         sync.Mutex
	caches     map[string]*cachedZone[Z, R]
}

// Ops are the names of operations in errors.
type Ops struct {
	List, Apply string
	Read        string // used when List or Apply cannot read the zone; if it is empty, List or Apply is used
}

// content is what a zone contained when it was read.
type content[Z comparable, R any] struct {
	*batchwrite.Content[R]
	zone Z
}

// New returns a backend. cache is how long a listing of a zone is used again, or setting.Automatic; with 0, each List reads the zone.
func New[Z comparable, R any](service Service[Z, R], ops Ops, limits backend.Limits, cache time.Duration) *Backend[Z, R] {
	return &Backend[Z, R]{
		service: service, ops: ops, limits: limits,
		cache: cache, background: newBackground(), caches: map[string]*cachedZone[Z, R]{},
	}
}

// Limits implements backend.Backend.
func (b *Backend[Z, R]) Limits() backend.Limits { return b.limits }

// Close implements backend.Closer.
func (b *Backend[Z, R]) Close() error {
	b.background.close()
	return b.service.Close()
}

// List implements backend.Backend.
func (b *Backend[Z, R]) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	c, err := b.read(ctx, zone)
	if err != nil {
		return nil, b.failure(ctx, b.ops.List, zone, err)
	}
	return c.Sets, nil
}

// read reads a zone, once for all callers that wait for it.
func (b *Backend[Z, R]) read(ctx context.Context, zone string) (content[Z, R], error) {
	if ctx.Err() != nil {
		return content[Z, R]{}, context.Cause(ctx)
	}
	return b.cached(zone).read(ctx)
}

// Listed returns the RRsets of a zone when it was last listed, nil if it never was.
func Listed[Z comparable, R any](b *Backend[Z, R], zone string) []backend.RRset {
	if last, ok := b.cached(zone).last(); ok {
		return last.Sets
	}
	return nil
}

// noneMade is the number of changes that were made, for an Apply that ends before its first request.
const noneMade = 0

// Apply implements backend.Backend.
func (b *Backend[Z, R]) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	z := b.cached(zone)
	if z.applying.Acquire(ctx, 1) != nil {
		return backend.Unfinished(ctx, b.ops.Apply, zone, changes, noneMade)
	}
	defer z.applying.Release(1)
	return z.failedUnits().Apply(ctx, changes, z.existing, func(due []backend.Change) error { return b.apply(ctx, zone, due) })
}

// Postponed implements backend.Postponer.
func (b *Backend[Z, R]) Postponed(zone string, c backend.Change) *backend.Error {
	z := b.cached(zone)
	return z.failedUnits().Postponed(c, z.existing)
}

// apply sends changes to the service.
func (b *Backend[Z, R]) apply(ctx context.Context, zone string, changes []backend.Change) error {
	if ctx.Err() != nil || len(changes) == 0 {
		return backend.Unfinished(ctx, b.ops.Apply, zone, changes, noneMade) // nil if there are no changes
	}
	id, err := b.service.Find(ctx, zone)
	if err != nil {
		return b.failure(ctx, b.ops.Apply, zone, err)
	}
	z := &Zone[Z, R]{ID: id, Name: zone, backend: b}
	if last, ok := b.cached(zone).last(); ok && last.zone == id {
		z.Listed = last.Content
	}

	batches := b.service.Batches(ctx, z, changes)
	batches.Op = b.ops.Apply
	batches.Zone = zone
	if batches.ZoneState == nil {
		batches.ZoneState = b.states.Of(zone)
	}
	batches.Service = recorder[Z, R]{Service: batches.Service, cache: b.cached(zone), zone: z} // notes each read and write
	batches.Cached = b.UsesCache()
	return batches.Apply(ctx, z.Listed, changes)
}

// failure returns err as an error about a zone, whose Op is op unless err already has an Op.
func (b *Backend[Z, R]) failure(ctx context.Context, op, zone string, err error) *backend.Error {
	classified, ok := errors.AsType[*backend.Error](err)
	if !ok {
		kind, explained := b.service.Classify(ctx, err)
		classified = &backend.Error{Kind: kind, Err: explained}
	}
	return &backend.Error{Kind: classified.Kind, Op: cmp.Or(classified.Op, op), Zone: zone, Err: classified.Err}
}

// Zone is a zone during one Apply. It implements those methods of batchwrite.Service that are the same for most services.
type Zone[Z comparable, R any] struct {
	ID      Z
	Name    string
	Listed  *batchwrite.Content[R] // what the zone contained when it was last listed; nil: it is read before anything is written
	backend *Backend[Z, R]

	isReadOnly bool // the Zone serves a List or Refresh, not an Apply
}

// Form implements batchwrite.Service for a service that stores RRsets within its limits unchanged.
func (z *Zone[Z, R]) Form(c backend.Change) (backend.Change, error) {
	return batchwrite.Formed(z.backend.limits, z.Name, c)
}

// All implements batchwrite.Service.
func (z *Zone[Z, R]) All(ctx context.Context) (*batchwrite.Content[R], error) {
	cache := z.backend.cached(z.Name)
	err := cache.listNow(ctx)
	c, _ := cache.last()
	if err == nil && c.zone != z.ID {
		err = &backend.Error{Kind: backend.Temporary, Err: errors.New("another zone has this name now")}
	}
	if err != nil {
		return nil, z.Failure(ctx, err)
	}
	return c.Content, nil
}

// Cost implements batchwrite.Service for a service that does not limit the size of a request.
func (z *Zone[Z, R]) Cost(batchwrite.Edit[R]) batchwrite.Cost { return batchwrite.Cost{} }

// Failure returns err, if it is not nil, as an error about the zone.
func (z *Zone[Z, R]) Failure(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if z.isReadOnly {
		return z.backend.failure(ctx, z.backend.ops.List, z.Name, err)
	}
	return z.backend.failure(ctx, z.backend.ops.Apply, z.Name, err)
}

// Reword returns an error that wraps err, but has another text. The texts of SDKs are often too long for users.
func Reword(err error, text string) error { return &rewordedError{text, err} }

type rewordedError struct {
	text string
	err  error
}

func (e *rewordedError) Error() string { return e.text }
func (e *rewordedError) Unwrap() error { return e.err }

// ExpireZones implements backend.ZoneExpirer, for a Service with Zones.
func (b *Backend[Z, R]) ExpireZones() {
	if zones, ok := b.service.(interface{ Forget() }); ok {
		zones.Forget()
	}
}
