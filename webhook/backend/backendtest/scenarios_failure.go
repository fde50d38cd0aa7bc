package backendtest

import (
	"context"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// failureScenarios test the state of the zone after failures.
func failureScenarios() []scenario {
	return []scenario{
		{"changes can be repeated after a lost response", checkRepeatAfterLostResponse},
		{"partly applied changes can be repeated", checkRepeatAfterPartialApply},
		{"a conflict does not stop the other changes", checkConflictIsIsolated},
		{"an invalid record does not stop the other changes", checkInvalidRecordIsIsolated},
		{"every conflict is reported", checkEveryConflictIsReported},
		{"a failed unit does not stop other units", checkFailedUnitIsIsolated},
		{"a CNAME and an address cannot be created together", checkCNAMEExcludesAddress},
		{"a canceled context causes a temporary error", checkCanceledContext},
		{"an apply that times out can be resumed", checkResumeAfterTimeout},
	}
}

func checkRepeatAfterLostResponse(t *testing.T, _ Harness, z *zone) {
	z.syncTo(t, a("changed", "192.0.2.1"), a("deleted", "192.0.2.2"), a("extended", "192.0.2.3"))
	want := z.rrsets(t, a("changed", "192.0.2.9"), a("created", "192.0.2.8"), a("extended", "192.0.2.3", "192.0.2.4"))
	changes := z.plan(z.list(t), want)
	z.syncRRsets(t, want) // makes the changes for the first time
	restarted := z.reopen(t)
	if err := restarted.Apply(t.Context(), z.Zone, changes); err != nil {
		t.Fatalf("repeat the changes with a restarted backend: %v", err)
	}
	requireEqual(t, "after repeating the changes", want, list(t, restarted, z.Zone))
}

func checkRepeatAfterPartialApply(t *testing.T, _ Harness, z *zone) {
	want := z.rrsets(t, a("one", "192.0.2.1"), a("two", "192.0.2.2"), a("three", "192.0.2.3"))
	changes := z.plan(z.list(t), want)
	if err := z.Backend.Apply(t.Context(), z.Zone, changes[:1]); err != nil {
		t.Fatal(err)
	}
	if err := z.Backend.Apply(t.Context(), z.Zone, changes); err != nil {
		t.Fatalf("apply all changes after the first was made: %v", err)
	}
	z.syncRRsets(t, want)
}

func checkConflictIsIsolated(t *testing.T, _ Harness, z *zone) {
	z.putAsOtherWriter(t, z.rrset(t, a("host037", "198.51.100.1")))
	want, badKey := z.hundredHosts(t)
	requireErrors(t, z.applyAll(t, want), backend.Conflict, badKey)
	want[badKey] = z.want[badKey] // the other writer's record stays
	z.want = want
	z.requireListed(t, "after one conflict among a hundred")
	z.requireServed(t)
}

func checkInvalidRecordIsIsolated(t *testing.T, _ Harness, z *zone) {
	want, badKey := z.hundredHosts(t)
	invalid := want[badKey]
	invalid.Name = "host037.elsewhere.example"
	delete(want, badKey)
	changes := append(creates(want), backend.Change{New: &invalid})
	requireErrors(t, z.Backend.Apply(t.Context(), z.Zone, changes), backend.Rejected, invalid.Key)
	z.want = want
	z.requireListed(t, "after one invalid record among a hundred")
}

func checkEveryConflictIsReported(t *testing.T, _ Harness, z *zone) {
	z.putAsOtherWriter(t, z.rrset(t, a("one", "198.51.100.1")))
	z.putAsOtherWriter(t, z.rrset(t, a("three", "198.51.100.3")))
	one, three := z.rrset(t, a("one", "192.0.2.1")), z.rrset(t, a("three", "192.0.2.3"))
	two := z.rrset(t, a("two", "192.0.2.2"))
	requireErrors(t, z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{New: &one}, {New: &two}, {New: &three}}),
		backend.Conflict, one.Key, three.Key)
	z.want[two.Key] = two
	z.requireListed(t, "after two conflicts")
}

func checkFailedUnitIsIsolated(t *testing.T, _ Harness, z *zone) {
	z.putAsOtherWriter(t, z.rrset(t, a("bad", "198.51.100.1")))
	bad := z.rrsets(t, a("bad", "192.0.2.1"), txt("a-bad", "owner").in("bad"))
	good := z.rrsets(t, a("good", "192.0.2.2"), txt("a-good", "owner").in("good"))
	badKey := z.rrset(t, a("bad", "192.0.2.1")).Key
	err := z.Backend.Apply(t.Context(), z.Zone, append(z.createsInUnits(bad), z.createsInUnits(good)...))
	if z.limits.Atomic == backend.AtomicRRset { // a part of the failed unit may have been written, so only the conflicting record is checked
		requireReported(t, err, backend.Conflict, badKey)
		z.requireUnchanged(t, badKey, z.want[badKey])
		return
	}
	ownershipKey := z.rrset(t, txt("a-bad", "owner")).Key
	requireErrors(t, err, backend.Conflict, badKey, ownershipKey)
	maps.Copy(z.want, good)
	z.requireListed(t, "after one of two units failed")
}

