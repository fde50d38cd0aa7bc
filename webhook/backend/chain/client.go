package chain

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// Maximum sizes of responses in bytes. A listing of 100,000 names and their ownership records has about 30 MB.
const (
	maxList   = 256 << 20
	maxFilter = 1 << 20
	maxError  = 2 << 10
)

// call defines a request of the protocol.
type call struct {
	name   string // for metrics and messages
	method string
	path   string
	want   int   // the only successful status
	limit  int64 // maximum size of the response in bytes
}

func negotiation() call { return call{"negotiate", http.MethodGet, "", http.StatusOK, maxFilter} }
func listRecords() call { return call{"records", http.MethodGet, "/records", http.StatusOK, maxList} }
func adjustment() call {
	return call{"adjust", http.MethodPost, "/adjustendpoints", http.StatusOK, maxList}
}
func application() call {
	return call{"apply", http.MethodPost, "/records", http.StatusNoContent, maxError}
}

type client struct {
	config  Config
	base    string // base URL without a final slash
	http    *http.Client
	observe apicall.Observer
	longest atomic.Int64 // size of the longest listing so far, to allocate the buffer for the next one
}

func newClient(c Config, peers *Peers, observe apicall.Observer) (*client, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 8
	if peers.Dial != nil {
		transport.DialContext = peers.Dial
	}
	base := c.URL
	u, _ := url.Parse(c.URL)
	if u == nil {
		return nil, &setting.Error{Field: "url", Want: wantURL("")}
	}
	if u.Scheme == "unix" {
		base = "http://localhost" // only for the Host header; the dialer uses the socket
		transport.Proxy = nil
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", u.Path)
		}
	}

	tlsTransport, err := c.TLS.Transport(transport)
	if err != nil {
		return nil, setting.Under("tls", err)
	}
	return &client{config: c, base: base, observe: observe, http: &http.Client{
		Transport:     tlsTransport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// do sends a request with an optional JSON body, and returns the response's header and body. A response with another status than the
// expected one is a *statusError.
func (c *client) do(ctx context.Context, what call, body any) (http.Header, []byte, error) {
	began := time.Now()
	status, header, answer, err := c.send(ctx, what, body)
	if err != nil {
		status = 0
	}
	c.observe.Saw(what.name, apicall.ResultOf(status, err), time.Since(began))
	if err != nil {
		return nil, nil, &noResponse{err, adviceAfter(err, what, time.Since(began))}
	}
	if status != what.want {
		return nil, nil, &statusError{
			status: status, want: what.want, location: header.Get("Location"), text: excerpt(answer), provider: c.config.Provider,
		}
	}
	return header, answer, nil
}

func (c *client) send(ctx context.Context, what call, body any) (int, http.Header, []byte, error) {
	timeout := c.config.Timeout
	if what == application() || what == listRecords() {
		// Most providers continue to call their service after the client has disconnected. Only waiting longer shows when they have finished.
		timeout *= connectionTimeouts
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, timeoutError(timeout))
	defer cancel()
	req, err := c.request(ctx, what, body)
	if err != nil {
		return 0, nil, nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return 0, nil, nil, contextCause(ctx, err)
	}
	defer resp.Body.Close()

	limit := what.limit
	if resp.StatusCode != what.want {
		limit = maxError
	}
	expectedSize := resp.ContentLength
	if what.limit == maxList {
		expectedSize = max(expectedSize, c.longest.Load())
	}
	answer, err := read(resp, min(expectedSize, limit), limit)
	if err != nil && resp.StatusCode != what.want {
		err = nil // the status is more important than the rest of its text
	}
	return resp.StatusCode, resp.Header, answer, contextCause(ctx, err)
}

func (c *client) request(ctx context.Context, what call, body any) (*http.Request, error) {
	var content io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		content = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, what.method, c.base+what.path, content)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", mediaType)
	}
	if what.want != http.StatusNoContent {
		req.Header.Set("Accept", mediaType)
	}
	if c.config.Username != "" {
		password, err := secret.Password(c.config.Username, c.config.Password, c.config.PasswordFile)
		if err != nil {
			return nil, err
		}
		req.SetBasicAuth(c.config.Username, password)
	}
	return req, nil
}

