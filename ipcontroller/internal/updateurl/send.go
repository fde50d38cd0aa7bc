package updateurl

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"
)

const (
	callTimeout = 15 * time.Second
	maxResponse = 16 << 10 // bytes that are read of the header, and of the body
)

// transport returns the transport for one call. Each call has a new connection, because an old one may still use the previous address.
func (t template) transport() http.RoundTripper {
	transport := &http.Transport{
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: t.trust},
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: maxResponse,
	}
	// A service that is not told an address takes that of the connection, which would be the proxy's.
	if t.has(placeholder4) || t.has(placeholder6) || t.post != "" {
		transport.Proxy = http.ProxyFromEnvironment
	}
	return transport
}

// send makes one call. It uses no http.Client, which would act on redirects, and quote the URL in its errors.
func (t template) send(ctx context.Context, transport http.RoundTripper, userAgent string, a addresses) outcome {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request, err := t.request(ctx, a)
	if err != nil {
		return outcome{state: Failed, why: "the URL is not valid with these addresses"}
	}
	request.Header.Set("User-Agent", userAgent)

	received, err := transport.RoundTrip(request)
	if err != nil {
		return outcome{state: Failed, why: describe(err)}
	}
	defer received.Body.Close()
	body, err := io.ReadAll(io.LimitReader(received.Body, maxResponse))
	r := response{status: received.StatusCode, retryAfter: received.Header.Get("Retry-After"), body: string(body), path: request.URL.Path}
	if t.has(placeholder4) {
		r.ipv4 = a.IPv4
	}
	o := t.outcome(r, time.Now())
	if err != nil && r.status/100 == 2 && o.pause == 0 { // the missing part may have had an error
		return outcome{state: Failed, why: describe(err)}
	}
	return o
}

// request returns the request for these addresses. Its error quotes the URL.
func (t template) request(ctx context.Context, a addresses) (*http.Request, error) {
	url, post := t.fill(a)
	method, contentType := http.MethodPost, "text/plain; charset=utf-8"
	switch {
	case t.post == "":
		method = http.MethodGet
	case json.Valid([]byte(post)):
		contentType = "application/json"
	}
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(post))
	if err != nil {
		return nil, err
	}
	if method == http.MethodPost {
		request.Header.Set("Content-Type", contentType)
	}
	if login := cmp.Or(t.login, request.URL.User); login != nil {
		password, _ := login.Password()
		request.SetBasicAuth(login.Username(), password)
	}
	return request, nil
}

// describe returns the kind of a network error. The error's own text can have the host name, or bytes of the response.
func describe(err error) string {
	prefix := ""
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "proxyconnect" {
		prefix = "proxy: "
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return prefix + "the host name cannot be resolved"
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return prefix + "the server's certificate is not trusted, has expired, or is for another name"
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return prefix + "no response within " + callTimeout.String()
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return prefix + errno.Error()
	}
	return prefix + "the connection has ended without a valid response"
}
