package apicall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"github.com/hashicorp/go-retryablehttp"
	"golang.org/x/time/rate"
)

// Options configures a client.
type Options struct {
	Base      http.RoundTripper             // the default is http.DefaultTransport
	Limiter   *rate.Limiter                 // rate limit for all attempts; nil means no limit
	Attempts  int                           // attempts per request, including the first; the default is 5
	Operation func(*http.Request) string    // names the operation, for Observe
	Result    func(r *http.Response) Result // classifies a response, and may call Body; the default is ResultOf its status
	Observe   Observer
	Log       *slog.Logger
}

const (
	defaultAttempts = 5
	firstWait       = 500 * time.Millisecond
	longestWait     = 30 * time.Second
)

// ErrNoTime means that a request was not sent, because the limiter would have allowed it only after the deadline.
var ErrNoTime = errors.New("no time is left for this request")

// Client returns an HTTP client that rate-limits, counts and retries requests. A request is retried if there is no response, or if the
// service throttles or fails (5xx except 501). The backoff is exponential with jitter, or follows Retry-After (RFC 9110 §10.2.3). If the
// deadline is before the next attempt, the caller gets the last response, which explains more than "deadline exceeded".
//
// The service can receive every request twice, so requests must be idempotent.
func Client(o Options) *http.Client {
	if o.Base == nil {
		o.Base = http.DefaultTransport
	}
	if o.Operation == nil {
		o.Operation = func(r *http.Request) string { return r.Method }
	}
	if o.Result == nil {
		o.Result = func(r *http.Response) Result { return ResultOf(r.StatusCode, nil) }
	}

	r := retryablehttp.NewClient()
	r.Logger = nil
	r.HTTPClient = &http.Client{Transport: &attempt{o}}
	r.RetryMax = cmp.Or(o.Attempts, defaultAttempts) - 1
	r.ErrorHandler = retryablehttp.PassthroughErrorHandler
	r.RequestLogHook = o.noteAttempt
	r.CheckRetry = o.shouldRetry
	r.Backoff = backoff
	transport := counting{RoundTripper: &retryablehttp.RoundTripper{Client: r}, base: &http.Client{Transport: o.Base}}
	return &http.Client{Transport: transport}
}

// repeatsKey is the context key of an *int that counts the retries of a request. retryablehttp passes that number to its log hook, but not
// to shouldRetry. So counting adds the counter, noteAttempt sets it, and repeats reads it.
type repeatsKey struct{}

// noteAttempt stores the number of retries in the context of a request, and logs a retry.
func (o Options) noteAttempt(_ retryablehttp.Logger, req *http.Request, repeats int) {
	if n, ok := req.Context().Value(repeatsKey{}).(*int); ok {
		*n = repeats
	}
	if repeats > 0 && o.Log != nil {
		o.Log.Debug("repeat a request", "operation", o.Operation(req), "repeats", repeats)
	}
}

// shouldRetry is a retryablehttp.CheckRetry.
func (o Options) shouldRetry(ctx context.Context, resp *http.Response, err error) (bool, error) {
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	if errors.Is(err, ErrNoTime) {
		return false, nil
	}
	if err != nil {
		again, _ := retryablehttp.DefaultRetryPolicy(ctx, resp, err)
		return again, nil // keeps the error of the transport
	}
	switch o.Result(resp) {
	case Throttled, Failed:
		if resp.StatusCode == http.StatusNotImplemented {
			return false, nil
		}
		wait := maxBackoff(resp, repeats(ctx))
		return inTime(ctx, wait), nil
	}
	return false, nil
}

// backoff returns the wait before the next attempt, with jitter.
func backoff(_, _ time.Duration, repeats int, resp *http.Response) time.Duration {
	most := maxBackoff(resp, repeats)
	least := most / 2
	if requested := retryAfter(resp); requested > 0 {
		least = requested
	}
	return least + rand.N(most-least)
}

// maxBackoff returns the maximum backoff before the next attempt: a little more than Retry-After, or twice the previous maximum.
func maxBackoff(resp *http.Response, repeats int) time.Duration {
	if requested := retryAfter(resp); requested > 0 {
		roomForJitter := requested/10 + 100*time.Millisecond
		return requested + roomForJitter
	}
	const maxDoublings = 10 // keeps the shift from overflowing
	doublings := min(repeats, maxDoublings)
	return min(firstWait<<doublings, longestWait)
}

// inTime reports whether a wait ends before the deadline of ctx.
func inTime(ctx context.Context, wait time.Duration) bool {
	deadline, ok := ctx.Deadline()
	return !ok || time.Until(deadline) > wait
}

// counting adds a retry counter to the context of each request.
type counting struct {
	http.RoundTripper
	base *http.Client // closes idle connections, which retryablehttp does not
}

// CloseIdleConnections is called by http.Client.CloseIdleConnections.
func (c counting) CloseIdleConnections() { c.base.CloseIdleConnections() }

// RoundTrip implements http.RoundTripper.
func (c counting) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx := context.WithValue(req.Context(), repeatsKey{}, new(int))
	return c.RoundTripper.RoundTrip(req.WithContext(ctx))
}

// retryAfter returns the wait in the header Retry-After, which contains seconds or a date; 0 if there is none.
func retryAfter(resp *http.Response) time.Duration {
	if resp == nil {
		return 0
	}
	v := resp.Header.Get("Retry-After")
	if seconds, err := strconv.Atoi(v); err == nil {
		const maxSeconds = 3600
		seconds = min(seconds, maxSeconds)
		return time.Duration(max(0, seconds)) * time.Second
	}
	if at, err := http.ParseTime(v); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}

// repeats returns how often the request of this context has been retried.
func repeats(ctx context.Context) int {
	if n, ok := ctx.Value(repeatsKey{}).(*int); ok {
		return *n
	}
	return 0
}

// Repeated reports whether the request of a response was sent several times. An earlier attempt can have succeeded.
func Repeated(resp *http.Response) bool {
	return resp.Request != nil && repeats(resp.Request.Context()) > 0
}

// attempt sends one request once.
type attempt struct{ Options }

// RoundTrip implements http.RoundTripper.
func (a *attempt) RoundTrip(req *http.Request) (*http.Response, error) {
	if a.Limiter != nil {
		if err := a.Limiter.Wait(req.Context()); err != nil {
			if req.Body != nil {
				_ = req.Body.Close() // as every RoundTripper does
			}
			return nil, fmt.Errorf("%w: at %v requests a second: %w", ErrNoTime, a.Limiter.Limit(), err)
		}
	}
	began := time.Now()
	resp, err := a.Base.RoundTrip(req)
	result := NoAnswer
	if err == nil {
		Bound(resp) // limits the size of the body
		result = a.Result(resp)
	}
	a.Observe.Saw(a.Operation(req), result, time.Since(began))
	return resp, err
}
