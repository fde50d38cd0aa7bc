package hosted

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// maxReadDelay is the longest delay before a failed read is repeated.
const maxReadDelay = time.Minute

// schedule decides when a zone is listed again. Listings have a fixed period and a random phase, so that those of clusters that start
// together are spread evenly from the second one on.
type schedule struct {
	lifetime time.Duration // the setting cache
	listed   time.Time     // the end of the last listing; zero if it must not be used
	renewal  time.Time     // when the next one is due
}

// noteListing schedules the next listing. After a throttled one, the phase changes, because other clusters probably have the same.
func (s *schedule) noteListing(ctx context.Context, now time.Time, wasThrottled bool) {
	period := s.lifetime - s.lifetime/20 // 5 % shorter, so that a renewal begins before the listing expires
	switch {
	case s.renewal.IsZero():
		s.renewal = now.Add(-sleep.Jitter(ctx, period)) // the first listing chooses the phase
	case wasThrottled:
		s.renewal = s.renewal.Add(-sleep.Jitter(ctx, period) / 3) // up to a third of a period earlier
	}

	// The renewal advances by whole periods, which keeps its phase, until it is more than 2 % of the lifetime away.
	earliest := now.Add(s.lifetime / 50)
	if overdue := earliest.Sub(s.renewal); overdue >= 0 {
		s.renewal = s.renewal.Add(overdue.Truncate(period)).Add(period)
	}
	s.listed = now
}

// expire makes the last listing unusable.
func (s *schedule) expire() { s.listed = time.Time{} }

// isUsable reports whether the last listing may be returned. While it is being renewed, it lasts half a lifetime longer.
func (s *schedule) isUsable(now time.Time, isRenewing bool) bool {
	if s.listed.IsZero() {
		return false
	}
	excess := now.Sub(s.listed) - s.lifetime
	if excess < 0 {
		return true
	}
	return isRenewing && excess < s.lifetime/2
}

// retry delays an operation that keeps failing. The zero value is one that has not failed.
type retry struct {
	failures int
	next     time.Time
}

// noteFailure sets the delay: none after the first failure, then about 2, 4, 8, … seconds, up to longest.
func (r *retry) noteFailure(ctx context.Context, longest time.Duration) {
	if r.failures > 0 {
		const maxDoublings = 20 // prevents an overflow
		doublings := min(r.failures, maxDoublings)
		delay := min(time.Second<<doublings, longest)
		r.next = time.Now().Add(delay - sleep.Jitter(ctx, delay)/4) // up to a quarter earlier
	}
	r.failures++
}

func (r *retry) isDue() bool { return !time.Now().Before(r.next) }

// readRetry is a retry with the error that callers get during the delay.
type readRetry struct {
	retry
	err error
}

// note stores the result of a read.
func (r *readRetry) note(ctx context.Context, err error, lifetime time.Duration) {
	r.err = err
	if err == nil {
		r.retry = retry{}
		return
	}
	r.noteFailure(ctx, min(maxReadDelay, lifetime))
}
