package hosted

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	// throttledPause is the average pause before a throttled page is requested again.
	throttledPause = 10 * time.Second
	// maxPagePause is the longest pause between the pages of a renewal, and maxPauses limits their sum.
	maxPagePause = 3 * time.Second
	maxPauses    = time.Minute
)

// pace is the speed of a listing for the cache. While no caller waits for it, it pauses for a random time between pages, so that the
// renewals of a few clusters cannot use up the service's limit for many seconds.
type pace struct {
	isAwaited, wasThrottled atomic.Bool
	pages                   int
	lifetime                time.Duration
	pauseBudget             time.Duration // the time that is left for pauses
}

// paceKey is the key of the *pace in the context of a listing.
type paceKey struct{}

// newPace returns a pace whose pauses take at most 5 % of the lifetime of a listing.
func newPace(lifetime time.Duration) *pace {
	return &pace{lifetime: lifetime, pauseBudget: min(maxPauses, lifetime/20)}
}

// in returns the context for the listing. Without a cache, it has no pace: its caller waits, and must learn that the service throttles it.
func (p *pace) in(ctx context.Context) context.Context {
	if p.lifetime == 0 {
		return ctx
	}
	return context.WithValue(ctx, paceKey{}, p)
}

// nextPause returns the pause before the next page.
func (p *pace) nextPause(ctx context.Context) time.Duration {
	p.pages++
	if p.pages == 1 || p.isAwaited.Load() {
		return 0
	}
	pause := min(sleep.Jitter(ctx, maxPagePause), p.pauseBudget)
	p.pauseBudget -= pause
	return pause
}

// NoteThrottled tells the listing of ctx, if there is one, that the service has throttled one of its requests.
func NoteThrottled(ctx context.Context) {
	if p, isListing := ctx.Value(paceKey{}).(*pace); isListing {
		p.wasThrottled.Store(true)
	}
}

// NotePages tells the listing of ctx, if there is one, how many pages it has. It is for a Service that does not call Page.
func NotePages(ctx context.Context, pages int) {
	if p, isListing := ctx.Value(paceKey{}).(*pace); isListing {
		p.pages = pages
	}
}

// Page requests the next page. In a listing for the cache, it repeats that as long as the service throttles it: if many clusters began
// their listings again instead, none would reach the last page.
func Page[T any](ctx context.Context, isThrottled func(error) bool, request func() (T, error)) (T, error) {
	p, isListing := ctx.Value(paceKey{}).(*pace)
	if !isListing {
		return request()
	}
	_ = sleep.For(ctx, p.nextPause(ctx)) // the request reports the end of ctx
	for {
		page, err := request()
		if err == nil || !isThrottled(err) {
			return page, err
		}
		p.wasThrottled.Store(true)
		pause := throttledPause/2 + sleep.Jitter(ctx, throttledPause)
		if sleep.For(ctx, pause) != nil {
			return page, err
		}
	}
}
