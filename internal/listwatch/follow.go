package listwatch

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	firstRetry = 250 * time.Millisecond
	// LastRetry is the maximum backoff between two attempts. Up to 50 % of jitter is added.
	LastRetry = 10 * time.Second
	// Patience is how long cached objects stay valid after the connection is lost, so that a restart of the API server does not affect DNS.
	Patience = 30 * time.Second
)

// Following contains the functions that Follow calls, one at a time.
type Following struct {
	// List reads all objects, and returns the resource version from which to watch.
	List func(ctx context.Context) (version string, err error)
	// Watch reads the changes after a version until the connection ends, and returns the version from which to continue. It calls opened
	// when the server has accepted the request, because all changes are received from then on.
	Watch func(ctx context.Context, version string, opened func()) (string, error)
	// Failed is called with the error of each failed attempt. brief is true if the last successful watch ended less than Patience ago. After
	// status 401 or 403, Follow lists all objects again. Before the first watch, status 429 only counts as a failure after Patience.
	Failed func(err error, brief bool)
}

// Follow lists all objects, then watches them, until the context ends. It retries failed attempts.
func Follow(ctx context.Context, f Following) {
	state := follower{Following: f, started: time.Now()}
	backoff := sleep.Doubling(firstRetry, LastRetry)
	for ctx.Err() == nil {
		isList := state.needsList()
		started := time.Now()
		err := state.listOrWatch(ctx)
		took := time.Since(started)
		if ctx.Err() != nil {
			return
		}
		if took > LastRetry { // a long attempt resets the backoff
			backoff = sleep.Doubling(firstRetry, LastRetry)
		}

		// A server that ends every watch at once gets the same backoff as one that fails.
		watchEndedAtOnce := !isList && took <= time.Second
		if err != nil {
			state.handleError(err)
		}
		if err != nil || watchEndedAtOnce {
			pause := backoff.Step()
			if refused, isRefused := errors.AsType[*Refusal](err); isRefused {
				pause = max(pause, min(refused.RetryAfter, LastRetry))
			}
			Wait(ctx, pause+sleep.Jitter(ctx, pause/2)) // simulations cannot seed the jitter of the backoff
		}
	}
}

// follower is the state of Follow between its attempts.
type follower struct {
	Following
	version   string    // from which to watch; empty if the objects must be listed first
	started   time.Time // when Follow was called
	connected time.Time // when a watch was last known to be open; zero before the first one
}

func (f *follower) needsList() bool { return f.version == "" }

// listOrWatch makes one attempt, and stores the version from which to continue.
func (f *follower) listOrWatch(ctx context.Context) (err error) {
	if f.needsList() {
		f.version, err = f.List(ctx)
		return err
	}
	wasOpen := false
	f.version, err = f.Watch(ctx, f.version, func() { wasOpen = true })
	if wasOpen {
		f.connected = time.Now()
	}
	return err
}

// handleError reports a failed attempt, and discards the version if the objects must be listed again.
func (f *follower) handleError(err error) {
	if Refused(err, http.StatusGone) { // not a failure: the server no longer has the changes since that version
		f.version = ""
		return
	}
	// The first watch of a new CRD is refused until the server has filled its cache.
	if Refused(err, http.StatusTooManyRequests) && f.connected.IsZero() && time.Since(f.started) < Patience {
		return
	}
	brief := !f.connected.IsZero() && time.Since(f.connected) < Patience
	f.Failed(err, brief)
	if Refused(err, http.StatusForbidden, http.StatusUnauthorized) {
		f.version = "" // objects may have been deleted while they could not be read
	}
}

// Wait sleeps for d, or until the context ends.
func Wait(ctx context.Context, d time.Duration) { _ = sleep.For(ctx, d) }
