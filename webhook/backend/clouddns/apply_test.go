package clouddns_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

// errorKinds returns the kind of error for each RRset.
func errorKinds(err error) map[string]backend.Kind {
	out := map[string]backend.Kind{}
	for _, e := range backend.Errors(err) {
		out[e.Key.String()] = e.Kind
	}
	return out
}

// requireErrors checks that exactly these RRsets have errors, of this kind.
func requireErrors(t *testing.T, err error, kind backend.Kind, keys ...string) {
	t.Helper()
	got := errorKinds(err)
	lacksError := func(key string) bool {
		gotKind, ok := got[key]
		return !ok || gotKind != kind
	}
	if len(got) != len(keys) || slices.ContainsFunc(keys, lacksError) {
		t.Fatalf("want %s about %q, got: %v", kind, keys, err)
	}
}

func mustApply(t *testing.T, b backend.Backend, changes []backend.Change) {
	t.Helper()
	if err := b.Apply(t.Context(), zone, changes); err != nil {
		t.Fatal(err)
	}
}

// updatesTo returns changes of the created addresses to another value.
func updatesTo(changes []backend.Change, value string) []backend.Change {
	var out []backend.Change
	for _, c := range changes {
		if c.New.Type == "A" {
			next := *c.New
			next.Values = []string{value}
			out = append(out, backend.Change{Old: c.New, New: &next, Unit: c.Unit})
		}
	}
	return out
}

// deletes returns the deletes of the created RRsets.
func deletes(changes []backend.Change) []backend.Change {
	out := slices.Clone(changes)
	for i := range out {
		out[i].Old, out[i].New = out[i].New, nil
	}
	return out
}

// With ownership records, 10,000 names are 20,002 RRsets on 21 pages. Each change has 1,000 additions or deletions.
func TestRequestsForTenThousandNames(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.Limit(func(l *clouddnstest.Limits) { l.SetsPerZone = 0 }) // so many names need a higher quota
	b := openBackend(t, c)
	all := createHosts(sampletest.Size(10_000), "192.0.2.1")
	mustList(t, b)
	onePercent, rest := all[:len(all)/100], all[len(all)/100:]
	allAfterChange := slices.Concat(withAddress(onePercent, "192.0.2.2"), rest)
	for _, step := range []struct {
		name    string
		changes []backend.Change
		writes  int
	}{
		{"create", all, sampletest.Size(20)},
		{"change 1 %", updatesTo(onePercent, "192.0.2.2"), 1},
		{"delete", deletes(allAfterChange), sampletest.Size(20)},
	} {
		s.ResetCalls()
		mustApply(t, b, step.changes)
		if calls := s.Calls(); calls["changes.create"] != step.writes || len(calls) != 1 {
			t.Errorf("%s: got the requests %v, want %d changes and nothing else", step.name, calls, step.writes)
		}

		s.ResetCalls()
		pages := 1 + len(s.Records(project, "main"))/1000
		mustList(t, b)
		if calls := s.Calls(); calls["resourceRecordSets.list"] != pages || len(calls) != 1 {
			t.Errorf("list after %s: got the requests %v, want %d pages and nothing else", step.name, calls, pages)
		}
	}
	if got := mustList(t, b); len(got) != 0 {
		t.Errorf("%d RRsets are left", len(got))
	}
}

// withAddress returns the changes with another address.
func withAddress(changes []backend.Change, value string) []backend.Change {
	out := slices.Clone(changes)
	for i, c := range out {
		if c.New.Type == "A" {
			next := *c.New
			next.Values = []string{value}
			out[i].New = &next
		}
	}
	return out
}

// The backend finds the rejected records even if the error does not name them.
func TestRejectedRecordsDoNotAffectOthers(t *testing.T) {
	t.Parallel()
	for name, limit := range map[string]func(*clouddnstest.Limits){
		"error with names":                       func(*clouddnstest.Limits) {},
		"error with indexes":                     func(l *clouddnstest.Limits) { l.IndexedMessage = true },
		"vague error":                            func(l *clouddnstest.Limits) { l.VagueMessage = true },
		"vague error and low quota of additions": func(l *clouddnstest.Limits) { l.VagueMessage, l.Additions = true, 90 },
		"vague error and low quota of bytes":     func(l *clouddnstest.Limits) { l.VagueMessage, l.Bytes = true, 4000 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, c := startFake(t)
			s.Limit(limit)
			s.Limit(func(l *clouddnstest.Limits) { l.RecordsPerSet = 2 })
			b := openBackend(t, c)
			mustList(t, b)
			changes := createHosts(100, "192.0.2.1")
			for _, i := range []int{37, 80} {
				invalid := *changes[2*i].New // each host has two changes, its address first
				invalid.Values = []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}
				changes[2*i].New = &invalid
			}
			err := b.Apply(t.Context(), zone, changes)
			requireErrors(t, err, backend.Rejected, "host00037.zone.example A", "a-host00037.zone.example TXT", "host00080.zone.example A",
				"a-host00080.zone.example TXT")
			if !strings.Contains(err.Error(), "quota for resource records per rrset") {
				t.Errorf("the service's reason is missing in: %v", err)
			}
			if got := mustList(t, b); len(got) != 2*98 {
				t.Errorf("%d RRsets were written, want the other 196", len(got))
			}
		})
	}
}

