package azuredns_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// startWithZone returns a fake with one zone, and a backend that has listed it.
func startWithZone(t *testing.T, kind azurednstest.Kind) (a *azure, b *azuredns.Backend, id string) {
	t.Helper()
	a = start(t, azurednstest.Options{})
	id = a.AddZone(sub, group, "zone.example", kind)
	b = a.open(t, a.config())
	list(t, b, "zone.example")
	return a, b, id
}

// requireRecords checks the records of a zone, each as "name type value value".
func (a *azure) requireRecords(t *testing.T, id string, want ...string) {
	t.Helper()
	var got []string
	for _, r := range a.Records(id) {
		got = append(got, strings.TrimSuffix(r.Name, ".zone.example")+" "+r.Type+" "+strings.Join(r.Values, " "))
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("the service holds\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// requireErrors checks that err contains exactly these keys, with errors of this kind.
func requireErrors(t *testing.T, err error, kind backend.Kind, keys ...backend.Key) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s", kind)
	}
	named := map[backend.Key]bool{}
	for _, e := range backend.Errors(err) {
		if e.Kind != kind {
			t.Errorf("%s is %s, want %s: %v", e.Key, e.Kind, kind, e)
		}
		if strings.Contains(e.Error(), "\n") {
			t.Errorf("the error has several lines: %v", e)
		}
		named[e.Key] = true
	}
	for _, key := range keys {
		if !named[key] {
			t.Errorf("%s is not named in: %v", key, err)
		}
		delete(named, key)
	}
	if len(named) > 0 {
		t.Errorf("unexpected errors about %v in: %v", named, err)
	}
}

func TestMetadataOfOthersIsKept(t *testing.T) {
	t.Parallel()
	for _, kind := range []azurednstest.Kind{azurednstest.Public, azurednstest.Private} {
		a, b, id := startWithZone(t, kind)
		a.PutRaw(id, "www", "A", `{"TTL":300,"ARecords":[{"ipv4Address":"192.0.2.1"}],"metadata":{"team":"shop"}}`)
		list(t, b, "zone.example")
		old := rrset("www.zone.example", "A", "192.0.2.1")
		wanted := rrset("www.zone.example", "A", "192.0.2.2")
		apply(t.Context(), t, b, backend.Change{Old: &old, New: &wanted})
		if raw := a.Raw(id, "www", "A"); !strings.Contains(raw, `"team":"shop"`) || !strings.Contains(raw, "192.0.2.2") {
			t.Errorf("%s: the record set became %s", kind, raw)
		}
	}
}

// The Azure provider of external-dns stores ownership records in quotes. They are read without them.
func TestOwnershipRecordsInQuotes(t *testing.T) {
	t.Parallel()
	for _, kind := range []azurednstest.Kind{azurednstest.Public, azurednstest.Private} {
		a, b, id := startWithZone(t, kind)
		owned := func(who string) backend.RRset {
			return rrset("a-www.zone.example", "TXT", "heritage=external-dns,external-dns/owner="+who+",external-dns/resource=ingress/shop/www")
		}
		old, wanted := owned("hub"), owned("spoke")
		a.PutRaw(id, "a-www", "TXT", `{"TTL":300,"TXTRecords":[{"value":["\"`+old.Values[0]+`\""]}]}`)
		if got := list(t, b, "zone.example")[old.Key]; !got.Same(&old) {
			t.Errorf("%s: listed %q, want %q", kind, got.Values, old.Values)
		}
		a.requireRequests(t, map[string]int{"RecordSets_CreateOrUpdate": 1}, func() {
			apply(t.Context(), t, b, backend.Change{Old: &old, New: &wanted})
		})
		a.requireRecords(t, id, "a-www TXT "+wanted.Values[0])

		// Quotes in the values that the backend writes itself are kept.
		quoted := rrset("note.zone.example", "TXT", `"said"`, `""`, `"`, `said`)
		apply(t.Context(), t, b, backend.Change{New: &quoted})
		if got := list(t, b, "zone.example")[quoted.Key]; !got.Same(&quoted) {
			t.Errorf("%s: listed %q, want %q", kind, got.Values, quoted.Values)
		}
	}
}

func TestUnsupportedRecordSetsAreKept(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, typ, raw string
		kind           azurednstest.Kind
		why            string
	}{
		{
			name: "an alias record set",
			typ:  "A",
			raw:  `{"TTL":60,"targetResource":{"id":"/subscriptions/x/ip"}}`,
			kind: azurednstest.Public,
			why:  "it is an alias of /subscriptions/x/ip",
		},
		{
			name: "an alias that shows addresses",
			typ:  "A",
			raw:  `{"TTL":60,"targetResource":{"id":"/subscriptions/x/ip"},"ARecords":[{"ipv4Address":"192.0.2.1"}]}`,
			kind: azurednstest.Public,
			why:  "it is an alias",
		},
		{
			name: "an automatic registration",
			typ:  "A",
			raw:  `{"TTL":10,"isAutoRegistered":true,"ARecords":[{"ipv4Address":"192.0.2.1"}]}`,
			kind: azurednstest.Private,
			why:  "it was registered automatically",
		},
		{
			name: "an invalid value",
			typ:  "MX",
			raw:  `{"TTL":10,"MXRecords":[{"preference":10,"exchange":"a b"}]}`,
			kind: azurednstest.Public,
			why:  "it cannot be read",
		},
	} {
		a, b, id := startWithZone(t, c.kind)
		a.PutRaw(id, "www", c.typ, c.raw)
		before := a.Raw(id, "www", c.typ)
		if got := list(t, b, "zone.example"); len(got) != 0 {
			t.Errorf("%s is listed: %v", c.name, got)
		}

		values := map[string]string{"A": "192.0.2.1", "MX": "10 mail.zone.example"}
		wanted := rrset("www.zone.example", c.typ, values[c.typ])
		for _, change := range []backend.Change{{New: &wanted}, {Old: &wanted}} {
			err := b.Apply(t.Context(), "zone.example", []backend.Change{change})
			requireErrors(t, err, backend.Conflict, wanted.Key)
			if !errors.Is(err, backend.ErrConflict) || !strings.Contains(err.Error(), c.why) {
				t.Errorf("%s: the error does not contain %q: %v", c.name, c.why, err)
			}
		}
		if after := a.Raw(id, "www", c.typ); after != before {
			t.Errorf("%s became %s", c.name, after)
		}
	}
}

