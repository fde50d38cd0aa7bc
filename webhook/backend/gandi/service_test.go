package gandi_test

import (
	"context"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// requireError checks the kind of an error, and that it contains these texts.
func requireError(t *testing.T, what string, err error, kind backend.Kind, want ...string) {
	t.Helper()
	if err == nil || backend.KindOf(err) != kind {
		t.Errorf("%s: %v, want a %s failure", what, err, kind)
		return
	}
	for _, w := range want {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%s: %q, want it to contain %q", what, err, w)
		}
	}
}

func TestCredentials(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}, ReadToken: "reader", SharingID: "ours"})
	file := filepath.Join(t.TempDir(), "secret")
	write := func(content string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	tryList := func(b *gandi.Backend) error {
		_, err := b.List(t.Context(), zone)
		return err
	}

	if err := tryList(openBackend(t, s, gandi.Config{APIKey: ganditest.APIKey, SharingID: "ours"})); err != nil || s.Sharing() != "ours" {
		t.Errorf("with an API key and a sharing id: %v, sharing id %q", err, s.Sharing())
	}
	requireError(t, "a wrong token", tryList(openBackend(t, s, gandi.Config{PersonalAccessToken: "wrong"})), backend.Denied,
		"gandi: list example.org: the API key or token is not accepted (401 Unauthorized)", "your access token has expired")
	requireError(t, "a wrong key", tryList(openBackend(t, s, gandi.Config{APIKey: "wrong"})), backend.Denied, "401")

	byFile := openBackend(t, s, gandi.Config{PersonalAccessTokenFile: file})
	requireError(t, "no file", tryList(byFile), backend.Denied, "read the personal access token", "no such file")
	write(" \n")
	requireError(t, "an empty file", tryList(byFile), backend.Denied, "holds no personal access token")
	write(ganditest.Token + "\n")
	if err := tryList(byFile); err != nil {
		t.Errorf("a token that came later: %v", err)
	}

	write(ganditest.APIKey)
	if err := tryList(openBackend(t, s, gandi.Config{APIKeyFile: file})); err != nil {
		t.Errorf("an API key in a file: %v", err)
	}
	s.Expire(true)
	write(ganditest.Token)
	requireError(t, "an expired token", tryList(byFile), backend.Denied, "the token has expired or lacks a permission (403 Forbidden)")

	s.Expire(false)
	if err := tryList(byFile); err != nil {
		t.Errorf("a token that is valid again: %v", err)
	}
}

// Only few changes are tried.
func TestTokenWithoutPermissionToWrite(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}, ReadToken: "reader"})
	b := openBackend(t, s, gandi.Config{PersonalAccessToken: "reader"})
	var hosts []backend.RRset
	for i := range 200 {
		twoLetters := string(rune('a'+i/26)) + string(rune('a'+i%26))
		hosts = append(hosts, rr(twoLetters+"."+zone, "A", 5*time.Minute, "192.0.2.1"))
	}
	err := b.Apply(t.Context(), zone, create(hosts...))
	requireError(t, "without permission to write", err, backend.Denied, "403")
	if named := len(backend.Errors(err)); named != len(hosts) {
		t.Errorf("%d RRsets are named, want all %d", named, len(hosts))
	}
	if n := s.Requests()["POST records"]; n > 50 { // only the first concurrent requests, with some room
		t.Errorf("%d writes were tried", n)
	}
}