func TestFullZoneStillAcceptsUpdates(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	old := createHosts(50, "192.0.2.1")
	put(s, old)
	s.Limit(func(l *clouddnstest.Limits) { l.SetsPerZone = 2 + 100 + 20 }) // SOA and NS, the existing RRsets, and room for 20 more
	b := openBackend(t, c)
	mustList(t, b)
	additions := createHosts(500, "192.0.2.1")[len(old):]
	changes := slices.Concat(additions, updatesTo(old, "192.0.2.2"))
	err := b.Apply(t.Context(), zone, changes)
	for _, e := range backend.Errors(err) {
		if e.Kind != backend.Rejected || !strings.Contains(e.Err.Error(), "rrsetsPerManagedZone") {
			t.Fatalf("got %v", e)
		}
	}
	if got := len(mustList(t, b)); got != 120 {
		t.Errorf("the zone holds %d RRsets, want it full with 120", got)
	}
	if got := find(s, "host00000", "A").Rrdatas[0]; got != "192.0.2.2" {
		t.Errorf("an update was not made: %s", got)
	}
	if n := s.Calls()["changes.create"]; n > 30 {
		t.Errorf("too many requests: %d", n)
	}
}

func TestRepeatsAreHarmless(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]clouddnstest.Fault{
		"after a lost reply":           {LoseReply: true},
		"after two lost replies":       {LoseReply: true, Times: 2},
		"after a fault":                {Status: 503},
		"after too many requests":      {Status: 429, Reason: "rateLimitExceeded"},
		"after the API's own throttle": {Status: 403, Reason: "rateLimitExceeded"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, c := startFake(t)
			b := openBackend(t, c)
			mustList(t, b)
			all := createHosts(60, "192.0.2.1")
			for _, changes := range [][]backend.Change{all, updatesTo(all, "192.0.2.2"), deletes(withAddress(all, "192.0.2.2"))} {
				fault.Operation = "changes.create"
				s.Fail(fault)
				mustApply(t, b, changes)
				for i, c := range changes {
					held := find(s, strings.TrimSuffix(c.Key().Name, "."+zone), c.Key().Type)
					exists := held != nil
					if wantExists := c.New != nil; exists != wantExists {
						t.Fatalf("change %d of %s was not made", i, c.Key())
					}
				}
				mustList(t, b)
			}
		})
	}
}

// Another client has written all records since the last listing.
func TestManyChangesByOthers(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	all := createHosts(3000, "192.0.2.1")
	put(s, all)
	b := openBackend(t, c)
	mustList(t, b)
	for _, change := range updatesTo(all, "192.0.2.1") { // all addresses, with unchanged values
		r := record(*change.New)
		r.TTL = 77 // no conflict, but Cloud DNS rejects deletions with the old TTL, so the backend has to read the records again
		s.Put(project, "main", r)
	}
	s.ResetCalls()
	mustApply(t, b, updatesTo(all, "192.0.2.2"))
	if r := find(s, "host02999", "A"); r.Rrdatas[0] != "192.0.2.2" || r.TTL != 300 {
		t.Errorf("the service has %v", r)
	}
	const maxListings, pagesPerListing = 4, 7
	if calls := s.Calls(); calls["resourceRecordSets.list"] > maxListings*pagesPerListing || calls["changes.create"] > 12 {
		t.Errorf("got the requests %v", calls)
	}
}

// The backend finds the RRset in conflict even if the service's message does not name it.
func TestConflictWithoutDetails(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.Limit(func(l *clouddnstest.Limits) { l.VagueMessage = true })
	b := openBackend(t, c)
	mustList(t, b)
	theirs := set("host00003", "A", "198.51.100.1")
	s.Put(project, "main", record(theirs))
	requireErrors(t, b.Apply(t.Context(), zone, createHosts(10, "192.0.2.1")), backend.Conflict, "host00003.zone.example A",
		"a-host00003.zone.example TXT")
	if got := mustList(t, b); len(got) != 19 {
		t.Errorf("%d RRsets, want 18 and theirs", len(got))
	}
}

