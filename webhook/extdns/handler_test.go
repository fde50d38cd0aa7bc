package extdns_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/extdns"
)

// fake is a Provider with results that a test sets.
type fake struct {
	filter  func() (*endpoint.DomainFilter, error)
	records func(context.Context) ([]*endpoint.Endpoint, error)
	adjust  func(context.Context, []*endpoint.Endpoint) ([]*endpoint.Endpoint, error)
	apply   func(context.Context, *plan.Changes) error
}

func (f *fake) Filter(bool) (*endpoint.DomainFilter, error) {
	if f.filter == nil {
		return endpoint.NewDomainFilter([]string{"example.org"}), nil
	}
	return f.filter()
}

func (f *fake) Records(ctx context.Context, ownersAsLabels bool) (_ []byte, err error) {
	records := []*endpoint.Endpoint{endpoint.NewEndpoint("www.example.org", "A", "192.0.2.1")}
	if f.records != nil {
		records, err = f.records(ctx)
	}
	if ownersAsLabels {
		return []byte("with labels"), err
	}
	return extdns.Encode(slices.Values(records), 0), err
}

// AdjustParts responds with each part as it arrives. Then it adds the result of adjust.
func (f *fake) AdjustParts(ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint)) error {
	for part, err := range parts {
		if err != nil {
			return err
		}
		respond(part)
	}
	if f.adjust == nil {
		return nil
	}
	more, err := f.adjust(ctx, nil)
	respond(more)
	return err
}

func handler(p extdns.Provider, o extdns.Options) http.Handler {
	return extdns.Handler(p, o, slog.New(slog.DiscardHandler))
}

func request(method, path, body string, header ...string) *http.Request {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	if method == http.MethodPost {
		r.Header.Set("Content-Type", extdns.MediaType)
	}
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	return r
}

func do(h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestRequestsGetTheirStatusAndBody(t *testing.T) {
	failing := errors.New("the server 192.0.2.53:53 is unreachable")
	broken := &fake{
		filter:  func() (*endpoint.DomainFilter, error) { return nil, failing },
		records: func(context.Context) ([]*endpoint.Endpoint, error) { return nil, failing },
		adjust:  func(context.Context, []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) { return nil, failing },
		apply:   func(context.Context, *plan.Changes) error { return failing },
	}

	for _, c := range []struct {
		name     string
		provider *fake
		request  *http.Request
		status   int
		body     string // expected part of the response
	}{
		{"negotiate", &fake{}, request("GET", "/", "", "Accept", extdns.MediaType), 200, `{"include":["example.org"]}`},
		{"negotiate without Accept", &fake{}, request("GET", "/", ""), 200, `include`},
		{"negotiate as a browser", &fake{}, request("GET", "/", "", "Accept", "text/html,*/*;q=0.8"), 200, `include`},
		{
			"negotiate another version", &fake{}, request("GET", "/", "", "Accept", "application/external.dns.webhook+json;version=2"), 406,
			"version=1",
		},
		{
			"negotiate several versions", &fake{},
			request("GET", "/", "", "Accept", "application/external.dns.webhook+json;version=2, "+extdns.MediaType), 200, "include",
		},
		{"negotiate too early", broken, request("GET", "/", ""), 503, failing.Error()},
		{
			"records", &fake{}, request("GET", "/records", "", "Accept", extdns.MediaType), 200,
			`[{"dnsName":"www.example.org","targets":["192.0.2.1"],"recordType":"A"}]`,
		},
		{"records fail", broken, request("GET", "/records", ""), 503, failing.Error()},
		{"adjust", &fake{}, request("POST", "/adjustendpoints", `[{"dnsName":"a"}]`), 200, `[{"dnsName":"a"}]`},
		{"adjust nothing", &fake{}, request("POST", "/adjustendpoints", `[]`), 200, `[]`},
		{
			"adjust with an unknown member", &fake{}, request("POST", "/adjustendpoints", `[{"dnsName":"a","new":{"x":[1]}}]`), 200,
			`[{"dnsName":"a"}]`,
		},
		{"adjust fails", broken, request("POST", "/adjustendpoints", `[]`), 503, failing.Error()},
		{"adjust malformed", &fake{}, request("POST", "/adjustendpoints", `[{"dnsName":`), 400, "malformed"},
		{"adjust without body", &fake{}, request("POST", "/adjustendpoints", ``), 400, "malformed"},
		{"adjust of another type", &fake{}, request("POST", "/adjustendpoints", `[]`, "Content-Type", "text/plain"), 415, extdns.MediaType},
		{"adjust without a type", &fake{}, request("POST", "/adjustendpoints", `[]`, "Content-Type", ""), 415, extdns.MediaType},
		{
			"type with a space", &fake{},
			request("POST", "/adjustendpoints", `[]`, "Content-Type", "application/external.dns.webhook+json; version=1"), 200, "[]",
		},
		{"apply", &fake{}, request("POST", "/records", `{"create":[{"dnsName":"a"}]}`), 204, ""},
		{"apply nothing", &fake{}, request("POST", "/records", `{}`), 204, ""},
		{"apply fails", broken, request("POST", "/records", `{}`), 503, failing.Error()},
		{"apply malformed", &fake{}, request("POST", "/records", `[]`), 400, "malformed"},
		{"too large", &fake{}, request("POST", "/records", strings.Repeat(" ", 9000)), 503, "9000 bytes, more than the 8000 allowed"},
		{"too many", &fake{}, request("POST", "/adjustendpoints", strings.Repeat(" ", 2000)), 503, "2000 bytes, more than the 1000 allowed"},
		{"unknown path", &fake{}, request("GET", "/healthz", ""), 404, "GET /records"},
		{"unknown method", &fake{}, request("DELETE", "/records", ""), 405, "GET /records"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := do(handler(c.provider, extdns.Options{MaxBody: 1000}), c.request)
			if w.Code != c.status || !strings.Contains(w.Body.String(), c.body) {
				t.Errorf("got %d %q, want %d with %q", w.Code, w.Body.String(), c.status, c.body)
			}
			if got := w.Header().Get("Content-Type"); c.status == 200 && got != extdns.MediaType {
				t.Errorf("content type %q", got)
			}
			if c.status == 204 && w.Body.Len() != 0 {
				t.Errorf("204 with body %q", w.Body.String())
			}
		})
	}
}

