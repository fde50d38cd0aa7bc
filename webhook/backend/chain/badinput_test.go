package chain_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

// maxErrorLength is the length in bytes up to which an error message counts as short.
const maxErrorLength = 700

// calls maps each request of the protocol to a call of the backend that sends it.
func calls() map[string]func(context.Context, *chain.Backend) error {
	www := rrset("www.zone.example", "A", time.Minute, "192.0.2.1")
	return map[string]func(context.Context, *chain.Backend) error{
		"GET /": func(ctx context.Context, b *chain.Backend) error {
			zones, err := b.Zones(ctx)
			return mentionResults(len(zones), err)
		},
		"GET /records": func(ctx context.Context, b *chain.Backend) error {
			sets, err := b.List(ctx, zone)
			return mentionResults(len(sets), err)
		},
		"POST /adjustendpoints": func(ctx context.Context, b *chain.Backend) error {
			sets, err := b.Adjust(ctx, zone, []backend.RRset{www})
			return mentionResults(len(sets), err)
		},
		"POST /records": func(ctx context.Context, b *chain.Backend) error {
			return b.Apply(ctx, zone, []backend.Change{{New: &www}})
		},
	}
}

// mentionResults returns err, and adds to its text if the failed call has also returned n results.
func mentionResults(n int, err error) error {
	if err != nil && n != 0 {
		return fmt.Errorf("a result of %d together with %w", n, err)
	}
	return err
}

func peerForZone() *chaintest.Peer {
	p := chaintest.New()
	p.Filter = `{"include":["zone.example"]}`
	return p
}

// misbehaving returns a peer that lets do respond to one call, such as "GET /records".
func misbehaving(call string, do http.HandlerFunc) *chaintest.Peer {
	p := peerForZone()
	p.Replace = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method+" "+r.URL.Path != call {
			return false
		}
		do(w, r)
		return true
	}
	return p
}

func text(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", chaintest.MediaType)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func kindOfUnexpectedStatus(status int) backend.Kind {
	switch {
	case status == 401 || status == 403 || status == 407:
		return backend.Denied
	case status == 408 || status == 425 || status == 429 || status >= 500 || status < 300:
		return backend.Temporary
	}
	return backend.Rejected
}

func successStatusOf(call string) int {
	if call == "POST /records" {
		return http.StatusNoContent
	}
	return http.StatusOK
}

// callInSimulatedTime makes one call of a new backend for the peer, and returns its error.
func callInSimulatedTime(t *testing.T, peer http.Handler, do func(context.Context, *chain.Backend) error) (result error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		listener := make(apicalltest.Pipes)
		server := &http.Server{Handler: peer, ReadHeaderTimeout: time.Minute}
		go func() { _ = server.Serve(listener) }() // Close ends Serve.
		defer func() { _ = server.Close() }()
		peers := &chain.Peers{Dial: listener.Dial}
		b, err := peers.New(chain.Config{Provider: "fake"}, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		result = do(t.Context(), b)
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return result
}

// All unexpected statuses for all calls: the error has the correct kind, and there is no result.
func TestUnexpectedStatusesAreClassified(t *testing.T) {
	t.Parallel()
	for status := 200; status < 600; status++ {
		if http.StatusText(status) == "" {
			continue
		}
		want := kindOfUnexpectedStatus(status)
		for call, do := range calls() {
			if status == successStatusOf(call) {
				continue
			}
			if call == "GET /" && status >= 500 {
				continue // repeated, see TestNegotiationIsRepeated
			}
			err := callInSimulatedTime(t, misbehaving(call, text(status, "because")), do) // A write waits for 30 s after a 504.
			if err == nil || backend.KindOf(err) != want {
				t.Errorf("%s answered with %d: %v, want %s", call, status, err, want)
			} else if status != http.StatusNotModified && !strings.Contains(err.Error(), fmt.Sprint(status)) {
				t.Errorf("%s answered with %d: the error does not say so: %v", call, status, err)
			}
		}
	}
}

// Successful responses with invalid bodies.
func TestInvalidBodiesAreTemporaryErrors(t *testing.T) {
	t.Parallel()
	for name, body := range map[string]string{
		"nothing":            "",
		"a page":             "<!DOCTYPE html><html>Sign in</html>",
		"a cut list":         `[{"dnsName":"www.zone.example","recordType":"A","targets":["192.0.2.1"]},{"dnsN`,
		"a list and more":    `[]{"error":"late"}`,
		"another kind":       `"zone.example"`,
		"a number":           `5`,
		"bytes":              "\x00\xff\xfe",
		"TTL of letters":     `[{"dnsName":"www.zone.example","recordTTL":"soon"}]`,
		"objects as targets": `[{"dnsName":"www.zone.example","targets":[{}]}]`,
		"deep":               strings.Repeat("[", 100_000),
	} {
		for call, do := range calls() {
			if call == "POST /records" {
				continue // its response has no body
			}
			p := misbehaving(call, text(200, body))
			b := open(t, chain.Config{URL: serve(t, p)})
			err := do(t.Context(), b)
			isTemporary := err != nil && backend.KindOf(err) == backend.Temporary
			if !isTemporary || len(err.Error()) > maxErrorLength {
				t.Errorf("%s answered with %s: %v, want a temporary error, and a short one", call, name, err)
			}

			p.Do(func() { p.Replace = nil })
			if err := do(t.Context(), b); err != nil {
				t.Errorf("%s afterwards: %v", call, err)
			}
		}
	}
}

func TestAServerWithAnotherMediaTypeIsRejected(t *testing.T) {
	t.Parallel()
	for _, answered := range []string{"", "text/html; charset=utf-8", "application/json", "application/external.dns.webhook+json",
		"application/external.dns.webhook+json;version=2", "nonsense/"} {
		p := misbehaving("GET /", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", answered)
			_, _ = io.WriteString(w, "<html>Welcome</html>")
		})
		b := open(t, chain.Config{URL: serve(t, p)})
		for call, do := range calls() {
			if call == "POST /adjustendpoints" {
				continue // Adjust does not negotiate, so it does not see the media type
			}
			err := do(t.Context(), b)
			if backend.KindOf(err) != backend.Rejected || !strings.Contains(err.Error(), "Welcome") || !strings.Contains(err.Error(), "version=1") {
				t.Errorf("%s when %q answers: %v", call, answered, err)
			}
		}
		if got := p.Requests(); got["POST /records"]+got["GET /records"] != 0 {
			t.Errorf("%q was asked for more: %v", answered, got)
		}
	}
}