func TestCNAMEBesideCAAIsAConflict(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	a.PutRaw(id, "www", "CAA", `{"TTL":60,"caaRecords":[{"flags":0,"tag":"issue","value":"ca.example.net"}]}`)
	if got := list(t, b, "zone.example"); len(got) != 0 {
		t.Errorf("listed %v", got)
	}
	alias := rrset("www.zone.example", "CNAME", "lb.example.net")
	owner := rrset("cname-www.zone.example", "TXT", "owner")
	a.requireRequests(t, map[string]int{"RecordSets_Get": 1}, func() {
		err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &alias, Unit: alias.Name}, {New: &owner, Unit: alias.Name}})
		requireErrors(t, err, backend.Conflict, alias.Key, owner.Key)
		if !strings.Contains(err.Error(), "www.zone.example CAA exists there") {
			t.Errorf("the error does not name the CAA: %v", err)
		}
	})
	address := rrset("www.zone.example", "A", "192.0.2.1")
	apply(t.Context(), t, b, backend.Change{New: &address})
	if raw := a.Raw(id, "www", "CAA"); !strings.Contains(raw, "ca.example.net") {
		t.Errorf("the CAA became %s", raw)
	}
}

// Other record sets of the name were deleted after the last listing.
func TestDeletedRecordsAreNoConflict(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	others := []backend.RRset{rrset("www.zone.example", "A", "192.0.2.1"), rrset("www.zone.example", "AAAA", "2001:db8::1")}
	for _, r := range others {
		a.Put(id, r)
	}
	list(t, b, "zone.example")
	for _, r := range others {
		a.Remove(id, r.Key)
	}
	alias := rrset("www.zone.example", "CNAME", "lb.example.net")
	apply(t.Context(), t, b, backend.Change{New: &alias})
	a.requireRecords(t, id, "www CNAME lb.example.net")
}

func TestEmptyRecordSets(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	a.PutRaw(id, "www", "A", `{"TTL":60,"metadata":{"for":"later"}}`)
	if got := list(t, b, "zone.example"); len(got) != 0 {
		t.Errorf("listed %v", got)
	}
	wanted := rrset("www.zone.example", "A", "192.0.2.1")
	a.requireRequests(t, map[string]int{"RecordSets_CreateOrUpdate": 1}, func() { apply(t.Context(), t, b, backend.Change{New: &wanted}) })
	if raw := a.Raw(id, "www", "A"); !strings.Contains(raw, `"for":"later"`) {
		t.Errorf("the record set became %s", raw)
	}
}

