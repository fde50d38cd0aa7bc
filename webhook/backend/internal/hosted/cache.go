package hosted

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// cachedZone is a zone of a backend with a cache. Reads and writes update its listing, which is renewed in the background.
type cachedZone[Z comparable, R any] struct {
	backend  *Backend[Z, R]
	name     string
	clock    atomic.Int64
	applying *semaphore.Weighted // one Apply at a time, so that each begins with the writes of the last

	mu        sync.Mutex
	id        Z // the zone that journal describes
	journal   journal[R]
	schedule  schedule
	listing   *job         // the listing in progress, or nil
	pace      *pace        // of that listing
	abandoned []sharedRead // reads whose callers have timed out
	failed    failedUnits[R]

	lookupRetry  readRetry // for finding the zone's ID
	listingRetry readRetry // for listing all records
	rereadRetry  readRetry // for reading the keys of failed writes
}

// cached returns the cache of a zone, or nil if the backend has none.
func (b *Backend[Z, R]) cached(zone string) *cachedZone[Z, R] {
	if b.lifetime <= 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.caches[zone] == nil {
		b.caches[zone] = &cachedZone[Z, R]{
			backend: b, name: zone, applying: semaphore.NewWeighted(1), schedule: schedule{lifetime: b.lifetime}, failed: failedUnits[R]{},
		}
	}
	return b.caches[zone]
}

// Expire implements backend.Expirer.
func (b *Backend[Z, R]) Expire() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, z := range b.caches {
		z.mu.Lock()
		z.schedule.expire()
		z.mu.Unlock()
	}
}

// tick advances the logical clock and returns its value.
func (z *cachedZone[Z, R]) tick() moment { return moment(z.clock.Add(1)) }

// last returns what is known about the zone, of any age. ok is false if it was never listed.
func (z *cachedZone[Z, R]) last() (_ content[Z, R], ok bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	c := z.journal.current()
	if c == nil {
		return content[Z, R]{}, false
	}
	// The content is copied, because batchwrite.ZoneState only replaces what it knows if a listing has a new address.
	return content[Z, R]{new(*c), z.id}, true
}

// read returns the content for List.
func (z *cachedZone[Z, R]) read(ctx context.Context) (content[Z, R], error) {
	z.checkID(ctx)
	if err := z.awaitUsable(ctx); err != nil {
		return content[Z, R]{}, err
	}
	if err := z.readDoubted(ctx); err != nil {
		return content[Z, R]{}, err
	}
	c, _ := z.last()
	return c, nil
}

// checkID discards the listing if the name no longer refers to its zone, because that was deleted or the settings select another.
func (z *cachedZone[Z, R]) checkID(ctx context.Context) {
	z.mu.Lock()
	isDue := !z.schedule.listed.IsZero() && z.lookupRetry.isDue()
	z.mu.Unlock()
	if !isDue {
		return
	}

	id, err := z.backend.service.Find(ctx, z.name)
	isTemporaryFailure := err != nil && z.backend.failure(ctx, "", z.name, err).Kind == backend.Temporary

	z.mu.Lock()
	defer z.mu.Unlock()
	z.lookupRetry.note(ctx, err, z.backend.lifetime)
	isSameZone := err == nil && id == z.id
	if isTemporaryFailure || isSameZone {
		return
	}
	z.schedule.expire()
}

// awaitUsable starts a listing if one is due, and waits for it only if the last one cannot be used.
func (z *cachedZone[Z, R]) awaitUsable(ctx context.Context) error {
	z.mu.Lock()
	now := time.Now()
	lastErr := z.listingRetry.err
	isRenewing := z.listing != nil || lastErr != nil
	isUsable := z.schedule.isUsable(now, isRenewing)
	isDue := !isUsable || !now.Before(z.schedule.renewal)
	if isDue && z.listingRetry.isDue() {
		z.startListing(!isUsable)
	}
	listing := z.listing
	z.mu.Unlock()

	switch {
	case isUsable:
		return nil
	case listing == nil:
		return lastErr
	}
	err := listing.wait(ctx)
	if err != nil && ctx.Err() != nil && lastErr != nil { // all callers may time out before a listing fails
		why := fmt.Errorf("%w; the previous listing failed: %w", backend.Errors(err)[0].Err, backend.Errors(lastErr)[0].Err)
		return &backend.Error{Kind: backend.Temporary, Err: why}
	}
	return err
}

// listNow returns after a listing that began during the call.
func (z *cachedZone[Z, R]) listNow(ctx context.Context) error {
	called := z.tick()
	for {
		z.mu.Lock()
		if z.journal.listedAt > called {
			z.mu.Unlock()
			return nil
		}
		const isAwaited = true
		z.startListing(isAwaited)
		listing := z.listing
		z.mu.Unlock()
		if err := listing.wait(ctx); err != nil {
			return err
		}
	}
}

// startListing starts a listing, unless one is in progress. The caller must hold mu.
func (z *cachedZone[Z, R]) startListing(isAwaited bool) {
	if z.listing == nil {
		p := newPace(z.backend.lifetime)
		z.pace = p
		z.listing = z.backend.background.start(func(ctx context.Context) error { return z.list(ctx, p) })
	}
	if isAwaited {
		z.pace.isAwaited.Store(true)
	}
}

// list lists the zone and stores the result.
func (z *cachedZone[Z, R]) list(ctx context.Context, p *pace) error {
	var (
		id     Z
		listed *batchwrite.Content[R]
	)
	last, _ := z.last()
	began := z.tick()
	err := catchPanic(func() (err error) {
		id, listed, err = z.backend.service.Read(context.WithValue(ctx, paceKey{}, p), z.name, last.Content)
		return err
	})
	if err != nil {
		err = z.backend.failure(ctx, z.backend.ops.Read, z.name, err)
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	z.listing = nil
	z.listingRetry.note(ctx, err, z.backend.lifetime)
	if err != nil {
		if backend.KindOf(err) != backend.Temporary {
			z.schedule.expire() // waiting does not help, so users see the error at once
		}
		return err
	}
	if id != z.id {
		z.id = id
		z.journal = journal[R]{}
		z.failed = failedUnits[R]{}
	}
	z.journal.replace(listed, began)
	z.schedule.noteListing(ctx, time.Now(), p.wasThrottled.Load())
	return nil
}

// update changes the journal, unless it describes another zone by now.
func (z *cachedZone[Z, R]) update(id Z, change func(*journal[R])) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if id == z.id {
		change(&z.journal)
	}
}