// read returns the body, up to limit bytes. expectedSize is only used to allocate the buffer.
func read(resp *http.Response, expectedSize, limit int64) ([]byte, error) {
	var b bytes.Buffer
	b.Grow(int(max(expectedSize, 0)) + bytes.MinRead)
	n, err := b.ReadFrom(io.LimitReader(resp.Body, limit+1)) // one more byte shows whether the limit is exceeded
	if err == nil && n > limit {
		err = fmt.Errorf("the answer is longer than %d bytes", limit)
	}
	return b.Bytes()[:min(n, limit)], err
}

// contextCause returns the context's cause instead of err if the context has ended.
func contextCause(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// invalidBody returns the error about a body with unexpected content.
func invalidBody(body []byte, want string, err error) error {
	return fmt.Errorf("the provider's answer is no %s: %w: %q", want, err, excerpt(body))
}

// decodeEach parses a JSON list of endpoints, or null. It handles one endpoint at a time, so that a long list needs less memory.
func decodeEach(body []byte, each func(*endpoint)) error {
	err := decodeList(body, each)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return invalidBody(body, "list of endpoints", err)
	}
	return nil
}

// decodeList is decodeEach without the explanation of errors.
func decodeList(body []byte, each func(*endpoint)) error {
	dec := json.NewDecoder(bytes.NewReader(body))
	begin, err := dec.Token()
	if err != nil {
		return err
	}
	if begin == json.Delim('[') {
		for dec.More() {
			var e endpoint
			if err := dec.Decode(&e); err != nil {
				return err
			}
			each(&e)
		}
		if _, err := dec.Token(); err != nil {
			return err
		}
	} else if begin != nil {
		return errors.New("it is no list")
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("there is more content after the list")
	}
	return nil
}

// excerpt returns the beginning of a text in one line.
func excerpt(b []byte) string {
	const maxBytes = 200
	beginning := strings.ToValidUTF8(string(b[:min(len(b), maxBytes)]), "?")
	text := strings.Join(strings.Fields(beginning), " ")
	if len(b) > maxBytes {
		text += "…"
	}
	return text
}

// negotiate requests the domain filter. It retries after transient errors, because a sidecar may start at the same time.
func (c *client) negotiate(ctx context.Context) (*filter, error) {
	backoff := wait.Backoff{Duration: 200 * time.Millisecond, Factor: 2, Steps: 3}
	for {
		header, body, err := c.do(ctx, negotiation(), nil)
		if err == nil {
			return readFilter(header, body)
		}
		if backoff.Steps == 0 || !isTransient(err) || sleep.For(ctx, backoff.Step()) != nil {
			return nil, err
		}
	}
}

func readFilter(header http.Header, body []byte) (*filter, error) {
	answered := header.Get("Content-Type")
	typ, params, err := mime.ParseMediaType(answered)
	if err != nil || typ+";version="+params["version"] != mediaType {
		return nil, &protocolError{fmt.Errorf("the server is not an external-dns webhook: its media type is %q and must be %q; it responded %q",
			answered, mediaType, excerpt(body))}
	}
	var w wireFilter
	if err := json.Unmarshal(body, &w); err != nil {
		return nil, invalidBody(body, "domain filter", err)
	}
	f, err := w.read()
	if err != nil {
		return nil, &protocolError{err}
	}
	return f, nil
}

// records requests all records of the other webhook.
func (c *client) records(ctx context.Context) ([]byte, error) {
	_, body, err := c.do(ctx, listRecords(), nil)
	if n := int64(len(body)); n > c.longest.Load() {
		c.longest.Store(n)
	}
	return body, err
}

// adjust requests the form in which the endpoints will be stored.
func (c *client) adjust(ctx context.Context, asked []endpoint) ([]endpoint, error) {
	_, body, err := c.do(ctx, adjustment(), asked)
	if err != nil {
		return nil, err
	}
	var answer []endpoint
	err = decodeEach(body, func(e *endpoint) { answer = append(answer, *e) })
	return answer, err
}

func (c *client) apply(ctx context.Context, wanted changes) error {
	_, _, err := c.do(ctx, application(), wanted)
	return err
}

// isTransient reports whether the same request may succeed a moment later: there was no response, or a server error.
func isTransient(err error) bool {
	if answered, ok := errors.AsType[*statusError](err); ok {
		return answered.status >= 500
	}
	return !errors.As(err, new(*protocolError)) && !apicall.Ended(err)
}