// Azure can answer from a record set without values, and need not show why.
func TestEmptyRecordSetsOfOthersStay(t *testing.T) {
	t.Parallel()
	const plain, linked = `{"TTL":30}`, `{"TTL":30,"trafficManagementProfile":{"id":"/profiles/shop"}}`
	address, owner := rrset("www.zone.example", "A", "192.0.2.1"), rrset("a-www.zone.example", "TXT", "owner")
	for _, c := range []struct {
		existing           string
		isOwned, isWritten bool
	}{{plain, false, false}, {plain, true, true}, {linked, false, false}, {linked, true, false}} {
		a, b, id := startWithZone(t, azurednstest.Public)
		a.PutRaw(id, "www", "A", c.existing)
		if c.isOwned {
			a.Put(id, owner)
		}
		list(t, b, "zone.example")
		err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &address, Unit: address.Name}, {New: &owner, Unit: address.Name}})
		if got := a.Raw(id, "www", "A"); (got != c.existing) != c.isWritten || errors.Is(err, backend.ErrConflict) == c.isWritten {
			t.Errorf("%+v: got %s, %v", c, got, err)
		}
		if got := list(t, b, "zone.example"); !c.isOwned && len(got) > 0 {
			t.Errorf("%+v: the zone has %v", c, got)
		}
	}
}

// Another client has written after the last listing, so the ETag differs. The existing record set decides whether this is a conflict.
func TestConflictsWithOtherClients(t *testing.T) {
	t.Parallel()
	one := rrset("www.zone.example", "A", "192.0.2.1")
	two := rrset("www.zone.example", "A", "192.0.2.2")
	three := rrset("www.zone.example", "A", "192.0.2.3")
	for _, c := range []struct {
		name           string
		listed, actual *backend.RRset // in the zone at the listing, and at the change
		change         backend.Change
		conflict       bool
		wantRecords    []string
	}{
		{
			name: "another client created the same record", listed: nil, actual: &one,
			change: backend.Change{New: &one}, conflict: false, wantRecords: []string{"www A 192.0.2.1"},
		},
		{
			name: "another client created a different record", listed: nil, actual: &two,
			change: backend.Change{New: &one}, conflict: true, wantRecords: []string{"www A 192.0.2.2"},
		},
		{
			name: "another client made the same update", listed: &one, actual: &two,
			change: backend.Change{Old: &one, New: &two}, conflict: false, wantRecords: []string{"www A 192.0.2.2"},
		},
		{
			name: "another client made a different update", listed: &one, actual: &three,
			change: backend.Change{Old: &one, New: &two}, conflict: true, wantRecords: []string{"www A 192.0.2.3"},
		},
		{
			name: "another client rewrote the old value", listed: &one, actual: &one,
			change: backend.Change{Old: &one, New: &two}, conflict: false, wantRecords: []string{"www A 192.0.2.2"},
		},
		{
			name: "another client restored the old value", listed: &two, actual: &one,
			change: backend.Change{Old: &one, New: &two}, conflict: false, wantRecords: []string{"www A 192.0.2.2"},
		},
		{
			name: "another client deleted the record before our update", listed: &one, actual: nil,
			change: backend.Change{Old: &one, New: &two}, conflict: true, wantRecords: nil,
		},
		{
			name: "another client deleted the record before our delete", listed: &one, actual: nil,
			change: backend.Change{Old: &one}, conflict: false, wantRecords: nil,
		},
		{
			name: "another client changed the record before our delete", listed: &one, actual: &two,
			change: backend.Change{Old: &one}, conflict: true, wantRecords: []string{"www A 192.0.2.2"},
		},
		{
			name: "another client rewrote the record before our delete", listed: &one, actual: &one,
			change: backend.Change{Old: &one}, conflict: false, wantRecords: nil,
		},
	} {
		a, b, id := startWithZone(t, azurednstest.Public)
		store := func(state *backend.RRset) {
			if state == nil {
				a.Remove(id, one.Key)
			} else {
				a.Put(id, *state)
			}
		}
		store(c.listed)
		list(t, b, "zone.example")
		store(c.actual)

		err := b.Apply(t.Context(), "zone.example", []backend.Change{c.change})
		if c.conflict {
			requireErrors(t, err, backend.Conflict, one.Key)
		} else if err != nil {
			t.Errorf("%s: %v", c.name, err)
		}

		t.Log(c.name)
		a.requireRecords(t, id, c.wantRecords...)
	}
}

func TestLostResponsesAreNoConflict(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	one := rrset("www.zone.example", "A", "192.0.2.1")
	two := rrset("www.zone.example", "A", "192.0.2.2")
	a.LoseReplies(1)
	apply(t.Context(), t, b, backend.Change{New: &one})
	a.requireRecords(t, id, "www A 192.0.2.1")
	a.LoseReplies(1)
	apply(t.Context(), t, b, backend.Change{Old: &one, New: &two})
	a.requireRecords(t, id, "www A 192.0.2.2")
	a.LoseReplies(1)
	apply(t.Context(), t, b, backend.Change{Old: &two})
	a.requireRecords(t, id)
}

