package gandi_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// In the tests of undoing, another client creates the address www after the listing. Apply first creates the ownership record a-www, then
// finds the conflict at www, and undoes what it has created.

// LiveDNS responds with 200 to the create of an existing record. A later failure must not delete it.
func TestUndoKeepsExistingRecords(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t)
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "a-www", Type: "TXT", TTL: 300, Values: []string{`"owner=hub"`}})
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.99"}})
	www := "www." + zone
	changes := create(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Conflict, "www.example.org A")
	requireRecords(t, s, `a-www TXT 300 "owner=hub"`, "www A 300 192.0.2.99")
}

// The creation of the ownership record is repeated, and finds the record of the first attempt. It is still ours, and must be deleted.
func TestUndoAfterALostResponse(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t)
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.99"}})
	s.LoseReply(1)
	www := "www." + zone
	changes := create(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Conflict, "www.example.org A")
	requireRecords(t, s, "www A 300 192.0.2.99")
}

func TestTTLOfExistingRecordIsCorrected(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t)
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.2", "192.0.2.1"}})
	s.Reset()
	apply(t, b, create(rr("www."+zone, "A", 10*time.Minute, "192.0.2.1", "192.0.2.2"))...)
	requireRecords(t, s, "www A 600 192.0.2.1 192.0.2.2")
	requireRequests(t, s, map[string]int{"POST records": 1, "GET name": 2, "PUT rrset": 1})
}

// The ownership record of another client's record is deleted, even if the caller's time is over.
func TestUndoAfterTheTimeout(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	b := withResponses(t, s, func(r *http.Request) int {
		if r.Method == http.MethodDelete && ctx.Err() == nil { // the caller's time ends during the first attempt to undo
			cancel()
			return http.StatusServiceUnavailable
		}
		return passThrough
	})
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.99"}})
	www := "www." + zone
	changes := create(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	err := b.Apply(ctx, zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Conflict, "www.example.org A")
	requireRecords(t, s, "www A 300 192.0.2.99")
}

// A web page of a proxy means neither that a record does not exist nor that it was deleted.
func TestWebPageIsNoResponseToADelete(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusNotFound, http.StatusOK} {
		s, b := startWithRecords(t, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
		list(t, b, zone)
		for what, respondWithWebPage := range map[string]func(n, status int){"read": s.Page, "delete": s.PageWrites} {
			respondWithWebPage(1, status)
			if err := b.Apply(t.Context(), zone, remove(rr("www."+zone, "A", noTTL, "192.0.2.1"))); err == nil {
				t.Errorf("a page with status %d in answer to the %s: the record is reported as deleted", status, what)
			}
			requireRecords(t, s, "www A 300 192.0.2.1")
		}
	}
}

// If a proxy's 404 counted as a missing domain, the records would be read from the parent domain.
func TestWebPageIsNoResponseAboutADomain(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone, "home." + zone}})
	s.Put("home."+zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	b := openBackend(t, s, gandi.Config{})
	s.Page(1, http.StatusNotFound)
	if sets, err := b.List(t.Context(), "home."+zone); err == nil {
		t.Errorf("listed %v, of the domain above", sets)
	}
	if got := list(t, b, "home."+zone); len(got) != 1 {
		t.Errorf("listed %v, want what the domain has", got)
	}
}
