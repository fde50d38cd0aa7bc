package gandi_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// These tests are about changes between a listing and a write, and about undoing a unit that fails halfway. s.Put writes as another client
// would, and a-www is the ownership record of www.

// addresses returns an A record with 192.0.2.1 for each label.
func addresses(labels ...string) (records []ganditest.Record) {
	for _, l := range labels {
		records = append(records, ganditest.Record{Name: l, Type: "A", TTL: 300, Values: []string{"192.0.2.1"}})
	}
	return records
}

// Before many changes, the whole zone is read again, because the last listing can be old.
func TestChangesAreCheckedAgainstNewRecords(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t, addresses("www", "one", "two", "three")...)
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "A", TTL: 300, Values: []string{"192.0.2.99"}})
	changes := create(rr("one."+zone, "A", 5*time.Minute, "192.0.2.1"), rr("two."+zone, "A", 5*time.Minute, "192.0.2.1"),
		rr("three."+zone, "A", 5*time.Minute, "192.0.2.1"))
	changes = append(changes, update(rr("www."+zone, "A", noTTL, "192.0.2.1"), rr("www."+zone, "A", noTTL, "192.0.2.2")))
	err := b.Apply(t.Context(), zone, changes)
	requireError(t, "apply", err, backend.Conflict, "www.example.org A")
	requireRecords(t, s, "one A 300 192.0.2.1", "three A 300 192.0.2.1", "two A 300 192.0.2.1", "www A 300 192.0.2.99")
}

// The second call reads the zone after the first one has written.
func TestConcurrentCalls(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	for _, r := range addresses("one", "two", "three", "www") {
		s.Put(zone, r)
	}
	writeBlocked, releaseWrite := make(chan struct{}), make(chan struct{})
	var hasBlocked atomic.Bool
	b := withResponses(t, s, func(r *http.Request) int {
		if r.Method == http.MethodPut && hasBlocked.CompareAndSwap(false, true) { // only the first write waits
			close(writeBlocked)
			<-releaseWrite
		}
		return passThrough
	})
	list(t, b, zone)
	was, wanted := rr("www."+zone, "A", noTTL, "192.0.2.1"), rr("www."+zone, "A", noTTL, "192.0.2.2")
	first, second := make(chan error), make(chan error)
	go func() { first <- b.Apply(t.Context(), zone, []backend.Change{update(was, wanted)}) }()
	<-writeBlocked
	s.Put(zone, ganditest.Record{Name: "new", Type: "A", TTL: 300, Values: []string{"192.0.2.1"}}) // so that the zone is not as it was listed
	go func() {
		second <- b.Apply(t.Context(), zone, remove(rr("one."+zone, "A", noTTL, "192.0.2.1"), rr("two."+zone, "A", noTTL, "192.0.2.1"),
			rr("three."+zone, "A", noTTL, "192.0.2.1"), was))
	}()
	time.Sleep(200 * time.Millisecond) // lets the second call begin
	close(releaseWrite)
	if err := <-first; err != nil {
		t.Error(err)
	}
	requireError(t, "the second", <-second, backend.Conflict, "www.example.org A")
	requireRecords(t, s, "new A 300 192.0.2.1", "www A 300 192.0.2.2")
}

// Another client has created a TXT record after the last listing.
func TestCNAMEConflictKeepsTheAddress(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t, addresses("www")...)
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "www", Type: "TXT", TTL: 300, Values: []string{`"theirs"`}})
	www := "www." + zone
	changes := remove(rr(www, "A", noTTL, "192.0.2.1"))
	changes = append(changes, create(rr(www, "CNAME", noTTL, "lb.example.net"))...)
	err := b.Apply(t.Context(), zone, changes)
	requireError(t, "apply", err, backend.Conflict, "www.example.org TXT exists there")
	requireRecords(t, s, "www A 300 192.0.2.1", `www TXT 300 "theirs"`)
}