func TestUnsupportedRecordsAreConflicts(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.Put(project, "main", clouddnstest.Record{Name: "routed.zone.example.", Type: "A", TTL: 60,
		RoutingPolicy: map[string]any{"wrr": map[string]any{}}})
	s.Put(project, "main", clouddnstest.Record{Name: "caa.zone.example.", Type: "CAA", TTL: 60, Rrdatas: []string{`0 issue "ca.example"`}})
	before := len(s.Records(project, "main"))
	b := openBackend(t, c)
	mustList(t, b)
	requireErrors(t, b.Apply(t.Context(), zone, create(set("routed", "A", "192.0.2.1"))), backend.Conflict, "routed.zone.example A")
	old := set("routed", "A", "192.0.2.1")
	requireErrors(t, b.Apply(t.Context(), zone, []backend.Change{{Old: &old}}), backend.Conflict, "routed.zone.example A")
	requireErrors(t, b.Apply(t.Context(), zone, create(set("caa", "CNAME", "lb.example"))), backend.Conflict, "caa.zone.example CNAME")
	if after := len(s.Records(project, "main")); after != before {
		t.Errorf("%d RRsets, want %d", after, before)
	}
	mustApply(t, b, create(set("routed", "TXT", "beside"), set("caa", "A", "192.0.2.1")))
}

// A unit can create a CNAME after other units have deleted the records of that name.
func TestUnitsThatDependOnEachOther(t *testing.T) {
	t.Parallel()
	_, c := startFake(t)
	b := openBackend(t, c)
	old, txt := set("www", "A", "192.0.2.1"), set("www", "TXT", "owner")
	mustApply(t, b, create(old, txt))
	mustList(t, b)
	alias := set("www", "CNAME", "lb.example")
	mustApply(t, b, []backend.Change{{New: &alias, Unit: "one"}, {Old: &old, Unit: "two"}, {Old: &txt, Unit: "three"}})
	if got := keys(mustList(t, b)); !slices.Equal(got, []string{"www.zone.example CNAME"}) {
		t.Errorf("the zone holds %q", got)
	}
}

// The deletion must contain the TTL of 0.
func TestATTLOfZeroIsReplaced(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	old := set("www", "A", "192.0.2.1")
	r := record(old)
	r.TTL = 0
	s.Put(project, "main", r)
	b := openBackend(t, c)
	mustList(t, b)
	s.ResetCalls()
	mustApply(t, b, updatesTo(create(old), "192.0.2.2"))
	if calls := s.Calls(); calls["changes.create"] != 1 || find(s, "www", "A").TTL != 300 {
		t.Errorf("got the requests %v", calls)
	}
}

// The deletion must contain the values in their existing form.
func TestTXTValuesOfOtherClients(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	s.Put(project, "main", clouddnstest.Record{Name: "note.zone.example.", Type: "TXT", TTL: 60,
		Rrdatas: []string{`"grüße" "\; und mehr"`, "bare words"}})
	b := openBackend(t, c)
	sets := mustList(t, b)
	if want := []string{"barewords", "grüße; und mehr"}; len(sets) != 1 || !slices.Equal(sets[0].Values, want) {
		t.Fatalf("listed %q, want %q", sets, want)
	}
	next := set("note", "TXT", "new")
	mustApply(t, b, []backend.Change{{Old: &sets[0], New: &next}})
	if got := find(s, "note", "TXT").Rrdatas; !slices.Equal(got, []string{`"new"`}) {
		t.Errorf("the service has %q", got)
	}
}

func TestUnitLargerThanARequest(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	c.BatchSize = 3
	b := openBackend(t, c)
	var changes []backend.Change
	for i := range 10 {
		r := set(fmt.Sprintf("part%d", i), "A", "192.0.2.1")
		changes = append(changes, backend.Change{New: &r, Unit: "whole"})
	}
	mustApply(t, b, changes)
	if got := len(mustList(t, b)); got != 10 {
		t.Errorf("%d RRsets, want 10", got)
	}
	if n := s.Calls()["changes.create"]; n != 4 {
		t.Errorf("%d changes, want 4", n)
	}

	// A unit replaces two TXT records that are too long for one request. The first has a conflict, so the second is not changed.
	long := func(label, c string) backend.RRset { return set(label, "TXT", strings.Repeat(c, 48_000)) }
	one, two := long("one", "a"), long("two", "a")
	mustApply(t, b, []backend.Change{{New: &one, Unit: "u"}, {New: &two, Unit: "u"}})
	mustList(t, b)
	s.Put(project, "main", record(long("one", "x")))
	next1, next2 := long("one", "b"), long("two", "b")
	err := b.Apply(t.Context(), zone, []backend.Change{{Old: &one, New: &next1, Unit: "u"}, {Old: &two, New: &next2, Unit: "u"}})
	if got := errorKinds(err); len(got) != 2 || got["one.zone.example TXT"] != backend.Conflict {
		t.Fatalf("got %v", got)
	}
	if got := find(s, "two", "TXT").Rrdatas[0]; !strings.HasPrefix(got, `"aaa`) {
		t.Error("the second part was written although the first failed")
	}
}

