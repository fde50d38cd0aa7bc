package apicall

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"
)

// Options configures a client.
type Options struct {
	Retrier
	Base          http.RoundTripper                          // the default is http.DefaultTransport
	Timeout       time.Duration                              // for an attempt, with its whole response; 0 means none
	CheckRedirect func(*http.Request, []*http.Request) error // see http.Client
	Operation     func(*http.Request) string                 // names the operation, for Observe; the default is the method
	Result        func(r *http.Response) Result              // classifies a response, and may call Body; the default is ResultOf its status
}

// Client returns an HTTP client that sends requests with a Retrier. A request is repeated if there is no complete response, or if the
// service throttles or fails (408, and 5xx except 501). The client follows Retry-After, and limits the size of responses.
func Client(o Options) *http.Client {
	if o.Operation == nil {
		o.Operation = func(r *http.Request) string { return r.Method }
	}
	if o.Result == nil {
		o.Result = func(r *http.Response) Result { return ResultOf(r.StatusCode, nil) }
	}
	// The attempts follow redirects, so that a caller's transport around this one cannot add credentials for another server.
	once := &http.Client{Transport: o.Base, CheckRedirect: o.CheckRedirect}
	return &http.Client{Transport: &retrying{o, once}, CheckRedirect: o.CheckRedirect}
}

// retrying is the transport of a Client.
type retrying struct {
	Options
	once *http.Client
}

// CloseIdleConnections is called by http.Client.CloseIdleConnections.
func (r *retrying) CloseIdleConnections() { r.once.CloseIdleConnections() }

// RoundTrip implements http.RoundTripper.
func (r *retrying) RoundTrip(req *http.Request) (resp *http.Response, err error) {
	var body []byte
	if req.Body != nil {
		body, err = io.ReadAll(req.Body)
		if err := errors.Join(err, req.Body.Close()); err != nil {
			return nil, err
		}
	}
	ctx := req.Context()
	prevented := r.Do(ctx, r.Operation(req), func() (outcome Outcome) {
		resp, outcome, err = r.attempt(ctx, req, body) //nolint:bodyclose // it is in memory
		ctx = context.WithValue(req.Context(), repeatedKey{}, true)
		return outcome
	})
	if prevented != nil {
		return nil, prevented
	}
	return resp, err
}

// attempt sends a request once, and reads the response into memory. If that fails, reading the returned body fails in the same way.
func (r *retrying) attempt(ctx context.Context, req *http.Request, body []byte) (*http.Response, Outcome, error) {
	late := fmt.Errorf("no answer within %s", r.Timeout)
	if r.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, r.Timeout, late)
		defer cancel()
	}
	req = req.Clone(ctx)
	if len(body) > 0 {
		req.Body = io.NopCloser(bytes.NewReader(body))
	}
	resp, err := r.once.Do(req)
	if err != nil {
		withoutURL := errors.Unwrap(err) // the outer client adds it
		return nil, Outcome{Result: NoAnswer, IsTransient: !Untrusted(err)}, cmp.Or(context.Cause(ctx), withoutURL)
	}

	Bound(resp)
	content, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close()
	if err != nil && errors.Is(context.Cause(ctx), late) {
		err = fmt.Errorf("the answer was not complete within %s", r.Timeout)
	}
	resp.Body = io.NopCloser(io.MultiReader(bytes.NewReader(content), ending{err}))
	if err != nil {
		return resp, Outcome{Result: NoAnswer, IsTransient: !errors.Is(err, errTooLong)}, nil
	}

	result := r.Result(resp)
	isTransient := result == Throttled || result == Failed && resp.StatusCode != http.StatusNotImplemented ||
		resp.StatusCode == http.StatusRequestTimeout
	return resp, Outcome{Result: result, IsTransient: isTransient, RetryAfter: RetryAfter(resp)}, nil
}

// ending is the end of a body, with the error that has cut it off, if any.
type ending struct{ err error }

// Read implements io.Reader.
func (e ending) Read([]byte) (int, error) { return 0, cmp.Or(e.err, io.EOF) }

// repeatedKey has a value in the context of each attempt after the first.
type repeatedKey struct{}

// Repeated reports whether the request of a response was sent several times. An earlier attempt can have succeeded.
func Repeated(resp *http.Response) bool {
	return resp.Request != nil && resp.Request.Context().Value(repeatedKey{}) != nil
}

// RetryAfter returns the wait that a response requests in Retry-After (RFC 9110 §10.2.3) or in one of Azure's headers, or 0. It is at
// most an hour, so that a wrong response, for example of a proxy, requires no restart.
func RetryAfter(resp *http.Response) time.Duration {
	for header, unit := range map[string]time.Duration{
		"Retry-After-Ms": time.Millisecond, "X-Ms-Retry-After-Ms": time.Millisecond, "Retry-After": time.Second,
	} {
		if n, err := strconv.Atoi(resp.Header.Get(header)); err == nil && n > 0 {
			return time.Duration(min(n, int(time.Hour/unit))) * unit
		}
	}
	if at, err := http.ParseTime(resp.Header.Get("Retry-After")); err == nil {
		return min(max(0, time.Until(at)), time.Hour)
	}
	return 0
}
