package hosted

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/cachetime"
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
func (b *Backend[Z, R]) UsesCache() bool { return cachetime.Of(b.cache, b.prefetcher.cost()) > 0 }

// Refresh implements backend.Refresher.
func (b *Backend[Z, R]) Refresh(ctx context.Context, zone string, keys []backend.Key) error {
	if !b.UsesCache() {
		return nil
	}
	z := b.cached(zone)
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

// startReads returns reads that cover the keys, or the whole zone if there are no keys. It reuses abandoned reads where it can.
func (z *cachedZone[Z, R]) startReads(keys []backend.Key) []sharedRead {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.abandoned = slices.DeleteFunc(z.abandoned, func(r sharedRead) bool { return !r.isUsable(abandonedRetention) })
	if len(keys) == 0 {
		return []sharedRead{z.takeOrStartZoneRead()}
	}

	// These reads stay in z.abandoned, because the caller may need them again after it has timed out in another zone.
	var reads []sharedRead
	uncovered := keys
	for _, r := range z.abandoned {
		isCovered := func(k backend.Key) bool { return r.keys[k] }
		if slices.ContainsFunc(uncovered, isCovered) {
			reads = append(reads, r)
			uncovered = slices.DeleteFunc(uncovered, isCovered)
		}
	}
	if len(uncovered) > 0 {
		reads = append(reads, z.startRead(uncovered))
	}
	return reads
}

// takeOrStartZoneRead returns a read of the whole zone. An abandoned one is reused only once. The caller must hold mu.
func (z *cachedZone[Z, R]) takeOrStartZoneRead() sharedRead {
	isWholeZone := func(r sharedRead) bool { return len(r.keys) == 0 }
	i := slices.IndexFunc(z.abandoned, isWholeZone)
	if i < 0 {
		return z.startRead(nil)
	}
	read := z.abandoned[i]
	z.abandoned = slices.Delete(z.abandoned, i, i+1)
	return read
}

// startRead reads keys in the background, or the whole zone if there are no keys.
func (z *cachedZone[Z, R]) startRead(keys []backend.Key) sharedRead {
	read := sharedRead{keys: map[backend.Key]bool{}}
	for _, k := range keys {
		read.keys[k] = true
	}
	read.job = z.backend.background.start(func(ctx context.Context) error { return z.readKeys(ctx, keys) })
	return read
}

// abandon keeps reads for later calls, after their caller has stopped waiting.
func (z *cachedZone[Z, R]) abandon(reads []sharedRead) {
	z.mu.Lock()
	defer z.mu.Unlock()
	for _, r := range reads {
		if !slices.ContainsFunc(z.abandoned, func(known sharedRead) bool { return known.job == r.job }) {
			z.abandoned = append(z.abandoned, r)
		}
	}
}

// rereadDoubted reads the keys of failed writes, because the service may have made them, and those of writes that the listing lacks.
func (z *cachedZone[Z, R]) rereadDoubted(ctx context.Context) error {
	z.mu.Lock()
	keys := z.journal.doubted()
	rereadRetry := z.rereadRetry
	z.mu.Unlock()
	switch {
	case len(keys) == 0:
		return nil
	case !rereadRetry.IsDue():
		return rereadRetry.err
	}
	err := z.readKeys(ctx, keys)
	if ctx.Err() == nil { // a timeout of the caller does not count as a failure of the service
		z.mu.Lock()
		defer z.mu.Unlock()
		z.rereadRetry.note(ctx, err, z.lifetime())
	}
	return err
}

// readKeys reads keys from the service into the cache. It lists the zone if there are no keys, or if that takes fewer requests.
func (z *cachedZone[Z, R]) readKeys(ctx context.Context, keys []backend.Key) error {
	last, isListed := z.last()
	if len(keys) == 0 || !isListed {
		return z.listNow(ctx)
	}

	z.mu.Lock()
	mayList := !z.journal.mayLag
	z.mu.Unlock()
	names, types := typesByName(keys)
	zone := &Zone[Z, R]{ID: last.zone, Name: z.name, Listed: last.Content, backend: z.backend, isReadOnly: true}
	batches := z.backend.service.Batches(ctx, zone, nil) // no changes: only its methods for reading are used
	if isOnePage := last.Count < batches.Page; mayList && isOnePage && z.backend.cache == setting.Automatic {
		return z.renewEarly(ctx)
	}
	if ranges, ok := batches.Service.(RangeReader[R]); ok {
		return z.readRanges(ctx, ranges, zone.ID, names)
	}
	if mayList && batches.ListingIsCheaper(len(names), last.Count) {
		return z.listNow(ctx)
	}

	service := recorder[Z, R]{Service: batches.Service, cache: z, zone: zone} // stores the results of At in the cache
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

// renewEarly lists the zone now, instead of at its next renewal. So keys that are read regularly cause hardly any additional requests.
func (z *cachedZone[Z, R]) renewEarly(ctx context.Context) error {
	if err := z.listNow(ctx); err != nil {
		return err
	}
	z.mu.Lock()
	defer z.mu.Unlock()
	z.schedule.renewal = time.Now().Add(z.schedule.period)
	return nil
}

// readRanges reads all records of the names into the cache.
func (z *cachedZone[Z, R]) readRanges(ctx context.Context, reader RangeReader[R], id Z, names []string) error {
	began := z.tick()
	everyKey := func(backend.Key) bool { return true }
	return reader.AtEach(ctx, names, func(name string, records []batchwrite.Record[R]) {
		result := fact[R]{at: began, covers: everyKey, records: records}
		z.update(id, func(j *journal[R]) { j.learn(name, result) })
	})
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