func TestZones(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone, "b.example.org"}})
	s.Put(zone, ganditest.Record{Name: "x.a.b", Type: "A", TTL: 300, Values: []string{"192.0.2.99"}})
	s.Put("b.example.org", ganditest.Record{Name: "x.a", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	s.Put("b.example.org", ganditest.Record{Name: "y", Type: "A", TTL: 300, Values: []string{"192.0.2.2"}})
	b := openBackend(t, s, gandi.Config{})
	if got := names(list(t, b, "a.b.example.org")); !cmp.Equal(got, []string{"x.a.b.example.org A"}) {
		t.Errorf("the longest domain holds the zone, and only what is in the zone is listed: %v", got)
	}

	_, err := b.List(t.Context(), "home.example.net")
	requireError(t, "an unknown zone", err, backend.Rejected,
		"gandi: list home.example.net: the account has neither home.example.net nor a domain above it in LiveDNS")
	s.AddDomain("example.net")
	if got := list(t, b, "home.example.net"); len(got) != 0 {
		t.Errorf("a domain that is new lists %v", got)
	}

	s.RemoveDomain("example.net")
	_, err = b.List(t.Context(), "home.example.net")
	requireError(t, "a deleted domain", err, backend.Rejected, "404")
	_, err = b.List(t.Context(), "home.example.net")
	requireError(t, "the same, looked up again", err, backend.Rejected, "the account has neither")

	list(t, b, zone) // the backend now knows the domain
	s.RemoveDomain(zone)
	err = b.Apply(t.Context(), zone, create(rr("www."+zone, "A", noTTL, "192.0.2.1")))
	requireError(t, "a write to a deleted domain", err, backend.Rejected,
		"gandi: apply example.org: www.example.org A: refused (404 Not Found)")
}

// All changes are made, although some requests fail or lose their response.
func TestTemporaryFailures(t *testing.T) {
	t.Parallel()
	www := "www." + zone
	old := rr(www, "A", 5*time.Minute, "192.0.2.1")
	for name, fault := range map[string]func(*ganditest.Server){
		"failing":          func(s *ganditest.Server) { s.Fail(2, http.StatusServiceUnavailable) },
		"a write failing":  func(s *ganditest.Server) { s.FailWrites(1, 1, http.StatusInternalServerError) },
		"a gateway's page": func(s *ganditest.Server) { s.Break(1) },
		"replies lost":     func(s *ganditest.Server) { s.LoseReply(2) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, b := startWithRecords(t, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}},
				ganditest.Record{Name: "gone", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}},
				ganditest.Record{Name: "alias", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
			list(t, b, zone)
			fault(s)
			apply(t, b, update(old, rr(www, "A", 5*time.Minute, "192.0.2.2")),
				createOne(rr("new."+zone, "A", 5*time.Minute, "192.0.2.3")),
				removeOne(rr("gone."+zone, "A", noTTL, "192.0.2.1")),
				removeOne(rr("alias."+zone, "A", noTTL, "192.0.2.1")), createOne(rr("alias."+zone, "CNAME", 5*time.Minute, www)))
			requireRecords(t, s, "alias CNAME 300 www.example.org.", "new A 300 192.0.2.3", "www A 300 192.0.2.2")

			fault(s)
			if got := names(list(t, b, zone)); len(got) != 3 {
				t.Errorf("listed %v", got)
			}
		})
	}
}