func checkCNAMEExcludesAddress(t *testing.T, _ Harness, z *zone) {
	alias := z.rrset(t, cname("www", "lb.example.net."))
	address := z.rrset(t, a("www", "192.0.2.1"))
	err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{New: &alias}, {New: &address}})
	if err == nil {
		t.Error("a CNAME and an address of one name were both accepted")
	}
	listed := z.list(t)
	_, hasAlias := listed[alias.Key]
	_, hasAddress := listed[address.Key]
	if hasAlias && hasAddress {
		t.Errorf("a CNAME and an address of one name are both listed: %v", listed)
	}
}

func checkCanceledContext(t *testing.T, _ Harness, z *zone) {
	z.syncTo(t, a("www", "192.0.2.1"))
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	want := z.rrsets(t, a("www", "192.0.2.2"), a("new", "192.0.2.3"))
	changes := z.plan(z.list(t), want)
	if err := z.Backend.Apply(ended, z.Zone, changes); err == nil || backend.KindOf(err) != backend.Temporary {
		t.Errorf("apply with an ended context: %v, want a temporary error", err)
	}
	z.requireListed(t, "after an apply whose context had ended")
	if sets, err := z.Backend.List(ended, z.Zone); err == nil || sets != nil || backend.KindOf(err) != backend.Temporary {
		t.Errorf("list with an ended context: %d RRsets and %v, want a temporary error and no RRsets", len(sets), err)
	}
	z.syncRRsets(t, want)
}

func checkResumeAfterTimeout(t *testing.T, _ Harness, z *zone) {
	var records []record
	for i := range 400 {
		records = append(records, a(fmt.Sprintf("host%03d", i), "192.0.2.1"))
	}
	want := z.rrsets(t, records...)
	// Wherever a call times out, its completed changes must persist, and the next call must continue from there.
	for _, timeout := range []time.Duration{time.Microsecond, time.Millisecond, 5 * time.Millisecond, 20 * time.Millisecond} {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		err := z.Backend.Apply(ctx, z.Zone, creates(want))
		cancel()
		if err != nil && backend.KindOf(err) != backend.Temporary {
			t.Fatalf("apply that timed out: %v, want a temporary error", err)
		}

		existing := z.list(t)
		for key, set := range existing {
			if wanted, ok := want[key]; !ok || !wanted.Same(&set) {
				t.Fatalf("%s was left as %q", key, set.Values)
			}
		}
		requireMissingReported(t, err, want, existing)
	}
	z.syncRRsets(t, want)
}

// hundredHosts returns the A records of a hundred hosts, and the key of host037, which the tests let fail.
func (z *zone) hundredHosts(t *testing.T) (map[backend.Key]backend.RRset, backend.Key) {
	t.Helper()
	records := make([]record, 100)
	for i := range records {
		records[i] = a(fmt.Sprintf("host%03d", i), fmt.Sprintf("192.0.2.%d", i))
	}
	return z.rrsets(t, records...), z.rrset(t, records[37]).Key
}

// applyAll creates all RRsets in want without listing the zone first.
func (z *zone) applyAll(t *testing.T, want map[backend.Key]backend.RRset) error {
	t.Helper()
	return z.Backend.Apply(t.Context(), z.Zone, creates(want))
}

func creates(want map[backend.Key]backend.RRset) []backend.Change {
	changes := make([]backend.Change, 0, len(want))
	for _, set := range want {
		changes = append(changes, backend.Change{New: &set})
	}
	return changes
}

// createsInUnits returns the changes that create the RRsets, with Unit set.
func (z *zone) createsInUnits(sets map[backend.Key]backend.RRset) []backend.Change {
	changes := creates(sets)
	for i := range changes {
		changes[i].Unit = z.units[changes[i].Key()]
	}
	return changes
}

func (z *zone) requireUnchanged(t *testing.T, key backend.Key, want backend.RRset) {
	t.Helper()
	if got, ok := z.list(t)[key]; !ok || !got.Same(&want) {
		t.Errorf("%s is %q, want it untouched as %q", key, got.Values, want.Values)
	}
}

// requireMissingReported requires that err reports every RRset that was not written.
func requireMissingReported(t *testing.T, err error, want, existing map[backend.Key]backend.RRset) {
	t.Helper()
	named := map[backend.Key]bool{}
	for _, e := range backend.Errors(err) {
		if e.Key == (backend.Key{}) {
			return // the error covers the whole zone
		}
		named[e.Key] = true
		for _, key := range e.Rest {
			named[key] = true
		}
	}
	for key := range want {
		if _, exists := existing[key]; !exists && !named[key] {
			t.Fatalf("%s was not written, and no error reports it: %v", key, err)
		}
	}
}

// requireReported requires that err includes an error of this kind for key.
func requireReported(t *testing.T, err error, kind backend.Kind, key backend.Key) {
	t.Helper()
	for _, e := range backend.Errors(err) {
		if e.Key == key && e.Kind == kind {
			return
		}
	}
	t.Errorf("want %s about %s, got: %v", kind, key, err)
}
