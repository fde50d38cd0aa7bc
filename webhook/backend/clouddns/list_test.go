package clouddns_test

import (
	"context"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

func keys(sets []backend.RRset) []string {
	var out []string
	for _, s := range sets {
		out = append(out, s.Key.String())
	}
	slices.Sort(out)
	return out
}

// requireZoneError checks that err is about the whole zone and contains these texts.
func requireZoneError(t *testing.T, err error, kind backend.Kind, message ...string) {
	t.Helper()
	var e *backend.Error
	isAboutZone := errors.As(err, &e) && e.Zone == zone && e.Key == backend.Key{}
	if !isAboutZone || e.Kind != kind {
		t.Fatalf("got %v, want %s about zone %s", err, kind, zone)
	}
	for _, s := range message {
		if !strings.Contains(err.Error(), s) {
			t.Errorf("%q does not contain %q", err, s)
		}
	}
}

func TestUnsupportedRecordsAreNotListed(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	for _, r := range []clouddnstest.Record{
		{Name: "www.zone.example.", Type: "A", TTL: 60, Rrdatas: []string{"192.0.2.1"}},
		{Name: "www.zone.example.", Type: "CAA", TTL: 60, Rrdatas: []string{`0 issue "ca.example"`}},
		{Name: "routed.zone.example.", Type: "A", TTL: 60, RoutingPolicy: map[string]any{"wrr": map[string]any{}}},
		{Name: "sub.zone.example.", Type: "NS", TTL: 60, Rrdatas: []string{"ns.example."}},
		{Name: "zone.example.", Type: "ALIAS", TTL: 60, Rrdatas: []string{"lb.example."}},
		{Name: "broken.zone.example.", Type: "TXT", TTL: 60, Rrdatas: []string{`"open`}},
		{Name: "zone.example.", Type: "TXT", TTL: 60, Rrdatas: []string{`"v=spf1 -all"`}},
	} {
		s.Put(project, "main", r)
	}
	want := []string{"sub.zone.example NS", "www.zone.example A", "zone.example TXT"}
	if got := keys(mustList(t, openBackend(t, c))); !slices.Equal(got, want) {
		t.Errorf("listed %q, want %q", got, want)
	}
}

func TestListIsTheSameSliceUntilTheZoneChanges(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	put(s, createHosts(10, "192.0.2.1"))
	b := openBackend(t, c)
	first := mustList(t, b)
	if second := mustList(t, b); len(second) != 20 || &first[0] != &second[0] {
		t.Error("an unchanged zone is another slice")
	}

	for name, change := range map[string]func(){
		"a value": func() { s.Put(project, "main", record(set("host00003", "A", "192.0.2.9"))) },
		"a TTL": func() {
			r := record(set("host00003", "A", "192.0.2.9"))
			r.TTL = 7
			s.Put(project, "main", r)
		},
		"the number of RRsets": func() { s.Remove(project, "main", "host00004.zone.example.", "A") },
	} {
		before := mustList(t, b)
		change()
		if after := mustList(t, b); &before[0] == &after[0] {
			t.Errorf("%s changed, the slice is the same", name)
		}
	}
}

func TestCachedListing(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	c.Cache = time.Hour
	b := openBackend(t, c)
	mustList(t, b)
	s.Put(project, "main", record(set("theirs", "A", "192.0.2.1")))
	if got := mustList(t, b); len(got) != 0 {
		t.Errorf("listed %v again within the lifetime", got)
	}
	if err := b.Apply(t.Context(), zone, create(set("ours", "A", "192.0.2.1"))); err != nil {
		t.Fatal(err)
	}
	if got := mustList(t, b); len(got) != 1 || got[0].Name != "ours."+zone {
		t.Errorf("listed %v after writing, want the cached listing with the new record", got)
	}
	if err := b.Refresh(t.Context(), zone, nil); err != nil {
		t.Fatal(err)
	}
	if got := mustList(t, b); len(got) != 2 {
		t.Errorf("listed %v after Refresh, want both", got)
	}
}

func TestIncompleteListIsAnError(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		fault   clouddnstest.Fault
		kind    backend.Kind
		message string
	}{
		{name: "an empty object", fault: clouddnstest.Fault{Status: 200, Body: `{}`}, kind: backend.Temporary, message: "no SOA record"},
		{
			name: "a page without a next one",
			fault: clouddnstest.Fault{Status: 200,
				Body: `{"rrsets":[{"name":"www.zone.example.","type":"A","ttl":1,"rrdatas":["192.0.2.1"]}]}`},
			kind:    backend.Temporary,
			message: "no SOA record",
		},
		{
			name:    "null",
			fault:   clouddnstest.Fault{Status: 200, Body: `null`},
			kind:    backend.Temporary,
			message: "the response is invalid: it is null",
		},
		{
			name:    "no content",
			fault:   clouddnstest.Fault{Status: 204, Body: ` `},
			kind:    backend.Temporary,
			message: "the response is invalid: unexpected end of JSON",
		},
		{
			name:    "a login page",
			fault:   clouddnstest.Fault{Status: 200, Body: `<html>Welcome`},
			kind:    backend.Temporary,
			message: "invalid character",
		},
		{
			name:    "a fault in the middle",
			fault:   clouddnstest.Fault{After: 2, Status: 501, Message: "not today"},
			kind:    backend.Temporary,
			message: "not today",
		},
		{
			name:    "permission revoked between pages",
			fault:   clouddnstest.Fault{After: 2, Status: 403, Reason: "forbidden", Message: "Forbidden"},
			kind:    backend.Denied,
			message: "Forbidden (see the permissions",
		},
		{
			name: "zone deleted between pages",
			fault: clouddnstest.Fault{After: 2, Status: 404,
				Message: "The 'parameters.managedZone' resource named 'main' does not exist."},
			kind:    backend.Temporary,
			message: "does not exist",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s, config := startFake(t)
			s.Limit(func(l *clouddnstest.Limits) { l.Page = 4 })
			put(s, createHosts(10, "192.0.2.1"))
			c.fault.Operation = "resourceRecordSets.list"
			s.Fail(c.fault)
			b := openBackend(t, config)
			sets, err := b.List(t.Context(), zone)
			requireZoneError(t, err, c.kind, c.message)
			if sets != nil {
				t.Errorf("%d RRsets and an error", len(sets))
			}
			if got := mustList(t, b); len(got) != 20 {
				t.Errorf("%d RRsets after the fault ended", len(got))
			}
		})
	}
}

func TestLongThrottlingFailsBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]clouddnstest.Fault{
		"rate limit of the API":     {Status: 403, Reason: "rateLimitExceeded", Message: "Rate Limit Exceeded"},
		"the quota of requests":     {Status: 403, Reason: "quotaExceeded", Message: "Quota exceeded for quota metric 'Write requests'"},
		"rate limit of the gateway": {Status: 429, Reason: "rateLimitExceeded", Message: "Resource has been exhausted"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, c := startFake(t)
			b := openBackend(t, c)
			mustList(t, b)
			fault.Times, fault.RetryAfter = 1000, 60
			s.Fail(fault)
			s.ResetCalls()
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			// Apply returns at once, because Retry-After ends after the deadline.
			requireZoneError(t, b.Apply(ctx, zone, create(set("www", "A", "192.0.2.1"))), backend.Temporary, "throttled: ")
			if n := s.Calls()["changes.create"]; n != 1 {
				t.Errorf("got %d requests, want 1", n)
			}

			s.Heal()
			if err := b.Apply(t.Context(), zone, create(set("www", "A", "192.0.2.1"))); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestServiceWithoutResponses(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	s.Fail(clouddnstest.Fault{Times: 1000, Delay: time.Minute})
	ctx, cancel := context.WithTimeoutCause(t.Context(), 300*time.Millisecond, errors.New("out of time"))
	defer cancel()
	_, err := b.List(ctx, zone)
	requireZoneError(t, err, backend.Temporary, "out of time")
	c.Timeout = time.Second
	withTimeout := openBackend(t, c)
	s.Heal()
	s.Fail(clouddnstest.Fault{Times: 1, Delay: time.Minute})
	if _, err := withTimeout.List(t.Context(), zone); err != nil {
		t.Errorf("after one request timed out: %v, want a successful retry", err)
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	serverWithoutTLS := strings.Replace(s.URL(), "http://", "https://", 1)
	secure := tlsProxy(t, s)
	c.Endpoint = secure.URL
	_, err := openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Denied, "certificate")

	c.TLS.CAFile = file(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}))
	mustList(t, openBackend(t, c))

	c.Endpoint = serverWithoutTLS
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err = openBackend(t, c).List(ctx, zone)
	requireZoneError(t, err, backend.Temporary)

	c.TLS.CAFile = "/nowhere/ca.pem"
	if _, err := clouddns.New(c, nil, nil); err == nil || !strings.Contains(err.Error(), "tls.caFile") {
		t.Errorf("a missing file: %v", err)
	}
}

func TestEveryRequestIsObserved(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	seen := &observed{}
	b, err := clouddns.New(c, seen.saw, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	s.Fail(clouddnstest.Fault{Operation: "resourceRecordSets.list", Status: http.StatusServiceUnavailable})
	s.Fail(clouddnstest.Throttled(1))
	mustList(t, b)
	if err := b.Apply(t.Context(), zone, create(set("www", "A", "192.0.2.1"))); err != nil {
		t.Fatal(err)
	}
	s.Fail(clouddnstest.Fault{Operation: "changes.create", Status: http.StatusForbidden, Reason: "forbidden"})
	if err := b.Apply(t.Context(), zone, create(set("more", "A", "192.0.2.1"))); backend.KindOf(err) != backend.Denied {
		t.Errorf("got %v, want a denial", err)
	}
	want := []string{
		"managedZones.list throttled", "managedZones.list ok", "resourceRecordSets.list failed", "resourceRecordSets.list ok",
		"changes.create ok", "changes.create denied",
	}
	if got := seen.all(); !slices.Equal(got, want) {
		t.Errorf("observed %q, want %q", got, want)
	}
}

// Records are also read while changes are made, where a panic would end the program.
func TestNullInAListing(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	target, err := url.Parse(c.Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	var isBroken atomic.Bool // while it is set, writes conflict, and the reads that follow contain a null
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch resource := path.Base(r.URL.Path); {
		case isBroken.Load() && resource == "rrsets":
			_, _ = io.WriteString(w, `{"rrsets":[null]}`)
		case isBroken.Load() && resource == "changes":
			w.WriteHeader(http.StatusConflict)
			_, _ = io.WriteString(w, `{"error":{"code":409,"message":"it exists","errors":[{"reason":"alreadyExists"}]}}`)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(front.Close)
	c.Endpoint = front.URL
	b := openBackend(t, c)
	mustList(t, b)
	isBroken.Store(true)
	www := backend.RRset{Key: backend.Key{Name: "www." + zone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
	requireErrors(t, b.Apply(t.Context(), zone, []backend.Change{{New: &www}}), backend.Temporary, "www.zone.example A")

	_, err = b.List(t.Context(), zone)
	requireZoneError(t, err, backend.Temporary, "record set")
	isBroken.Store(false)
	if err := b.Apply(t.Context(), zone, []backend.Change{{New: &www}}); err != nil || len(s.Records(project, "main")) == 0 {
		t.Errorf("afterwards: %v", err)
	}
}
