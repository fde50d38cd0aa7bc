package hosted

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

const (
	// maxReadDelay is the longest delay before a failed read is repeated.
	maxReadDelay = time.Minute
	// unclaimedLifetime is how long a listing waits for its first use, if all callers have timed out. Otherwise a zone that takes longer to
	// list than callers wait could never be read without a cache.
	unclaimedLifetime = 2 * time.Minute
)

// schedule decides when a zone is listed again. Listings have a fixed period and a random phase, so that those of clusters that start
// together are spread evenly from the second one on.
type schedule struct {
	listed      time.Time     // the end of the last listing; zero if it must not be used
	renewal     time.Time     // when the next one is due
	period      time.Duration // between two renewals
	isUnclaimed bool          // no caller has received the last listing
}

// noteListing schedules the next listing. After a throttled one, the phase changes, because other clusters probably have the same.
func (s *schedule) noteListing(ctx context.Context, now time.Time, lifetime time.Duration, wasThrottled bool) {
	s.listed, s.isUnclaimed = now, true
	if lifetime == 0 {
		return
	}
	period := lifetime - lifetime/20 // 5 % shorter, so that a renewal begins before the listing expires
	switch {
	case period/2 >= s.period, s.renewal.Sub(now) > lifetime:
		// The first listing chooses the phase. So does one after which the former phase does not fit the period: the clusters of a zone
		// that has grown would all renew in a small part of it.
		s.renewal = now.Add(-sleep.Jitter(ctx, period))
	case wasThrottled:
		s.renewal = s.renewal.Add(-sleep.Jitter(ctx, period) / 3) // up to a third of a period earlier
	}
	s.period = period

	// The renewal advances by whole periods, which keeps its phase, until it is more than 2 % of the lifetime away.
	earliest := now.Add(lifetime / 50)
	if overdue := earliest.Sub(s.renewal); overdue >= 0 {
		s.renewal = s.renewal.Add(overdue.Truncate(period)).Add(period)
	}
}

// expire makes the last listing unusable.
func (s *schedule) expire() { s.listed = time.Time{} }

// isUsable reports whether the last listing may be returned. While it is being renewed, it lasts half a lifetime longer.
func (s *schedule) isUsable(now time.Time, lifetime time.Duration, isRenewing bool) bool {
	if s.listed.IsZero() {
		return false
	}
	if lifetime == 0 {
		return s.isUnclaimed && now.Sub(s.listed) < unclaimedLifetime
	}
	excess := now.Sub(s.listed) - lifetime
	if excess < 0 {
		return true
	}
	return isRenewing && excess < lifetime/2
}

// readRetry is a backoff.Retry with the error that callers get during the delay.
type readRetry struct {
	backoff.Retry
	err error
}

// note stores the result of a read.
func (r *readRetry) note(ctx context.Context, err error, lifetime time.Duration) {
	r.err = err
	if err == nil {
		r.Retry = backoff.Retry{}
		return
	}
	r.NoteFailure(ctx, min(maxReadDelay, lifetime))
}