// The TTL of the existing CAA record is below the minimum, so LiveDNS rejects a request for the whole name. The RRsets are then changed one
// by one. When the MX record fails, the earlier changes are undone.
func TestRRsetsOfANameAreAllChangedOrNone(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t, ganditest.Record{Name: "www", Type: "CAA", TTL: 60, Values: []string{`0 issue "ca.example.net"`}},
		ganditest.Record{Name: "www", Type: "MX", TTL: 300, Values: []string{"10 mail"}})
	list(t, b, zone)
	www := "www." + zone
	changes := create(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	invalidMX := rr(www, "MX", noTTL, "10 192.0.2.1") // the host must not be an address
	changes = append(changes, update(rr(www, "MX", noTTL, "10 mail."+zone), invalidMX))
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Rejected, "www.example.org MX: refused (400 Bad Request)")
	requireRecords(t, s, `www CAA 60 0 issue "ca.example.net"`, "www MX 300 10 mail")
}

// Another client has changed the ownership record, so the record is never deleted, not even for a moment.
func TestOwnershipRecordIsCheckedBeforeADelete(t *testing.T) {
	t.Parallel()
	ownership := ganditest.Record{Name: "a-www", Type: "TXT", TTL: 300, Values: []string{`"owner=hub"`}}
	s, b := startWithRecords(t, append(addresses("www"), ownership)...)
	for i := range 1000 { // in a large zone, names are read separately
		s.Put(zone, addresses(fmt.Sprintf("h%04d", i))[0])
	}
	list(t, b, zone)
	s.Put(zone, ganditest.Record{Name: "a-www", Type: "TXT", TTL: 300, Values: []string{`"owner=spoke"`}})
	s.Reset()
	www := "www." + zone
	changes := remove(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Conflict, "a-www.example.org TXT")
	if n := s.Requests()["DELETE rrset"]; n > 0 {
		t.Errorf("%d record sets were deleted", n)
	}
}

// Another client overwrites our new ownership record just before the address fails. The undo must not delete that client's record.
func TestUndoKeepsChangesOfOthers(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	b := withResponses(t, s, func(r *http.Request) int {
		if r.Method == http.MethodPost && len(s.Records(zone)) == 1 { // the ownership record was created, and the address follows
			s.Put(zone, ganditest.Record{Name: "a-www", Type: "TXT", TTL: 300, Values: []string{`"owner=another"`}})
			return http.StatusBadRequest
		}
		return passThrough
	})
	list(t, b, zone)
	www := "www." + zone
	changes := create(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Rejected, "www.example.org A")
	if !strings.Contains(err.Error(), "a-www.example.org TXT could not be put back") {
		t.Errorf("got %v", err)
	}
	requireRecords(t, s, `a-www TXT 300 "owner=another"`)
}

// An address becomes a CNAME, and then the deletion of its ownership record fails. The name always has a record while this is undone.
func TestUndoOfACNAMEInOneRequest(t *testing.T) {
	t.Parallel()
	s := startFake(t, ganditest.Options{Domains: []string{zone}})
	s.Put(zone, addresses("www")[0])
	s.Put(zone, ganditest.Record{Name: "a-www", Type: "TXT", TTL: 300, Values: []string{`"owner=hub"`}})
	var wasEmpty atomic.Bool
	b := withResponses(t, s, func(r *http.Request) int {
		if !slices.ContainsFunc(s.Records(zone), func(r ganditest.Record) bool { return r.Name == "www" }) {
			wasEmpty.Store(true)
		}
		if r.Method == http.MethodDelete && strings.Contains(r.URL.Path, "/a-www") {
			return http.StatusBadRequest
		}
		return passThrough
	})
	list(t, b, zone)
	www := "www." + zone
	changes := remove(rr(www, "A", noTTL, "192.0.2.1"), rr("a-"+www, "TXT", noTTL, "owner=hub"))
	changes = append(changes, create(rr(www, "CNAME", noTTL, "lb.example.net"))...)
	err := b.Apply(t.Context(), zone, inUnit(www, changes...))
	requireError(t, "apply", err, backend.Rejected, "a-www.example.org TXT")
	requireRecords(t, s, `a-www TXT 300 "owner=hub"`, "www A 300 192.0.2.1")
	if wasEmpty.Load() {
		t.Error("the name had no record for a while")
	}
}
