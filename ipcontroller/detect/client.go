package detect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"
)

// Timeout is the maximum time of one Lookup, including name resolution and connection.
const Timeout = 3 * time.Second

// Trust contains the certificate authorities that are trusted for sources over TLS. nil means the system's certificate authorities.
type Trust = *x509.CertPool

func dialer() *net.Dialer { return &net.Dialer{Timeout: Timeout} }

// tlsConfig returns the TLS configuration of all sources.
func tlsConfig(trust Trust, serverName string) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trust, ServerName: serverName}
}

// newClient returns an HTTP client without proxy and redirects, which connects only over the given family. Each request has a new
// connection, because an old one may still use the previous address of the site, or be broken.
func newClient(trust Trust, family Family) *http.Client {
	return &http.Client{
		Timeout: Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error {
			return http.ErrUseLastResponse
		},
		Transport: &http.Transport{
			Proxy: nil,
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				return dial(ctx, "tcp", family, address)
			},
			TLSClientConfig:        tlsConfig(trust, ""),
			DisableKeepAlives:      true,
			DisableCompression:     true,
			MaxResponseHeaderBytes: 16 << 10,
		},
	}
}

// fetch sends a request and returns the body. Any status other than 200, and a body above limit bytes, are errors.
func fetch(c *http.Client, req *http.Request, limit int64) (string, http.Header, error) {
	req.Header.Set("User-Agent", "spokedns-ipcontroller")
	req.Header.Set("Cache-Control", "no-cache")
	resp, err := c.Do(req)
	if err != nil {
		return "", nil, lookupError(req.Context(), err)
	}
	defer resp.Body.Close()
	if err := req.Context().Err(); err != nil {
		return "", nil, lookupError(req.Context(), err) // a response after the context has ended is not valid
	}
	if resp.StatusCode != http.StatusOK {
		return "", nil, refusal(resp, time.Now())
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, limit+1))
	if err != nil {
		return "", nil, lookupError(req.Context(), err)
	}
	if int64(len(body)) > limit {
		return "", nil, fail(NotAddress, "the body is longer than %d bytes", limit)
	}
	return string(body), resp.Header, nil
}

// refusal returns the error for a status other than 200.
func refusal(resp *http.Response, now time.Time) error {
	after, found := retryAfter(resp.Header.Get("Retry-After"), now)
	e := &Error{Kind: Refused, Err: fmt.Errorf("status %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))}
	switch resp.StatusCode {
	case http.StatusTooManyRequests, http.StatusForbidden:
		e.Kind, e.RetryAfter = Throttled, after
	case http.StatusServiceUnavailable:
		if found {
			e.Kind, e.RetryAfter = Throttled, after
		}
	}
	return e
}

// retryAfter parses the Retry-After header (RFC 9110, section 10.2.3), which contains seconds or a date.
func retryAfter(header string, now time.Time) (time.Duration, bool) {
	if s, err := strconv.ParseInt(header, 10, 64); err == nil && s >= 0 {
		const maxSeconds = int64(longestPause / time.Second)
		return time.Duration(min(s, maxSeconds)) * time.Second, true
	}
	if at, err := http.ParseTime(header); err == nil {
		remaining := max(at.Sub(now), 0)
		return min(remaining, longestPause), true
	}
	return 0, false
}