func TestAMediaTypeMayBeSpelledFreely(t *testing.T) {
	t.Parallel()
	p := misbehaving("GET /", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "Application/external.dns.webhook+json; version=1")
		_, _ = io.WriteString(w, "{}")
	})
	list(t, open(t, chain.Config{URL: serve(t, p)}), zone)
}

func TestResponsesAreReadUpToALimit(t *testing.T) {
	t.Parallel()
	endless := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", chaintest.MediaType)
		block := []byte(strings.Repeat(" ", 1<<20))
		for {
			if _, err := w.Write(block); err != nil {
				return
			}
		}
	}
	// Only the beginning of an error response is read.
	refusal := func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		endless(w, r)
	}
	for call, do := range calls() {
		// An endless successful response is only tried for the negotiation. Listings use the same code, with a limit that takes long to reach.
		if call == "GET /" {
			b := open(t, chain.Config{URL: serve(t, misbehaving(call, endless))})
			if err := do(t.Context(), b); backend.KindOf(err) != backend.Temporary || !strings.Contains(err.Error(), "longer than") {
				t.Errorf("%s answered without end: %v", call, err)
			}
		}

		b := open(t, chain.Config{URL: serve(t, misbehaving(call, refusal))})
		if err := do(t.Context(), b); backend.KindOf(err) != backend.Denied || len(err.Error()) > maxErrorLength {
			t.Errorf("%s refused without end: %v", call, err)
		}
	}
}

// hang does not respond until the client has disconnected.
func hang(_ http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body) // otherwise the closed connection is not detected
	<-r.Context().Done()
}

func TestConnectionErrorsAreClassified(t *testing.T) {
	t.Parallel()
	hanging := peerForZone()
	hanging.Replace = func(w http.ResponseWriter, r *http.Request) bool {
		hang(w, r)
		return true
	}
	resetting := peerForZone()
	resetting.Replace = func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) }
	plain := serve(t, chaintest.New())
	secure := httptest.NewUnstartedServer(chaintest.New())
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	t.Cleanup(secure.Close)
	for name, c := range map[string]chain.Config{
		"connection refused":    {URL: "http://127.0.0.1:1"},
		"no such socket":        {URL: "unix://" + t.TempDir() + "/none.sock"},
		"hanging":               {URL: serve(t, hanging), Timeout: 50 * time.Millisecond},
		"closing":               {URL: serve(t, resetting)},
		"TLS to a plain server": {URL: strings.Replace(plain, "http:", "https:", 1)},
		"plain to a TLS server": {URL: strings.Replace(secure.URL, "https:", "http:", 1)},
		"untrusted certificate": {URL: secure.URL},
		"password file is gone": {URL: plain, Username: "u", PasswordFile: "/no/such/file"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := backend.Temporary
			switch name {
			case "plain to a TLS server":
				want = backend.Rejected // Go's servers respond with 400 to this
			case "untrusted certificate":
				want = backend.Denied
			}
			var all sync.WaitGroup // the calls run concurrently, because failed negotiations are retried with delays
			for call, do := range calls() {
				b := open(t, c)
				all.Go(func() {
					if err := do(t.Context(), b); err == nil || backend.KindOf(err) != want {
						t.Errorf("%s: %v, want %s", call, err, want)
					}
				})
			}
			all.Wait()
		})
	}
}