// The errors are temporary and contain the reason, and other changes are made.
func TestPersistentFailures(t *testing.T) {
	t.Parallel()
	shortContext := func(t *testing.T) context.Context {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 1200*time.Millisecond)
		t.Cleanup(cancel)
		return ctx
	}
	t.Run("throttled for a minute", func(t *testing.T) {
		t.Parallel()
		s, b := startWithRecords(t)
		list(t, b, zone)
		s.Throttle(100, time.Minute)
		_, err := b.List(shortContext(t), zone)
		requireError(t, "list", err, backend.Temporary)
		err = b.Apply(shortContext(t), zone, create(rr("www."+zone, "A", noTTL, "192.0.2.1")))
		requireError(t, "apply", err, backend.Temporary, "www.example.org A: throttled (429 Too Many Requests)")
	})
	t.Run("hanging", func(t *testing.T) {
		t.Parallel()
		s, b := startWithRecords(t)
		list(t, b, zone)
		s.Hang(100, time.Minute)
		err := b.Apply(shortContext(t), zone, create(rr("www."+zone, "A", noTTL, "192.0.2.1")))
		requireError(t, "apply", err, backend.Temporary, "no response before the timeout", "deadline exceeded")
	})
	t.Run("connection refused", func(t *testing.T) {
		t.Parallel()
		s, b := startWithRecords(t)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		err := b.Apply(shortContext(t), zone, create(rr("www."+zone, "A", noTTL, "192.0.2.1")))
		requireError(t, "apply", err, backend.Temporary)
	})
	t.Run("another service", func(t *testing.T) {
		t.Parallel()
		other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>hello") }))
		t.Cleanup(other.Close)
		b, err := gandi.New(gandi.Config{PersonalAccessToken: "x", Endpoint: other.URL}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		_, err = b.List(t.Context(), zone)
		requireError(t, "list", err, backend.Temporary, "the answer is not what the API documents")
	})
	t.Run("a record the service refuses", func(t *testing.T) {
		t.Parallel()
		s, b := startWithRecords(t)
		err := b.Apply(t.Context(), zone, create(rr("bad."+zone, "MX", noTTL, "10 192.0.2.1"), rr("good."+zone, "A", noTTL, "192.0.2.1")))
		requireError(t, "apply", err, backend.Rejected,
			"bad.example.org MX: refused (400 Bad Request): rrset_values: '10 192.0.2.1.': invalid hostname")
		requireRecords(t, s, "good A 300 192.0.2.1")
	})
	t.Run("an aborted answer", func(t *testing.T) {
		t.Parallel()
		other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, `[{"rrset_name":"www",`)
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}))
		t.Cleanup(other.Close)
		b, err := gandi.New(gandi.Config{PersonalAccessToken: "x", Endpoint: other.URL, Timeout: 300 * time.Millisecond}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		_, err = b.List(t.Context(), zone)
		requireError(t, "list", err, backend.Temporary, "not complete within 300ms")
	})
}

func TestTLS(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	secure := httptest.NewUnstartedServer(s)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0) // the client reports the untrusted certificate
	secure.StartTLS()
	t.Cleanup(secure.Close)
	b := openBackend(t, s, gandi.Config{Endpoint: secure.URL})
	_, err := b.List(t.Context(), zone)
	requireError(t, "an unknown authority", err, backend.Denied, "certificate")

	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	b = openBackend(t, s, gandi.Config{Endpoint: secure.URL + "/", TLS: clienttls.Files{CAFile: ca}})
	if _, err := b.List(t.Context(), zone); err != nil {
		t.Errorf("a trusted authority: %v", err)
	}

	_, err = gandi.New(gandi.Config{PersonalAccessToken: "x", TLS: clienttls.Files{CAFile: ca + ".missing"}}, nil, nil)
	if err == nil || !strings.Contains(err.Error(), "tls.caFile") {
		t.Errorf("a missing file: %v", err)
	}
}

