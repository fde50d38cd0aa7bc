package azuredns_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// replaceWithCNAME creates an address with its ownership record, and returns the changes that replace them with a CNAME.
func replaceWithCNAME(a *azure, id string) (address, alias backend.RRset, changes []backend.Change) {
	address = rrset("www.zone.example", "A", "192.0.2.1")
	alias = rrset("www.zone.example", "CNAME", "lb.example.net")
	owner := rrset("a-www.zone.example", "TXT", "owner")
	aliasOwner := rrset("cname-www.zone.example", "TXT", "owner")
	a.Put(id, address)
	a.Put(id, owner)
	return address, alias, []backend.Change{
		{Old: &address, Unit: address.Name}, {New: &alias, Unit: address.Name}, {New: &aliasOwner, Unit: address.Name},
		{Old: &owner, Unit: address.Name}}
}

// The service has often not finished the delete when it gets the next write of the name.
func TestReplacementWaitsForABusyService(t *testing.T) {
	t.Parallel()
	for _, kind := range []azurednstest.Kind{azurednstest.Public, azurednstest.Private} {
		a, b, id := startWithZone(t, kind)
		_, _, changes := replaceWithCNAME(a, id)
		list(t, b, "zone.example")
		a.Busy("CNAME/www", 0, 2) // refuses the first two writes
		apply(t.Context(), t, b, changes...)
		a.requireRecords(t, id, "cname-www TXT owner", "www CNAME lb.example.net")
		a.mu.Lock()
		if a.seen["RecordSets_CreateOrUpdate failed"] != 2 || a.seen["RecordSets_CreateOrUpdate conflict"] != 0 {
			t.Errorf("observed %v, want 2 that failed and no conflict", a.seen)
		}
		a.mu.Unlock()
	}
}

// The name keeps its address.
func TestUndoWaitsForABusyService(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	address, alias, changes := replaceWithCNAME(a, id)
	list(t, b, "zone.example")
	a.Busy("CNAME/www", 0, 1000) // refuses every write
	a.Busy("A/www", 1, 2)        // the delete passes, and the next two writes are refused
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	err := b.Apply(ctx, "zone.example", changes)
	requireErrors(t, err, backend.Temporary, address.Key, alias.Key, backend.Key{Name: "a-www.zone.example", Type: "TXT"})
	if !strings.Contains(err.Error(), "www.zone.example CNAME: 409 Conflict: Another operation is pending") ||
		strings.Contains(err.Error(), "put back") {
		t.Errorf("got %v", err)
	}
	a.requireRecords(t, id, "a-www TXT owner", "cname-www TXT owner", "www A 192.0.2.1")
}

// The address must not be deleted before the CNAME can be created.
func TestNoReplacementWhileTheZoneIsThrottled(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	_, _, changes := replaceWithCNAME(a, id)
	list(t, b, "zone.example")
	a.Throttle(1, time.Minute)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	other := rrset("other.zone.example", "A", "192.0.2.2")
	requireErrors(t, b.Apply(ctx, "zone.example", []backend.Change{{New: &other}}), backend.Temporary, other.Key)
	unowned := changes[:2] // as for a name whose ownership is written already
	requireErrors(t, b.Apply(ctx, "zone.example", unowned), backend.Temporary, changes[0].Key(), changes[1].Key())
	a.requireRecords(t, id, "a-www TXT owner", "www A 192.0.2.1")
}

// The undo waits longer than a single request is repeated.
func TestUndoWaitsForAThrottledZone(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{})
	id := a.AddZone(sub, group, "zone.example", azurednstest.Public)
	b, err := azuredns.New(a.config(), func(_ string, result apicall.Result, _ time.Duration) {
		if result == apicall.Rejected {
			a.Throttle(5, time.Second) // the first attempt of the undo and its four retries
		}
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	_, _, changes := replaceWithCNAME(a, id)
	list(t, b, "zone.example")
	a.Refuse("CNAME/www", http.StatusBadRequest)
	withoutOwnership := changes[:2]
	err = b.Apply(t.Context(), "zone.example", withoutOwnership)
	if backend.KindOf(err) != backend.Rejected || strings.Contains(err.Error(), "put back") {
		t.Errorf("got %v", err)
	}
	a.requireRecords(t, id, "a-www TXT owner", "www A 192.0.2.1")
}

func TestUndoRestoresAnEmptyRecordSetWithItsTTL(t *testing.T) {
	t.Parallel()
	const empty = `{"TTL":60,"metadata":{"team":"shop"}}`
	for _, kind := range []azurednstest.Kind{azurednstest.Public, azurednstest.Private} {
		a, b, id := startWithZone(t, kind)
		a.PutRaw(id, "a-www", "TXT", empty)
		list(t, b, "zone.example")
		a.Refuse("A/www", http.StatusBadRequest)
		owner := rrset("a-www.zone.example", "TXT", "owner")
		address := rrset("www.zone.example", "A", "192.0.2.1")

		err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &owner, Unit: address.Name}, {New: &address, Unit: address.Name}})

		if backend.KindOf(err) != backend.Rejected || strings.Contains(err.Error(), "put back") {
			t.Errorf("%s zone: got %v", kind, err)
		}
		if got := a.Counts()["RecordSets_CreateOrUpdate"]; got != 3 {
			t.Errorf("%s zone: got %d writes, want 3: the ownership record, the address, and the undo", kind, got)
		}
		if got := a.Raw(id, "a-www", "TXT"); got != empty {
			t.Errorf("%s zone: got %s, want %s", kind, got, empty)
		}
	}
}
