package listwatch

import (
	"context"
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
	// status 401 or 403, Follow lists all objects again.
	Failed func(err error, brief bool)
}

// Follow lists all objects, then watches them, until the context ends. It retries failed attempts.
func Follow(ctx context.Context, f Following) {
	retry := firstRetry
	version := ""
	var connected time.Time // when a watch was last known to be open
	for ctx.Err() == nil {
		var err error
		open := false
		listing := version == ""
		started := time.Now()
		if listing {
			version, err = f.List(ctx)
		} else {
			version, err = f.Watch(ctx, version, func() { open = true })
		}

		if open {
			connected = time.Now()
		}
		if time.Since(started) > LastRetry { // a long attempt resets the backoff
			retry = firstRetry
		}

		switch {
		case ctx.Err() != nil:
			return
		case err == nil && (listing || time.Since(started) > time.Second):
			continue
		case err == nil: // the watch ended within a second, so the next one begins after a delay
		case Refused(err, http.StatusGone):
			version = "" // the server no longer has the changes since that version
		default:
			brief := !connected.IsZero() && time.Since(connected) < Patience
			f.Failed(err, brief)
			if Refused(err, http.StatusForbidden, http.StatusUnauthorized) {
				version = "" // objects may have been deleted while they could not be read
			}
		}

		Wait(ctx, retry+sleep.Jitter(ctx, retry/2))
		retry = min(2*retry, LastRetry)
	}
}

// Wait sleeps for d, or until the context ends.
func Wait(ctx context.Context, d time.Duration) { _ = sleep.For(ctx, d) }
