package azuredns_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// external-dns updates an ownership record with its record, even if it does not change.
func TestUnchangedOwnershipRecordNeedsNoRequest(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	one := rrset("www.zone.example", "A", "192.0.2.1")
	two := rrset("www.zone.example", "A", "192.0.2.2")
	owner := rrset("a-www.zone.example", "TXT", "owner")
	apply(t.Context(), t, b, backend.Change{New: &one, Unit: one.Name}, backend.Change{New: &owner, Unit: one.Name})
	list(t, b, "zone.example")
	a.requireRequests(t, map[string]int{"RecordSets_CreateOrUpdate": 1}, func() {
		apply(t.Context(), t, b, backend.Change{Old: &one, New: &two, Unit: one.Name}, backend.Change{Old: &owner, New: &owner, Unit: one.Name})
	})
	a.requireRecords(t, id, "a-www TXT owner", "www A 192.0.2.2")
}

// Only the record has an error, because its ownership record does not change.
func TestRejectedRecordKeepsItsOwnershipRecord(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	one := rrset("www.zone.example", "A", "192.0.2.1")
	two := rrset("www.zone.example", "A", "192.0.2.2")
	owner := rrset("a-www.zone.example", "TXT", "owner")
	apply(t.Context(), t, b, backend.Change{New: &one, Unit: one.Name}, backend.Change{New: &owner, Unit: one.Name})
	list(t, b, "zone.example")
	a.Deny(id)
	err := b.Apply(t.Context(), "zone.example",
		[]backend.Change{{Old: &one, New: &two, Unit: one.Name}, {Old: &owner, New: &owner, Unit: one.Name}})
	requireErrors(t, err, backend.Denied, one.Key)
	a.Allow()
	a.requireRecords(t, id, "a-www TXT owner", "www A 192.0.2.1")
}