func TestDomainFilterIsEncoded(t *testing.T) {
	for want, filter := range map[string]*endpoint.DomainFilter{
		`{"include":["a.org"],"exclude":["x.a.org"]}`: endpoint.NewDomainFilterWithExclusions([]string{"a.org"}, []string{"x.a.org"}),
		`{}`: endpoint.NewDomainFilter(nil),
	} {
		p := &fake{filter: func() (*endpoint.DomainFilter, error) { return filter, nil }}
		if w := do(handler(p, extdns.Options{}), request("GET", "/", "")); w.Body.String() != want {
			t.Errorf("got %s, want %s", w.Body.String(), want)
		}
	}
}

func TestPanicIsATemporaryError(t *testing.T) {
	p := &fake{adjust: func(context.Context, []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) { panic("ouch") }}
	w := do(handler(p, extdns.Options{}), request("POST", "/adjustendpoints", `[]`))
	if w.Code != 503 || !strings.Contains(w.Body.String(), "ouch") {
		t.Errorf("got %d %q", w.Code, w.Body.String())
	}
}

func TestResponseIsSentBeforeExternalDNSTimesOut(t *testing.T) {
	for _, usesContext := range []bool{true, false} {
		t.Run(fmt.Sprintf("provider uses its context: %v", usesContext), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				release := make(chan struct{})
				p := &fake{records: func(ctx context.Context) ([]*endpoint.Endpoint, error) {
					if usesContext {
						<-ctx.Done()
						return nil, context.Cause(ctx)
					}
					<-release
					return nil, nil
				}}
				start := time.Now()
				w := do(handler(p, extdns.Options{}), request("GET", "/records", ""))
				if took := time.Since(start); w.Code != 503 || took >= 15*time.Second { // external-dns's timeout
					t.Errorf("got %d after %v", w.Code, took)
				}
				if !strings.Contains(w.Body.String(), "13s") {
					t.Errorf("the body %q does not mention the limit", w.Body.String())
				}
				close(release)
				synctest.Wait()
			})
		})
	}
}

func TestBasicAuthRejectsWrongCredentials(t *testing.T) {
	h := handler(&fake{}, extdns.Options{User: "ed", Password: "secret"})
	for _, c := range []struct {
		user, password string
		status         int
	}{{"ed", "secret", 200}, {"ed", "wrong", 401}, {"other", "secret", 401}, {"", "", 401}} {
		r := request("GET", "/records", "")
		if c.user != "" {
			r.SetBasicAuth(c.user, c.password)
		}
		w := do(h, r)
		asksForCredentials := w.Header().Get("WWW-Authenticate") != ""
		if w.Code != c.status {
			t.Errorf("%s:%s: got %d, want %d", c.user, c.password, w.Code, c.status)
		}
		if want := w.Code == http.StatusUnauthorized; asksForCredentials != want {
			t.Errorf("%s:%s: got %d with the headers %v", c.user, c.password, w.Code, w.Header())
		}
	}
}

// Below /labels, GET /records returns the owners as labels. All other calls are the same.
func TestLabelledRecordsHaveTheirOwnPath(t *testing.T) {
	eps := []*endpoint.Endpoint{endpoint.NewEndpoint("a.example.org", "A", "192.0.2.1")}
	h := handler(&fake{
		records: func(context.Context) ([]*endpoint.Endpoint, error) { return eps, nil },
		adjust:  func(_ context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) { return in, nil },
	}, extdns.Options{})
	for path, want := range map[string]string{"/records": "a.example.org", "/labels/records": "with labels"} {
		if got := do(h, request("GET", path, "")).Body.String(); !strings.Contains(got, want) {
			t.Errorf("GET %s: %s, want %s", path, got, want)
		}
	}
	if w := do(h, request("GET", "/labels", "")); w.Code != http.StatusOK {
		t.Errorf("negotiation: %d %s", w.Code, w.Body)
	}

	const body = `[{"dnsName":"a.example.org","targets":["192.0.2.1"],"recordType":"A"}]`
	if w := do(h, request("POST", "/labels/adjustendpoints", body)); strings.TrimSpace(w.Body.String()) != body {
		t.Errorf("adjusted to %s", w.Body)
	}
	if w := do(h, request("POST", "/labels/records", "{}")); w.Code != http.StatusNoContent {
		t.Errorf("applied with %d", w.Code)
	}
}

