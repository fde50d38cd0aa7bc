package gandi_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// Names are case-sensitive in LiveDNS. Changes of demov3 must also reach records that another client has created as demoV3.
func TestNamesAreAddressedAsListed(t *testing.T) {
	t.Parallel()
	s, b := startWithRecords(t)
	name := "demov3." + zone
	old := rr(name, "A", noTTL, "192.0.2.1")
	changed := rr(name, "A", noTTL, "192.0.2.2")
	text := rr(name, "TXT", noTTL, "x")
	alias := rr(name, "CNAME", noTTL, "example.net")
	s.Put(zone, ganditest.Record{Name: "demoV3", Type: "A", TTL: 300, Values: old.Values})
	s.Put(zone, ganditest.Record{Name: "demov3", Type: "TXT", TTL: 300, Values: []string{`"x"`}})
	list(t, b, zone)
	apply(t, b, backend.Change{Old: &old, New: &changed}, backend.Change{Old: &text})
	requireRecords(t, s, "demoV3 A 300 192.0.2.2")

	// A new record gets the spelling of the record that it replaces.
	list(t, b, zone)
	apply(t, b, backend.Change{Old: &changed}, backend.Change{New: &alias})
	requireRecords(t, s, "demoV3 CNAME 300 example.net.")
	apply(t, b, backend.Change{Old: &alias})
	requireRecords(t, s)

	// An RRset that exists in two spellings is not changed.
	s.Put(zone, ganditest.Record{Name: "demoV3", Type: "A", TTL: 300, Values: old.Values})
	s.Put(zone, ganditest.Record{Name: "demov3", Type: "A", TTL: 300, Values: changed.Values})
	list(t, b, zone)
	requireError(t, "apply", b.Apply(t.Context(), zone, []backend.Change{{Old: &old}}), backend.Conflict, "as demoV3 and as demov3")
}
