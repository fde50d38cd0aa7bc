package gandi_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

func TestListIsTheSameSliceUntilTheZoneChanges(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	first := list(t, b, zone)
	if second := list(t, b, zone); &first[0] != &second[0] {
		t.Error("nothing changed, and the list is another slice")
	}
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 301, Values: []string{"192.0.2.1"}})
	if third := list(t, b, zone); &first[0] == &third[0] || third[0].TTL != 301*time.Second {
		t.Errorf("the list is %v after a change", third)
	}
}

func TestAListingIsKeptForItsLifetime(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	b := openBackend(t, s, gandi.Config{Cache: time.Hour})
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	if got := list(t, b, zone); len(got) != 0 {
		t.Errorf("%d RRsets, want the cached listing", len(got))
	}
	// A write detects the conflict although the cached listing lacks the record.
	err := b.Apply(t.Context(), zone, create(rr("www."+zone, "A", noTTL, "192.0.2.2")))
	requireError(t, "a create on an old listing", err, backend.Conflict)
	if got := list(t, b, zone); len(got) != 1 {
		t.Errorf("%d RRsets after an apply, want a new listing", len(got))
	}
}

// Records that are created or deleted move others to another page. A listing that can lack a record is not used.
func TestChangesWhilePagesAreRead(t *testing.T) {
	t.Parallel()
	requireChangesOfOthersAreNoticed(t)
	requireOwnWritesAreNoticed(t)
	requireConstantChangesFail(t)
}

// The zone of startPagedZone has the records h00 to h19, on four pages.
const (
	pagedRecords    = 20
	recordsPerPage  = 5
	pagesPerListing = pagedRecords / recordsPerPage
)

func putPagedRecords(s *ganditest.Server) {
	for i := range pagedRecords {
		s.Put(zone, ganditest.Record{Name: fmt.Sprintf("h%02d", i), Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	}
}

// startPagedZone calls beforePage before each request for a page. The requests are numbered from 1, across all listings.
func startPagedZone(t *testing.T, beforePage func(s *ganditest.Server, request int)) (*gandi.Backend, *ganditest.Server) {
	t.Helper()
	s := startFake(t, ganditest.Options{Domains: []string{zone}, PerPage: recordsPerPage, MaxPerPage: recordsPerPage})
	putPagedRecords(s)
	var requests atomic.Int64
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("page") != "" {
			beforePage(s, int(requests.Add(1)))
		}
		s.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	return openBackend(t, s, gandi.Config{Endpoint: front.URL}), s
}

func requireChangesOfOthersAreNoticed(t *testing.T) {
	t.Helper()
	b, s := startPagedZone(t, func(s *ganditest.Server, request int) {
		switch request {
		case 2: // h05 moves to the first page, which was read already; the smaller total ends the first attempt
			s.Remove(zone, "h00", "A")
		case 2 + pagesPerListing: // the last page of the second attempt repeats a record, although the total stays the same
			s.Put(zone, ganditest.Record{Name: "aaa", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
			s.Remove(zone, "h19", "A")
		}
	})
	requireAll(t, b, s)
}

// The pages do not show this change: h05 moves to the page that was read already, and a new last record keeps the total the same.
func requireOwnWritesAreNoticed(t *testing.T) {
	t.Helper()
	var b *gandi.Backend
	b, s := startPagedZone(t, func(_ *ganditest.Server, request int) {
		if request == pagesPerListing+2 { // the second page of the second listing
			h00 := rr("h00."+zone, "A", 5*time.Minute, "192.0.2.1")
			zzz := rr("zzz."+zone, "A", 5*time.Minute, "192.0.2.1")
			changes := append(remove(h00), create(zzz)...)
			if err := b.Apply(context.Background(), zone, changes); err != nil {
				t.Error(err)
			}
		}
	})
	requireAll(t, b, s) // the first listing is undisturbed
	requireAll(t, b, s)
}

// A record is deleted and restored in turns, so each page has another total than the page before.
func requireConstantChangesFail(t *testing.T) {
	t.Helper()
	b, _ := startPagedZone(t, func(s *ganditest.Server, request int) {
		if request%2 == 0 {
			s.Remove(zone, fmt.Sprintf("h%02d", request%pagedRecords), "A")
		} else {
			putPagedRecords(s)
		}
	})
	if sets, err := b.List(t.Context(), zone); err == nil || sets != nil {
		t.Errorf("%d RRsets and %v of a zone that changes constantly, want an error", len(sets), err)
	} else {
		requireError(t, "a zone that changes constantly", err, backend.Temporary, "changed while its pages were read")
	}
}

// requireAll checks that every RRset of the zone is listed once.
func requireAll(t *testing.T, b *gandi.Backend, s *ganditest.Server) {
	t.Helper()
	var want []string
	got := list(t, b, zone)
	for _, r := range s.Records(zone) {
		want = append(want, r.Name+"."+zone+" "+r.Type)
	}
	if diff := cmp.Diff(want, names(got)); diff != "" || len(got) != len(want) {
		t.Errorf("%d RRsets listed (-want +got):\n%s", len(got), diff)
	}
}

// serveWithoutHeaders passes on only the status and the body of the fake's response.
func serveWithoutHeaders(s *ganditest.Server, w http.ResponseWriter, r *http.Request) {
	answer := httptest.NewRecorder()
	s.ServeHTTP(answer, r)
	w.WriteHeader(answer.Code)
	_, _ = w.Write(answer.Body.Bytes())
}

// Without the header Total-Count, pages are read until one is empty.
func TestPagesWithoutATotal(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}, PerPage: 5, MaxPerPage: 5})
	for i := range 12 {
		s.Put(zone, ganditest.Record{Name: fmt.Sprintf("h%02d", i), Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		serveWithoutHeaders(s, w, r)
	}))
	t.Cleanup(front.Close)
	if got := list(t, openBackend(t, s, gandi.Config{Endpoint: front.URL}), zone); len(got) != 12 {
		t.Errorf("%d RRsets listed, want 12", len(got))
	}
}

// A proxy removes the number of the page from requests, and Total-Count from responses, so every page is the first.
func TestPagesThatNeverEnd(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	var requests atomic.Int64
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) > 50 { // ends the test if the backend keeps reading
			w.WriteHeader(http.StatusTeapot)
			return
		}
		r.URL.RawQuery = ""
		serveWithoutHeaders(s, w, r)
	}))
	t.Cleanup(front.Close)
	_, err := openBackend(t, s, gandi.Config{Endpoint: front.URL}).List(t.Context(), zone)
	requireError(t, "list", err, backend.Temporary, "same page")
}
