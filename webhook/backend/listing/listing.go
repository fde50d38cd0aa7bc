// Package listing provides a cache for the content of zones. Concurrent callers share one listing of a zone.
//
// A listing continues after its callers have timed out, because external-dns waits only 15 seconds. In Route 53, for example, 20,000
// records are 67 pages at 5 requests per second.
package listing

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

const (
	// timeout limits the duration of a listing.
	timeout = 10 * time.Minute
	// resultRetention is how long the result of a listing is kept for the next caller if all waiting callers have timed out.
	resultRetention = 2 * time.Minute
)

// Cache contains the last listing of each zone. T is the backend's type for it. Callers share it and must not modify it.
type Cache[T any] struct {
	lifetime time.Duration
	ctx      context.Context // context of the listings, which continue after their callers have timed out
	cancel   context.CancelFunc
	flights  sync.WaitGroup

	mu    sync.Mutex
	zones map[string]*zone[T]
}

type zone[T any] struct {
	last      T          // the last listing, of any age
	listed    bool       // whether last contains a listing
	expires   time.Time  // when Get stops returning last
	singleUse bool       // Get returns last only one more time
	writes    int        // number of writes in progress
	flight    *flight[T] // the listing in progress, or nil
}

// flight is a listing in progress.
type flight[T any] struct {
	done    chan struct{} // closed when content and err are set
	content T
	err     error
	waiting int // number of callers that wait for the result
}

// New returns an empty cache. Get reuses a listing for lifetime; 0 disables this.
func New[T any](lifetime time.Duration) *Cache[T] {
	ctx, cancel := context.WithCancel(context.Background())
	return &Cache[T]{lifetime: lifetime, ctx: ctx, cancel: cancel, zones: map[string]*zone[T]{}}
}

// Get returns the content of a zone: from the cache, from a listing in progress, or by calling list. list receives the last listing (at
// first the zero value), and can return it again if nothing has changed. The context of list does not end with ctx. If ctx ends first, Get
// returns an error, and the result is kept for the next call.
func (c *Cache[T]) Get(ctx context.Context, name string, list func(ctx context.Context, last T) (T, error)) (T, error) {
	c.mu.Lock()
	z := c.zone(name)
	if z.listed && time.Now().Before(z.expires) {
		if z.singleUse {
			z.singleUse = false
			z.expires = time.Time{} // its lifetime is over
		}
		defer c.mu.Unlock()
		return z.last, nil
	}

	f := z.flight
	if f == nil {
		if err := c.ctx.Err(); err != nil {
			c.mu.Unlock()
			var none T
			return none, fmt.Errorf("the backend is closed: %w", err)
		}
		f = &flight[T]{done: make(chan struct{})}
		z.flight = f
		last := z.last
		c.flights.Go(func() { c.run(z, f, last, list) })
	}
	f.waiting++
	c.mu.Unlock()
	return c.await(ctx, f)
}

// await waits for the result of a listing. The caller must have counted itself in f.waiting.
func (c *Cache[T]) await(ctx context.Context, f *flight[T]) (T, error) {
	select {
	case <-f.done:
		return f.content, f.err
	case <-ctx.Done():
		c.mu.Lock()
		f.waiting--
		c.mu.Unlock()
		var none T
		return none, fmt.Errorf("the listing continues, and its result is for the next call: %w", context.Cause(ctx))
	}
}

// run lists a zone, and returns the result to all callers.
func (c *Cache[T]) run(z *zone[T], f *flight[T], last T, list func(context.Context, T) (T, error)) {
	ctx, cancel := context.WithTimeoutCause(c.ctx, timeout, fmt.Errorf("no complete listing within %s", timeout))
	defer cancel()
	ctx = apicall.Together(ctx)
	began := time.Now()
	var content T
	var err error
	if panicked := backend.Caught(func() { content, err = list(ctx, last) }); panicked != nil {
		err = panicked
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(f.done)
	f.content, f.err = content, err
	if z.flight != f {
		return // the zone changed during the listing, so only callers that were already waiting get the result
	}
	z.flight = nil
	mayHavePartialWrite := z.writes > 0
	if err != nil || mayHavePartialWrite {
		return
	}
	z.last = content
	z.listed = true
	z.expires = began.Add(c.lifetime)
	z.singleUse = false

	// If all callers have timed out and the listing has already expired, it is kept for one more call. Otherwise a zone that takes longer
	// to list than callers wait could never be read.
	wouldBeUnused := f.waiting == 0 && time.Until(z.expires) <= 0
	if wouldBeUnused {
		z.expires = time.Now().Add(resultRetention)
		z.singleUse = true
	}
}

// Last returns the last listing, of any age. A write that depends on it must have the DNS service check that the records are unchanged.
func (c *Cache[T]) Last(name string) (content T, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	z := c.zone(name)
	return z.last, z.listed
}

// Changed is called after a change to the zone. Get then no longer uses earlier listings, including one in progress.
func (c *Cache[T]) Changed(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.zone(name).invalidate()
}

// Writing must be called before a write to the zone, and the returned function after the write. Both calls do the same as Changed. In
// addition, Last never returns a listing from the time between the two calls.
func (c *Cache[T]) Writing(name string) (done func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	z := c.zone(name)
	z.invalidate()
	z.writes++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		z.invalidate()
		z.writes--
	}
}

func (z *zone[T]) invalidate() {
	z.expires = time.Time{}
	z.singleUse = false
	z.flight = nil
}

// Close cancels the listings in progress and waits for them.
func (c *Cache[T]) Close() error {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.flights.Wait()
	return nil
}

// zone returns the state of a zone. The caller must hold mu.
func (c *Cache[T]) zone(name string) *zone[T] {
	z := c.zones[name]
	if z == nil {
		z = &zone[T]{}
		c.zones[name] = z
	}
	return z
}
