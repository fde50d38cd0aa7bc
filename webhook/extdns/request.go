package extdns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"
)

// statusError is a permanent error: the same request would always fail.
type statusError struct {
	status int
	err    error
}

func (e *statusError) Error() string { return e.err.Error() }
func (e *statusError) Unwrap() error { return e.err }

func statusOf(err error) int {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.status
	}
	return http.StatusServiceUnavailable
}

// malformed returns the error for an invalid request body.
func malformed(err error) error {
	return &statusError{http.StatusBadRequest, fmt.Errorf("malformed body: %w", err)}
}

// refuse returns a call for requests that are not part of the protocol.
func refuse(status int) call {
	return func(context.Context, *body) ([]byte, error) {
		return nil, &statusError{status, errors.New(
			"the calls are GET /, GET /records, POST /records and POST /adjustendpoints")}
	}
}

// checkMedia returns an error if a request's body does not have the media type of the protocol, or if the client accepts only other
// versions.
func checkMedia(r *http.Request) error {
	if r.Method == http.MethodPost && !isProtocolType(r.Header.Get("Content-Type")) {
		return &statusError{http.StatusUnsupportedMediaType, fmt.Errorf(
			"content type %q: must be %s", r.Header.Get("Content-Type"), MediaType)}
	}
	accept := strings.Join(r.Header.Values("Accept"), ",")
	if !strings.Contains(accept, "external.dns.webhook+json") {
		return nil // browsers, curl, and POST /records of external-dns, which has no Accept header
	}
	for part := range strings.SplitSeq(accept, ",") {
		if isProtocolType(part) || strings.HasPrefix(strings.TrimSpace(part), "*/*") {
			return nil
		}
	}
	return &statusError{http.StatusNotAcceptable, fmt.Errorf("accept %q: there is only %s", accept, MediaType)}
}

// isProtocolType reports whether a media type is equivalent to MediaType.
func isProtocolType(mediaType string) bool {
	kind, params, err := mime.ParseMediaType(mediaType)
	return err == nil && kind == "application/external.dns.webhook+json" && params["version"] == "1"
}

// body reads the body of a request, with a size limit. All its errors are temporary: the connection may have been interrupted, and a body
// above the limit becomes smaller when names are deleted.
type body struct {
	from    io.Reader
	failure error // why Read has failed, or nil
	size    int64 // from Content-Length; -1 if unknown
	limit   int64
	count   int64  // bytes that were read
	ended   func() // called after the last read
}

// newBody returns the body of r, with a maximum size and a deadline.
func newBody(w http.ResponseWriter, r *http.Request, limit int64, deadline time.Time) *body {
	b := &body{from: r.Body, size: r.ContentLength, limit: limit, ended: func() {}}
	if r.Body == nil || r.Body == http.NoBody {
		b.from = http.NoBody
		return b
	}
	if conn := http.NewResponseController(w); conn.SetReadDeadline(deadline) == nil {
		// The read deadline must be removed, because otherwise it would cancel the request's context while the provider is working.
		b.ended = func() { _ = conn.SetReadDeadline(time.Time{}) }
	}
	return b
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	b.count += int64(n)
	isTooLarge := b.count > b.limit || b.size > b.limit
	if isTooLarge && err == nil {
		err = b.discardRest()
	}
	if err != nil {
		b.ended()
	}

	switch {
	case err != nil && !errors.Is(err, io.EOF):
		b.failure = fmt.Errorf("read the request: %w", err)
	case b.count > b.limit:
		b.failure = fmt.Errorf("the request has %d bytes, more than the %d allowed: split the zones over several instances", b.count, b.limit)
	}
	if b.failure != nil {
		return 0, b.failure
	}
	return n, err
}

// discardRest reads and counts the rest of the body, and returns io.EOF if that succeeds. Without this, a client that is still sending
// would get a connection reset instead of the response.
func (b *body) discardRest() error {
	n, err := io.Copy(io.Discard, b.from)
	b.count += n
	if err != nil {
		return err
	}
	return io.EOF
}
