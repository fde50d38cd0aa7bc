package hosted

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// RangeReader is implemented by a batchwrite.Service that can read several names in one request.
type RangeReader[R any] interface {
	// AtEach calls found with all records of each name, also if there are none. It needs no more requests than a listing.
	AtEach(ctx context.Context, names []string, found func(name string, records []batchwrite.Record[R])) error
}

// abandonedRetention is how long a read is used if its caller has timed out. It is longer than the default interval of external-dns.
const abandonedRetention = 90 * time.Second

// sharedRead is the work of a Refresh. If its caller times out, later calls for its keys use it: otherwise, a Refresh that takes longer
// than external-dns waits could never succeed.
type sharedRead struct {
	*job
	keys map[backend.Key]bool // empty for the whole zone
}

// UsesCache implements backend.Refresher.
func (b *Backend[Z, R]) UsesCache() bool { return b.lifetime > 0 }

// Refresh implements backend.Refresher.
func (b *Backend[Z, R]) Refresh(ctx context.Context, zone string, keys []backend.Key) error {
	z := b.cached(zone)
	if z == nil {
		return nil
	}
	if ctx.Err() != nil {
		return &backend.Error{Kind: backend.Temporary, Op: b.ops.List, Zone: zone, Err: context.Cause(ctx)}
	}
	reads := z.startReads(slices.Clone(keys))
	for _, r := range reads {
		if err := r.wait(ctx); err != nil {
			z.abandon(reads)
			return b.failure(ctx, b.ops.List, zone, err)
		}
	}
	return nil
}

// startReads returns reads that cover the keys: abandoned ones, and a new one for the rest. A read of the whole zone is used only once.
// Other reads are kept, because the caller may need them again after it has timed out in another zone.
func (z *cachedZone[Z, R]) startReads(keys []backend.Key) (reads []sharedRead) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.abandoned = slices.DeleteFunc(z.abandoned, func(r sharedRead) bool { return !r.isUsable(abandonedRetention) })
	for i, r := range z.abandoned {
		if len(keys) == 0 && len(r.keys) == 0 { // both are about the whole zone
			z.abandoned = slices.Delete(z.abandoned, i, i+1)
			return []sharedRead{r}
		}
		isCovered := func(k backend.Key) bool { return r.keys[k] }
		if !slices.ContainsFunc(keys, isCovered) {
			continue
		}
		reads = append(reads, r)
		keys = slices.DeleteFunc(keys, isCovered)
		if len(keys) == 0 {
			return reads
		}
	}

	rest := sharedRead{keys: map[backend.Key]bool{}}
	for _, k := range keys {
		rest.keys[k] = true
	}
	rest.job = z.backend.background.start(func(ctx context.Context) error { return z.readKeys(ctx, keys) })
	return append(reads, rest)
}

func (z *cachedZone[Z, R]) abandon(reads []sharedRead) {
	z.mu.Lock()
	defer z.mu.Unlock()
	for _, r := range reads {
		if !slices.ContainsFunc(z.abandoned, func(known sharedRead) bool { return known.job == r.job }) {
			z.abandoned = append(z.abandoned, r)
		}
	}
}

// readDoubted reads the keys of failed writes, because the service may have made them.
func (z *cachedZone[Z, R]) readDoubted(ctx context.Context) error {
	z.mu.Lock()
	keys := z.journal.doubted()
	rereadRetry := z.rereadRetry
	z.mu.Unlock()
	switch {
	case len(keys) == 0:
		return nil
	case !rereadRetry.isDue():
		return rereadRetry.err
	}
	err := z.readKeys(ctx, keys)
	if ctx.Err() == nil {
		z.mu.Lock()
		defer z.mu.Unlock()
		z.rereadRetry.note(ctx, err, z.backend.lifetime)
	}
	return err
}

// readKeys reads keys from the service. It lists the zone if there are none, or if that takes fewer requests.
func (z *cachedZone[Z, R]) readKeys(ctx context.Context, keys []backend.Key) error {
	last, isListed := z.last()
	if len(keys) == 0 || !isListed {
		return z.listNow(ctx)
	}

	names, types := typesByName(keys)
	zone := &Zone[Z, R]{ID: last.zone, Name: z.name, Listed: last.Content, backend: z.backend, isReadOnly: true}
	batches := z.backend.service.Batches(ctx, zone, nil)
	if ranges, ok := batches.Service.(RangeReader[R]); ok {
		began := z.tick()
		all := func(backend.Key) bool { return true }
		return ranges.AtEach(ctx, names, func(name string, records []batchwrite.Record[R]) {
			z.update(zone.ID, func(j *journal[R]) { j.learn(name, fact[R]{at: began, covers: all, records: records}) })
		})
	}
	if batches.ListingIsCheaper(len(names), last.Count) {
		return z.listNow(ctx)
	}

	service := recorder[Z, R]{batches.Service, z, zone}
	var group errgroup.Group
	group.SetLimit(max(batches.Parallel, 1))
	for _, name := range names {
		read := func() error {
			_, err := service.At(ctx, name, types[name], last.Names[name])
			return err
		}
		group.Go(func() error { return catchPanic(read) })
	}
	return group.Wait()
}

// typesByName returns the names of the keys in their order, and the types of each name.
func typesByName(keys []backend.Key) ([]string, map[string][]string) {
	var names []string
	types := map[string][]string{}
	for _, k := range keys {
		if types[k.Name] == nil {
			names = append(names, k.Name)
		}
		if !slices.Contains(types[k.Name], k.Type) {
			types[k.Name] = append(types[k.Name], k.Type)
		}
	}
	return names, types
}
