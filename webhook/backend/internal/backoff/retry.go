// Package backoff delays requests to a DNS service that keep failing.
package backoff

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Retry delays an operation that keeps failing. The zero value is one that has not failed.
type Retry struct {
	failures int
	next     time.Time
}

// NoteFailure sets the delay: none after the first failure, then about 2, 4, 8, … seconds, up to longest.
func (r *Retry) NoteFailure(ctx context.Context, longest time.Duration) {
	if r.failures > 0 && longest > 0 {
		delay := sleep.Doubled(time.Second, longest, r.failures)
		r.next = time.Now().Add(delay - sleep.Jitter(ctx, delay)/4) // up to a quarter earlier
	}
	r.failures++
}

// IsDue reports whether the delay has ended.
func (r *Retry) IsDue() bool { return !time.Now().Before(r.next) }