// The log has a warning before a response is too large for external-dns, which would exit.
func TestLargeResponseIsLoggedOnce(t *testing.T) {
	const threshold = 24 << 20 // three quarters of external-dns's limit
	warningsBySize := map[int]int{threshold - 1000: 0, threshold: 1}
	for size, want := range warningsBySize {
		records := []*endpoint.Endpoint{{DNSName: strings.Repeat("a", size)}}
		var log bytes.Buffer
		h := extdns.Handler(&fake{records: func(context.Context) ([]*endpoint.Endpoint, error) { return records, nil }},
			extdns.Options{}, slog.New(slog.NewTextHandler(&log, nil)))
		for range 3 {
			do(h, request("GET", "/records", ""))
		}
		if got := strings.Count(log.String(), "--webhook-provider-max-body-size"); got != want {
			t.Errorf("%d bytes cause %d warnings, want %d:\n%s", size, got, want, log.String())
		}
	}
}

func TestEveryCallIsObserved(t *testing.T) {
	var seen []string
	o := extdns.Options{Observe: func(call string, status int, took time.Duration) {
		if took < 0 {
			t.Errorf("took %v", took)
		}
		seen = append(seen, fmt.Sprintf("%s %d", call, status))
	}}
	h := handler(&fake{}, o)
	do(h, request("GET", "/", ""))
	do(h, request("POST", "/records", "{}"))
	do(h, request("POST", "/adjustendpoints", "x"))
	do(h, request("GET", "/x", ""))
	if got := strings.Join(seen, ", "); got != "negotiate 200, apply 204, adjust 400, other 404" {
		t.Errorf("observed %s", got)
	}
}

// A body that is shorter than its Content-Length is a temporary error, because the connection was interrupted.
func TestTruncatedBodyIsATemporaryError(t *testing.T) {
	var called atomic.Bool
	p := &fake{adjust: func(_ context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
		called.Store(true)
		return in, nil
	}}
	server := httptest.NewServer(handler(p, extdns.Options{}))
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = fmt.Fprintf(conn, "POST /adjustendpoints HTTP/1.1\r\nHost: x\r\nContent-Type: %s\r\nContent-Length: 100\r\n\r\n"+
		"[{\"dnsName\":\"a\"}]", extdns.MediaType)
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusServiceUnavailable || called.Load() {
		t.Errorf("status %d, provider called: %v", answer.StatusCode, called.Load())
	}
}

// A client that is still sending a body far above the limit gets the response, not a connection reset.
func TestHugeBodyIsAnswered(t *testing.T) {
	server := httptest.NewServer(handler(&fake{}, extdns.Options{MaxBody: 1 << 20}))
	defer server.Close()
	for _, chunked := range []bool{false, true} {
		var body io.Reader = bytes.NewReader(bytes.Repeat([]byte{' '}, 100<<20))
		if chunked {
			body = io.MultiReader(body) // hides the length from net/http
		}
		answer, err := http.Post(server.URL+"/records", extdns.MediaType, body)
		if err != nil {
			t.Fatalf("chunked %v: %v", chunked, err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		switch {
		case err != nil:
			t.Errorf("chunked %v: %v", chunked, err)
		case answer.StatusCode != http.StatusServiceUnavailable:
			t.Errorf("chunked %v: status %d", chunked, answer.StatusCode)
		case !strings.Contains(string(text), "104857600 bytes"):
			t.Errorf("chunked %v: %q lacks the size of the body", chunked, text)
		}
	}
}

func TestLongErrorsAreShortened(t *testing.T) {
	p := &fake{apply: func(context.Context, *plan.Changes) error { return errors.New(strings.Repeat("é", 100_000)) }}
	w := do(handler(p, extdns.Options{}), request("POST", "/records", "{}"))
	if w.Code != 503 || w.Body.Len() > 2100 { // the text is cut at 2000
		t.Errorf("status %d, %d bytes", w.Code, w.Body.Len())
	}
}

// After a wait that is longer than the budget, the records can only be listed if the budget begins again.
func TestBudgetAfterWait(t *testing.T) {
	for afterWait, want := range map[bool]int{false: 503, true: 200} {
		synctest.Test(t, func(t *testing.T) {
			p := &fake{records: func(ctx context.Context) ([]*endpoint.Endpoint, error) { return nil, ctx.Err() }}
			options := extdns.Options{BudgetAfterWait: afterWait, Wait: func(context.Context) { time.Sleep(time.Hour) }}
			if w := do(handler(p, options), request("GET", "/records", "", "Accept", extdns.MediaType)); w.Code != want {
				t.Errorf("BudgetAfterWait %t: status %d, want %d", afterWait, w.Code, want)
			}
		})
	}
}
