package apicall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Retrier rate-limits, counts and repeats the attempts at requests.
type Retrier struct {
	Limiter   *rate.Limiter // rate limit for all attempts; nil means no limit
	Attempts  int           // attempts per request, including the first; the default is 5
	FirstWait time.Duration // least wait before the second attempt; the default is 250 ms
	Observe   Observer
	Log       *slog.Logger // can be nil
}

// Outcome describes how an attempt has ended.
type Outcome struct {
	Result      Result
	IsTransient bool          // another attempt may succeed
	RetryAfter  time.Duration // least wait before another attempt
}

const (
	defaultAttempts  = 5
	defaultFirstWait = 250 * time.Millisecond
	longestBackoff   = 4 * time.Second        // without its jitter, which adds as much again at most
	longestWait      = 5 * time.Minute        // the longest Outcome.RetryAfter that is waited for
	timeForAttempt   = 100 * time.Millisecond // what must be left until the deadline after a wait
)

// ErrNoTime means that a request was not sent, because the limiter would have allowed it only after the deadline.
var ErrNoTime = errors.New("no time is left for this request")

// Do calls attempt until its outcome is not transient, or no attempt is left. The waits double, and have jitter. If the service has
// responded and a wait would last until the deadline, Do returns at once, because that response explains more than "deadline exceeded".
//
// Do only returns an error if the limiter or the end of ctx prevents an attempt. The service can receive every request twice, so requests
// must be idempotent.
func (r Retrier) Do(ctx context.Context, operation string, attempt func() Outcome) error {
	attempts := cmp.Or(r.Attempts, defaultAttempts)
	backoff := wait.Backoff{Duration: cmp.Or(r.FirstWait, defaultFirstWait), Factor: 2, Jitter: 1, Steps: attempts, Cap: longestBackoff}
	for made := 1; ; made++ {
		if err := r.awaitTurn(ctx); err != nil {
			return err
		}
		began := time.Now()
		outcome := attempt()
		r.Observe.Saw(operation, outcome.Result, time.Since(began))
		if !outcome.IsTransient || made >= attempts || outcome.RetryAfter > longestWait {
			return nil
		}

		pause := max(backoff.Step(), wait.Jitter(outcome.RetryAfter, 0.1))
		if outcome.Result != NoAnswer && !inTime(ctx, pause+timeForAttempt) {
			return nil
		}
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
		if r.Log != nil {
			r.Log.Debug("repeat a request", "operation", operation, "repeats", made)
		}
	}
}

// awaitTurn waits until the limiter allows an attempt.
func (r Retrier) awaitTurn(ctx context.Context) error {
	if r.Limiter == nil {
		return nil
	}
	if err := r.Limiter.Wait(ctx); err != nil {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("%w: at %v requests a second: %w", ErrNoTime, r.Limiter.Limit(), err))
	}
	return nil
}

// inTime reports whether a wait ends before the deadline of ctx.
func inTime(ctx context.Context, pause time.Duration) bool {
	deadline, ok := ctx.Deadline()
	return !ok || time.Until(deadline) > pause
}