func TestCallsToAHangingPeerEndWithTheirContext(t *testing.T) {
	t.Parallel()
	for call, do := range calls() {
		b := open(t, chain.Config{URL: serve(t, misbehaving(call, hang)), Timeout: time.Hour})
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		if err := do(ctx, b); err == nil || backend.KindOf(err) != backend.Temporary {
			t.Errorf("%s that hangs: %v, want a temporary error", call, err)
		}
		cancel()
	}
}

func TestZonesOutsideTheFilterAreRejected(t *testing.T) {
	t.Parallel()
	www := rrset("www.example.org", "A", 0, "192.0.2.1")
	for filter, served := range map[string]bool{
		`{}`:                                        true,
		`null`:                                      true,
		`{"include":["example.org"]}`:               true,
		`{"include":["org."]}`:                      true,
		`{"include":[".example.org"]}`:              true,
		`{"filters":["example.org"]}`:               true,
		`{"regexInclude":"example"}`:                true,
		`{"exclude":["sub.example.org"]}`:           true,
		`{"include":["example.net","example.com"]}`: false,
		`{"filters":["example.net"]}`:               false,
		`{"include":["www.example.org"]}`:           false,
		`{"include":["ample.org"]}`:                 false,
		`{"exclude":["example.org"]}`:               false,
		`{"include":["org"],"exclude":["org"]}`:     false,
		`{"include":["not a name"]}`:                false,
		`{"regexInclude":"("}`:                      false,
		`{"regexInclude":"x","include":["y"]}`:      false,
	} {
		p := chaintest.New()
		p.Filter = filter
		b := open(t, chain.Config{URL: serve(t, p)})
		_, listErr := b.List(t.Context(), "example.org")
		applyErr := b.Apply(t.Context(), "example.org", []backend.Change{{New: &www}})
		for _, err := range []error{listErr, applyErr} {
			isAsExpected := err == nil
			if !served {
				isAsExpected = err != nil && backend.KindOf(err) == backend.Rejected
			}
			if !isAsExpected {
				t.Errorf("filter %s: %v, served should be %v", filter, err, served)
			}

			for _, e := range backend.Errors(err) {
				if e.Zone != "example.org" || e.Key != (backend.Key{}) {
					t.Errorf("filter %s: the error is not about the zone: %v", filter, e)
				}
			}
		}
		if strings.Contains(filter, "example.net") && !strings.Contains(listErr.Error(), "example.net") {
			t.Errorf("the error does not say what is served: %v", listErr)
		}
	}
}

func TestAZoneAddedToTheFilterIsFoundAtOnce(t *testing.T) {
	t.Parallel()
	p := chaintest.New()
	p.Filter = `{"include":["old.example"]}`
	b := open(t, chain.Config{URL: serve(t, p)})
	list(t, b, "old.example")
	if _, err := b.List(t.Context(), "new.example"); backend.KindOf(err) != backend.Rejected {
		t.Errorf("a zone that is not there: %v", err)
	}
	p.Do(func() { p.Filter = `{"include":["old.example","new.example"]}` })
	list(t, b, "new.example")
}

func TestZonesAreThoseOfTheFilter(t *testing.T) {
	t.Parallel()
	for filter, want := range map[string]string{
		`{"include":["b.example","A.example.",".b.example"],"exclude":["x.a.example"]}`: "a.example b.example",
		`{"filters":["münchen.example"]}`:                                               "xn--mnchen-3ya.example",
		`{}`:                                                                            "rejected: set zones",
		`{"regexInclude":"example"}`:                                                    "rejected: set zones",
		`{"exclude":["a.example"]}`:                                                     "rejected: set zones",
	} {
		p := chaintest.New()
		p.Filter = filter
		zones, err := open(t, chain.Config{URL: serve(t, p)}).Zones(t.Context())
		got := strings.Join(zones, " ")
		if err != nil {
			got = backend.KindOf(err).String()
			if strings.Contains(err.Error(), "set zones") {
				got += ": set zones"
			}
		}
		if got != want {
			t.Errorf("filter %s: zones %q, want %q (%v)", filter, got, want, err)
		}
	}
}