// Requests are counted by their names in the documentation, including repeated ones.
func TestEveryRequestIsObserved(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	var mu sync.Mutex
	seen := map[string]int{}
	b, err := gandi.New(gandi.Config{PersonalAccessToken: ganditest.Token, Endpoint: s.URL()},
		func(operation string, result apicall.Result, _ time.Duration) {
			mu.Lock()
			defer mu.Unlock()
			seen[operation+" "+string(result)]++
		}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	s.Throttle(1, 0)
	www := "www." + zone
	one := rr(www, "A", 5*time.Minute, "192.0.2.1")
	two := rr(www, "AAAA", 5*time.Minute, "2001:db8::1")
	apply(t, b, create(one, two)...)
	list(t, b, zone)
	apply(t, b, update(one, rr(www, "A", 5*time.Minute, "192.0.2.2")), update(two, rr(www, "AAAA", 5*time.Minute, "2001:db8::2")))
	apply(t, b, remove(rr(www, "A", noTTL, "192.0.2.2"))...)
	want := map[string]int{
		"GET /domains/{fqdn} throttled":                               1,
		"GET /domains/{fqdn} ok":                                      1,
		"GET /domains/{fqdn}/records ok":                              2,
		"POST /domains/{fqdn}/records ok":                             2,
		"GET /domains/{fqdn}/records/{rrset_name} ok":                 2,
		"PUT /domains/{fqdn}/records/{rrset_name} ok":                 1,
		"DELETE /domains/{fqdn}/records/{rrset_name}/{rrset_type} ok": 1,
	}
	if diff := cmp.Diff(want, seen); diff != "" {
		t.Errorf("observed (-want +got):\n%s", diff)
	}
}

// passThrough is the status with which the proxy of withResponses lets the fake respond.
const passThrough = 0

// withResponses returns a backend behind a proxy, which responds with the status that the function returns.
func withResponses(t *testing.T, s *ganditest.Server, status func(r *http.Request) int) *gandi.Backend {
	t.Helper()
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if code := status(r); code != passThrough {
			http.Error(w, "{}", code)
			return
		}
		s.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	return openBackend(t, s, gandi.Config{Endpoint: front.URL})
}

// A token can be limited to the domain that contains the zone, so requests about the name of the zone are denied.
func TestTokenForTheParentDomain(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	denied := func(names ...string) func(*http.Request) int {
		return func(r *http.Request) int {
			if slices.Contains(names, strings.TrimPrefix(r.URL.Path, "/v5/livedns/domains/")) {
				return http.StatusForbidden
			}
			return passThrough
		}
	}
	if _, err := withResponses(t, s, denied("home."+zone)).List(t.Context(), "home."+zone); err != nil {
		t.Errorf("a zone in a domain that the token is for: %v", err)
	}
	_, err := withResponses(t, s, denied("home."+zone, zone)).List(t.Context(), "home."+zone)
	requireError(t, "a domain that the token is not for", err, backend.Denied, "403")
}

// The service reports that a record exists, but does not return it. A later attempt can succeed.
func TestConflictWithoutARecord(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	b := withResponses(t, s, func(r *http.Request) int {
		if r.Method == http.MethodPost {
			return http.StatusConflict
		}
		return passThrough
	})
	err := b.Apply(t.Context(), zone, create(rr("www."+zone, "A", noTTL, "192.0.2.1")))
	requireError(t, "apply", err, backend.Temporary, "www.example.org A: refused (409 Conflict)")
}

// The new ownership record cannot be deleted. Only the original error is returned.
func TestFailedUndo(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	b := withResponses(t, s, func(r *http.Request) int {
		if r.Method == http.MethodDelete {
			return http.StatusForbidden
		}
		return passThrough
	})
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.99"}})
	www := "www." + zone
	changes := create(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Conflict, "www.example.org A")
	if named := backend.Errors(err); len(named) != 1 {
		t.Errorf("%v, want only what failed", err)
	}
	requireRecords(t, s, `a-www TXT 300 "owner=hub"`, "www A 300 192.0.2.99")
}

// If the existing records cannot be read, nothing is written.
func TestNoWriteWithoutReading(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	var all []backend.RRset
	for i := range 5 {
		all = append(all, rr(string(rune('a'+i))+"."+zone, "A", 5*time.Minute, "192.0.2.1"))
	}
	var denyReads atomic.Bool
	b := withResponses(t, s, func(r *http.Request) int {
		if r.Method == http.MethodGet && denyReads.Load() {
			return http.StatusForbidden
		}
		return passThrough
	})
	apply(t, b, create(all...)...)
	list(t, b, zone)
	denyReads.Store(true)
	err := b.Apply(t.Context(), zone, remove(all...))
	requireError(t, "many deletes", err, backend.Denied, "gandi: apply example.org: the token")

	err = b.Apply(t.Context(), zone, remove(all[0]))
	requireError(t, "one delete", err, backend.Denied, "gandi: apply example.org: a.example.org A")
	if left := len(s.Records(zone)); left != len(all) {
		t.Errorf("%d of %d records are left", left, len(all))
	}
}
