package hosted

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/internal/cachetime"
)

const (
	// maxRoundTime is the longest time that the listings of all zones may take, if callers are to wait for them.
	maxRoundTime = 3 * time.Second
	// defaultRate is the requests per second of a Service that is not RateLimited.
	defaultRate = 10
)

// RateLimited is implemented by a Service whose settings limit its requests.
type RateLimited interface {
	RequestsPerSecond() float64
}

// prefetcher is the state of the listings in the background, if a backend has many zones. One listing runs at a time, so that a change
// never waits behind more than one of their requests.
type prefetcher struct {
	zoneCount atomic.Int64
	roundTime atomic.Int64 // a time.Duration; 0 while the backend has few zones

	mu        sync.Mutex
	zones     []string // the most urgent first
	isRunning bool
}

func (p *prefetcher) isActive() bool { return p.roundTime.Load() > 0 }

// cost returns what the number of zones contributes to the cost of a listing.
func (p *prefetcher) cost() cachetime.Cost {
	return cachetime.Cost{Zones: int(p.zoneCount.Load()), Round: time.Duration(p.roundTime.Load())}
}

// Prefetch implements backend.Prefetcher.
func (b *Backend[Z, R]) Prefetch(zones []string) (pending []string) {
	rate := float64(defaultRate)
	if limited, ok := b.service.(RateLimited); ok {
		rate = limited.RequestsPerSecond()
	}
	p := &b.prefetcher
	p.zoneCount.Store(int64(len(zones)))
	roundTime := time.Duration(float64(len(zones)) / rate * float64(time.Second))
	if roundTime <= maxRoundTime {
		p.roundTime.Store(0)
		return nil
	}
	p.roundTime.Store(int64(roundTime))
	for _, name := range zones {
		if b.cached(name).need() == needsFirstListing {
			pending = append(pending, name)
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.zones = slices.Clone(zones)
	if !p.isRunning {
		p.isRunning = b.background.run(b.prefetch)
	}
	return pending
}

// prefetch lists zones until none needs it.
func (b *Backend[Z, R]) prefetch(ctx context.Context) {
	for z := b.nextToPrefetch(ctx); z != nil; z = b.nextToPrefetch(ctx) {
		z.mu.Lock()
		z.startUrgentListing() // pauses between its pages would delay all other zones
		listing := z.listing
		z.mu.Unlock()
		_ = listing.wait(ctx) // List reports the error
	}
}

// nextToPrefetch returns the first zone with the greatest need. If it returns nil, the caller must end.
func (b *Backend[Z, R]) nextToPrefetch(ctx context.Context) (next *cachedZone[Z, R]) {
	p := &b.prefetcher
	p.mu.Lock()
	defer p.mu.Unlock()
	greatest := needsNothing
	for _, name := range p.zones {
		z := b.cached(name)
		if need := z.need(); need > greatest && p.isActive() && ctx.Err() == nil {
			next, greatest = z, need
		}
	}
	p.isRunning = next != nil
	return next
}

// need is how urgently a zone must be listed.
type need int8

const (
	needsNothing need = iota
	needsRetry        // its last listing has failed
	needsRenewal
	needsFirstListing // or another one that List must wait for
)

func (z *cachedZone[Z, R]) need() need {
	z.mu.Lock()
	defer z.mu.Unlock()
	now := time.Now()
	switch {
	case !z.listingRetry.IsDue():
		return needsNothing
	case z.listingRetry.err != nil:
		return needsRetry
	case !z.isUsable(now):
		return needsFirstListing
	case z.isRenewalDue(now):
		return needsRenewal
	}
	return needsNothing
}
