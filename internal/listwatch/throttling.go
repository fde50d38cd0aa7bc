package listwatch

import (
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// maxRepeats is how often a throttled request is repeated, as in client-go.
const maxRepeats = 10

// WaitingTransport returns a transport that repeats a request after the time that an API server asks for with status 429. That happens
// under load, and for the first requests of a new CRD. Watches are not repeated, because their callers must know that they miss changes.
func WaitingTransport(next http.RoundTripper) http.RoundTripper { return waitingTransport{next} }

type waitingTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t waitingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	for repeats := 0; ; repeats++ {
		resp, err := t.next.RoundTrip(req)
		if err != nil {
			return nil, err
		}
		pause, isAsked := retryAfter(resp)
		if !isAsked || repeats == maxRepeats || !canRepeat(req, pause) {
			return resp, nil
		}
		_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, maxErrorBody)) // the connection can only be reused after the end of the body
		resp.Body.Close()
		if err := sleep.For(req.Context(), pause); err != nil {
			return nil, err
		}
		if req.GetBody != nil {
			req = req.Clone(req.Context())
			if req.Body, err = req.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// retryAfter returns the pause that a response with status 429 asks for.
func retryAfter(resp *http.Response) (pause time.Duration, isAsked bool) {
	if resp.StatusCode != http.StatusTooManyRequests {
		return 0, false
	}
	seconds, err := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16)
	return time.Duration(seconds) * time.Second, err == nil
}

// canRepeat reports whether a request can be sent again after a pause. If its time would be over, the server's message is the better error.
func canRepeat(req *http.Request, pause time.Duration) bool {
	deadline, hasDeadline := req.Context().Deadline()
	hasTime := pause < readTimeout && (!hasDeadline || time.Until(deadline) > pause)
	hasBody := req.Body == nil || req.Body == http.NoBody || req.GetBody != nil
	return hasTime && hasBody && !req.URL.Query().Has("watch")
}