// A CNAME replaces an address, but cannot be created.
func TestFailedReplacementIsUndone(t *testing.T) {
	t.Parallel()
	address := rrset("www.zone.example", "A", "192.0.2.1")
	addressOwner := rrset("a-www.zone.example", "TXT", "owner")
	cname := rrset("www.zone.example", "CNAME", "lb.example.net")
	cnameOwner := rrset("cname-www.zone.example", "TXT", "owner")
	changes := func() []backend.Change {
		return []backend.Change{
			{Old: &address, Unit: address.Name},
			{New: &cname, Unit: address.Name},
			{New: &cnameOwner, Unit: address.Name},
			{Old: &addressOwner, Unit: address.Name},
		}
	}

	for _, c := range []struct {
		name        string
		status      int // of the writes of the CNAME
		wantKind    backend.Kind
		wantFailed  []backend.Key
		wantRecords []string
	}{
		{
			name:        "refused",
			status:      http.StatusBadRequest,
			wantKind:    backend.Rejected,
			wantFailed:  []backend.Key{cname.Key, address.Key, addressOwner.Key, cnameOwner.Key},
			wantRecords: []string{"a-www TXT owner", "www A 192.0.2.1"},
		},
		{
			// After a temporary failure, the new ownership record stays, because the next synchronization requests it again.
			name:        "unavailable",
			status:      http.StatusServiceUnavailable,
			wantKind:    backend.Temporary,
			wantFailed:  []backend.Key{cname.Key, address.Key, addressOwner.Key},
			wantRecords: []string{"a-www TXT owner", "cname-www TXT owner", "www A 192.0.2.1"},
		},
	} {
		a, b, id := startWithZone(t, azurednstest.Public)
		a.PutRaw(id, "www", "A", `{"TTL":300,"ARecords":[{"ipv4Address":"192.0.2.1"}],"metadata":{"team":"shop"}}`)
		a.Put(id, addressOwner)
		list(t, b, "zone.example")

		a.Refuse("CNAME/www", c.status)
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		err := b.Apply(ctx, "zone.example", changes())
		cancel()
		t.Log(c.name, err)
		requireErrors(t, err, c.wantKind, c.wantFailed...)
		a.requireRecords(t, id, c.wantRecords...)
		if raw := a.Raw(id, "www", "A"); !strings.Contains(raw, `"team":"shop"`) {
			t.Errorf("%s: the restored record set is %s", c.name, raw)
		}

		a.Refuse("", 0) // ends the fault
		list(t, b, "zone.example")
		apply(t.Context(), t, b, changes()...)
		a.requireRecords(t, id, "cname-www TXT owner", "www CNAME lb.example.net")
	}
}

// With an ownership record, external-dns would change another client's record in the next synchronization.
func TestConflictLeavesNoOwnershipRecord(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	theirs := rrset("www.zone.example", "A", "198.51.100.1")
	a.Put(id, theirs) // after we listed
	ours := rrset("www.zone.example", "A", "192.0.2.1")
	owner := rrset("a-www.zone.example", "TXT", "owner")
	err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &ours, Unit: ours.Name}, {New: &owner, Unit: ours.Name}})
	requireErrors(t, err, backend.Conflict, ours.Key, owner.Key)
	a.requireRecords(t, id, "www A 198.51.100.1")
	a.requireRequests(t, map[string]int{"RecordSets_Get": 1}, func() { // the conflict is known now, so nothing is written
		err = b.Apply(t.Context(), "zone.example", []backend.Change{{New: &ours, Unit: ours.Name}, {New: &owner, Unit: ours.Name}})
	})
	requireErrors(t, err, backend.Conflict, ours.Key, owner.Key)
}

func TestRejectedRecordDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	a.Refuse("A/bad", http.StatusBadRequest)
	good := rrset("good.zone.example", "A", "192.0.2.1")
	bad := rrset("bad.zone.example", "A", "192.0.2.2")
	err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &bad}, {New: &good}})
	requireErrors(t, err, backend.Rejected, bad.Key)
	if !strings.Contains(err.Error(), "azuredns: update zone.example: bad.zone.example A: 400 BadRequest: refused by the test") {
		t.Errorf("got %v", err)
	}
	a.requireRecords(t, id, "good A 192.0.2.1")
}
