package detect

import (
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// How long a source is not queried after it has rejected a query because of a rate limit.
const (
	firstPause   = time.Minute // initial backoff if the response has no Retry-After; doubles each time
	longestPause = time.Hour   // maximum backoff, even if Retry-After is longer
)

// breaker pauses queries to a source that limits the rate. Other errors do not open the breaker, because the whole site may be offline, and
// the source must be queried when it is online again.
type breaker struct {
	until   time.Time
	strikes int // consecutive throttled queries
}

// remainingPause returns how long the source must not be queried, or 0 if it can be queried now.
func (b *breaker) remainingPause(now time.Time) time.Duration { return max(b.until.Sub(now), 0) }

// note updates the breaker after a query.
func (b *breaker) note(err error, now time.Time) {
	if err == nil {
		*b = breaker{}
		return
	}
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Kind != Throttled {
		return
	}
	wait := e.RetryAfter
	if wait <= 0 {
		wait = sleep.Doubled(firstPause, longestPause, b.strikes)
	}
	b.strikes++
	wait = max(wait, time.Second)
	b.until = now.Add(min(wait, longestPause))
}

// jitter changes d randomly by up to 5 %, so that sites that started at the same time do not send their queries at the same time.
func (w *watch) jitter(d time.Duration) time.Duration {
	fivePercent, tenPercent := d/20, d/10
	if fivePercent <= 0 {
		return d
	}
	return d - fivePercent + w.randomBelow(tenPercent)
}

func (w *watch) randomBelow(limit time.Duration) time.Duration {
	return time.Duration(w.random.Int64N(int64(limit)))
}

// budget limits the external queries to each provider in an hour.
type budget struct {
	limit int                    // maximum number of queries to a provider in an hour
	spent map[string][]time.Time // times of the queries in the last hour, by provider
}

// spend counts a query, or returns false if the provider's budget is used up.
func (b budget) spend(now time.Time, to Identity) bool {
	if !to.Via.external() {
		return true
	}
	spent := slices.DeleteFunc(b.spent[to.Operator], func(at time.Time) bool { return now.Sub(at) >= time.Hour })
	allowed := len(spent) < b.limit
	if allowed {
		spent = append(spent, now)
	}
	b.spent[to.Operator] = spent
	return allowed
}

// refund removes the queries that were counted at a given time, because they have not left the site.
func (b budget) refund(at time.Time) {
	for provider, spent := range b.spent {
		b.spent[provider] = slices.DeleteFunc(spent, at.Equal)
	}
}
