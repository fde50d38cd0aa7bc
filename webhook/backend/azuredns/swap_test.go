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

// replacement has the changes that replace the address of www with a CNAME. They are one unit.
type replacement struct {
	deleteAddress, createCNAME           backend.Change
	deleteAddressOwner, createCNAMEOwner backend.Change // of their ownership records
}

func (r replacement) all() []backend.Change {
	return []backend.Change{r.deleteAddress, r.createCNAME, r.createCNAMEOwner, r.deleteAddressOwner}
}

func (r replacement) withoutOwnership() []backend.Change {
	return []backend.Change{r.deleteAddress, r.createCNAME}
}

// putAddressToReplace stores an address and its ownership record in a zone of the fake.
func putAddressToReplace(a *azure, id string) replacement {
	address := rrset("www.zone.example", "A", "192.0.2.1")
	cname := rrset("www.zone.example", "CNAME", "lb.example.net")
	addressOwner := rrset("a-www.zone.example", "TXT", "owner")
	cnameOwner := rrset("cname-www.zone.example", "TXT", "owner")
	a.Put(id, address)
	a.Put(id, addressOwner)
	return replacement{
		deleteAddress:      backend.Change{Old: &address, Unit: address.Name},
		createCNAME:        backend.Change{New: &cname, Unit: address.Name},
		deleteAddressOwner: backend.Change{Old: &addressOwner, Unit: address.Name},
		createCNAMEOwner:   backend.Change{New: &cnameOwner, Unit: address.Name},
	}
}

// undoFailed reports whether an error of Apply says that a record set "could not be put back".
func undoFailed(err error) bool { return strings.Contains(err.Error(), "put back") }

// The service has often not finished the delete when it gets the next write of the name.
func TestReplacementWaitsForABusyService(t *testing.T) {
	t.Parallel()
	for _, kind := range []azurednstest.Kind{azurednstest.Public, azurednstest.Private} {
		a, b, id := startWithZone(t, kind)
		changes := putAddressToReplace(a, id)
		list(t, b, "zone.example")
		a.Busy("CNAME/www", 0, 2) // refuses the first two writes
		apply(t.Context(), t, b, changes.all()...)
		a.requireRecords(t, id, "cname-www TXT owner", "www CNAME lb.example.net")
		a.mu.Lock()
		if a.seen["RecordSets_CreateOrUpdate failed"] != 2 || a.seen["RecordSets_CreateOrUpdate conflict"] != 0 {
			t.Errorf("observed %v, want 2 that failed and no conflict", a.seen)
		}
		a.mu.Unlock()
	}
}

// The CNAME cannot be created, so the deleted address is restored, although the service refuses that at first.
func TestUndoWaitsForABusyService(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	changes := putAddressToReplace(a, id)
	list(t, b, "zone.example")
	a.Busy("CNAME/www", 0, 1000) // refuses every write
	a.Busy("A/www", 1, 2)        // the delete passes, and the next two writes are refused
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	err := b.Apply(ctx, "zone.example", changes.all())
	requireErrors(t, err, backend.Temporary, changes.deleteAddress.Key(), changes.createCNAME.Key(), changes.deleteAddressOwner.Key())
	if !strings.Contains(err.Error(), "www.zone.example CNAME: 409 Conflict: Another operation is pending") || undoFailed(err) {
		t.Errorf("got %v", err)
	}
	a.requireRecords(t, id, "a-www TXT owner", "cname-www TXT owner", "www A 192.0.2.1")
}

// The address must not be deleted before the CNAME can be created.
func TestNoReplacementWhileTheZoneIsThrottled(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	changes := putAddressToReplace(a, id)
	list(t, b, "zone.example")
	a.Throttle(1, time.Minute)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()

	// The backend learns from another write that the zone is throttled for a minute.
	other := rrset("other.zone.example", "A", "192.0.2.2")
	requireErrors(t, b.Apply(ctx, "zone.example", []backend.Change{{New: &other}}), backend.Temporary, other.Key)

	err := b.Apply(ctx, "zone.example", changes.withoutOwnership()) // as for a name whose ownership is written already
	requireErrors(t, err, backend.Temporary, changes.deleteAddress.Key(), changes.createCNAME.Key())
	a.requireRecords(t, id, "a-www TXT owner", "www A 192.0.2.1")
}

// The CNAME is rejected, and then the zone is throttled. The address is restored even after the SDK has used up its retries.
func TestUndoWaitsForAThrottledZone(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{})
	id := a.AddZone(sub, group, "zone.example", azurednstest.Public)
	throttleAfterRejection := func(_ string, result apicall.Result, _ time.Duration) {
		if result == apicall.Rejected {
			a.Throttle(5, time.Second) // the first attempt of the undo and its four retries
		}
	}
	b, err := azuredns.New(a.config(), throttleAfterRejection, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	changes := putAddressToReplace(a, id)
	list(t, b, "zone.example")
	a.Refuse("CNAME/www", http.StatusBadRequest)
	err = b.Apply(t.Context(), "zone.example", changes.withoutOwnership())
	if backend.KindOf(err) != backend.Rejected || undoFailed(err) {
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

		if backend.KindOf(err) != backend.Rejected || undoFailed(err) {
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
