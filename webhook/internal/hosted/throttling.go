package hosted

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// throttledPause is the average pause before a throttled page is requested again.
const throttledPause = 10 * time.Second

// throttledKey is the key of an *atomic.Bool in the context of a listing for the cache.
type throttledKey struct{}

// NoteThrottled tells the listing of ctx, if there is one, that the service has throttled one of its requests.
func NoteThrottled(ctx context.Context) {
	if wasThrottled, isListing := ctx.Value(throttledKey{}).(*atomic.Bool); isListing {
		wasThrottled.Store(true)
	}
}

// Page requests a page. In a listing for the cache, it repeats that as long as the service throttles it: if many clusters began their
// listings again instead, none would reach the last page.
func Page[T any](ctx context.Context, isThrottled func(error) bool, request func() (T, error)) (T, error) {
	for {
		page, err := request()
		if err == nil || ctx.Value(throttledKey{}) == nil || !isThrottled(err) {
			return page, err
		}
		NoteThrottled(ctx)
		if sleep.For(ctx, throttledPause/2+sleep.Jitter(ctx, throttledPause)) != nil {
			return page, err
		}
	}
}