func TestNextApplyContinuesAfterATimeout(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	all := createHosts(5000, "192.0.2.1")
	s.Limit(func(l *clouddnstest.Limits) { l.SetsPerZone += 2 }) // for the SOA and NS
	s.Fail(clouddnstest.Fault{Operation: "changes.create", After: 4, Times: 1000, Delay: time.Minute})
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	go func() { // cancel when four requests have succeeded and four hang
		for s.Calls()["changes.create"] < 8 && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		cancel(errors.New("out of time"))
	}()
	err := b.Apply(ctx, zone, all)
	isOneTemporaryError := err != nil && backend.KindOf(err) == backend.Temporary && len(backend.Errors(err)) == 1
	if !isOneTemporaryError || !strings.Contains(err.Error(), "4000 of 10000 changes were made before the timeout") {
		t.Errorf("got %v", err)
	}

	s.Heal()
	if got := len(mustList(t, b)); got != 4000 {
		t.Errorf("%d RRsets are there, want 4,000", got)
	}
	mustApply(t, b, all)
}

// If one request fails, the changes in the other requests are still made.
func TestFailureOfOneRequest(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	c.BatchSize = 2 // one host and its ownership record in each request
	b := openBackend(t, c)
	mustList(t, b)
	s.Fail(clouddnstest.Fault{Operation: "changes.create", Status: 501, Message: "not implemented"})
	err := b.Apply(t.Context(), zone, createHosts(4, "192.0.2.1"))
	if got := errorKinds(err); len(got) != 2 || backend.KindOf(err) != backend.Temporary {
		t.Errorf("got %v, want one unit to fail", err)
	}
	if got := len(mustList(t, b)); got != 6 {
		t.Errorf("%d RRsets are there, want 6", got)
	}
}

// The search for permitted names soon ends.
func TestMissingPermissions(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	s.Grant(func(string) bool { return false })
	errs := backend.Errors(b.Apply(t.Context(), zone, createHosts(4000, "192.0.2.1")))
	if len(errs) != 8000 || slices.ContainsFunc(errs, func(e *backend.Error) bool { return e.Kind != backend.Denied }) {
		t.Errorf("got %d errors, such as %v; want a denial for each RRset", len(errs), errs[0])
	}
	if n := s.Calls()["changes.create"]; n > 100 {
		t.Errorf("too many requests: %d", n)
	}
}

// One error is returned for all changes, and few of them are tried.
func TestInactiveBilling(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	s.Fail(clouddnstest.Fault{Operation: "changes.create", Times: 1000, Status: 403, Reason: "inactiveBillingState", Message: "Inactive"})
	requireZoneError(t, b.Apply(t.Context(), zone, createHosts(5000, "192.0.2.1")), backend.Denied, "Inactive", "10000 were not tried")
	if n := s.Calls()["changes.create"]; n > 4 { // the number of concurrent requests
		t.Errorf("too many requests: %d", n)
	}
}

// IAM conditions grant some record sets. All of them are written by the first call, wherever they are among the denied ones.
func TestPermissionsForSomeNames(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ denied, granted map[string]int }{ // the number of names for each pattern
		"few are denied":                 {map[string]int{"admin%d": 1, "mail%d": 1, "www%d": 1}, map[string]int{"app%d.apps": 40}},
		"a subdomain among many names":   {map[string]int{"a%d": 300, "z%d": 300}, map[string]int{"m%d.apps": 40}},
		"a subdomain among subdomains":   {map[string]int{"n%d.a": 100, "n%d.z": 100}, map[string]int{"n%d.m": 100}},
		"names with a prefix":            {map[string]int{"a%d": 5, "z%d": 40}, map[string]int{"dev%d": 40}},
		"every second name is forbidden": {map[string]int{"n%d-a": 30}, map[string]int{"n%d-b": 30}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			records := func(patterns map[string]int) (sets []backend.RRset) {
				for pattern, n := range patterns {
					for i := range n {
						sets = append(sets, set(fmt.Sprintf(pattern, i), "A", "192.0.2.1"))
					}
				}
				return sets
			}
			granted, denied := records(c.granted), records(c.denied)
			s, config := startFake(t)
			s.Grant(func(name string) bool {
				return slices.ContainsFunc(granted, func(r backend.RRset) bool { return r.Name+"." == name })
			})
			b := openBackend(t, config)
			err := b.Apply(t.Context(), zone, create(slices.Concat(denied, granted)...))
			if got := len(mustList(t, b)); got != len(granted) || len(backend.Errors(err)) != len(denied) {
				t.Errorf("%d names exist and %d have failed, want %d and %d", got, len(backend.Errors(err)), len(granted), len(denied))
			}
		})
	}
}
