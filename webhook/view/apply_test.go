package view_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// In these tests, one and twoViews are setups for the zone example.org. a(name, addresses...) is an A record, owner(id, type, name) is the
// ownership record of a record, and in(view, record) puts a record into a view.

type eps = []*endpoint.Endpoint

func TestApplyCreatesUpdatesAndDeletes(t *testing.T) {
	r := start(t, one())
	r.apply(t, plan.Changes{Create: eps{
		a("www.example.org", "192.0.2.2", "192.0.2.1"), owner("me", "a", "www.example.org"),
		a("gone.example.org", "192.0.2.3"), owner("me", "a", "gone.example.org"),
	}})
	old := a("www.example.org", "192.0.2.1", "192.0.2.2")
	old.ProviderSpecific = endpoint.ProviderSpecific{{Name: "txt/force-update", Value: "true"}}
	r.apply(t, plan.Changes{
		UpdateOld: eps{old, owner("me", "a", "www.example.org")},
		UpdateNew: eps{a("www.example.org", "192.0.2.9"), owner("me", "a", "www.example.org")},
		Delete:    eps{a("gone.example.org", "192.0.2.3"), owner("me", "a", "gone.example.org")},
	})
	check(t, "records", lines(r.records(t)),
		"a-www.example.org TXT 5m0s heritage=external-dns,external-dns/owner=me",
		"www.example.org A 5m0s 192.0.2.9")
}

// The ownership record of a wildcard has the asterisk in its name, unless a replacement is configured.
func TestWildcardKeepsItsOwnership(t *testing.T) {
	r := start(t, one())
	r.apply(t, plan.Changes{Create: eps{a("*.example.org", "192.0.2.1"), owner("me", "a", "*.example.org")}})
	check(t, "records", lines(r.records(t)),
		"*.example.org A 5m0s 192.0.2.1",
		"a-*.example.org TXT 5m0s heritage=external-dns,external-dns/owner=me")
}

func TestSwapOfTypesIsOneStep(t *testing.T) {
	r := start(t, one())
	r.apply(t, plan.Changes{Create: eps{a("www.example.org", "192.0.2.1"), owner("me", "a", "www.example.org")}})
	r.apply(t, plan.Changes{
		Delete: eps{a("www.example.org", "192.0.2.1"), owner("me", "a", "www.example.org")},
		Create: eps{record("CNAME", "www.example.org", "lb.example.com"), owner("me", "cname", "www.example.org")},
	})
	check(t, "records", lines(r.records(t)),
		"cname-www.example.org TXT 5m0s heritage=external-dns,external-dns/owner=me",
		"www.example.org CNAME 5m0s lb.example.com")
}

func TestApplyWritesToTheLongestMatchingZone(t *testing.T) {
	r := start(t, setup{views: []policy.View{{Name: "public", Zones: []string{"example.org", "test"}}}})
	r.apply(t, plan.Changes{Create: eps{a("a.example.org", "192.0.2.1"), a("b.test", "192.0.2.2")}})
	zone, err := r.backends[0].List(t.Context(), "test")
	if err != nil || len(zone) != 1 || zone[0].Name != "b.test" {
		t.Errorf("zone test holds %v, %v", zone, err)
	}
}

// A refused record is reported and skipped together with its ownership record. Other records are written.
func TestApplyIsolatesWhatItRefuses(t *testing.T) {
	r := start(t, one())
	err := r.Apply(t.Context(), &plan.Changes{Create: eps{
		a("good.example.org", "192.0.2.1"), owner("me", "a", "good.example.org"),
		a("other.example.com", "192.0.2.1"), owner("me", "a", "other.example.com"),
		a("bad.example.org", "not an address"), owner("me", "a", "bad.example.org"),
		a("example.org", "192.0.2.1"), owner("me", "a", "example.org"), // its TXT record, a-example.org, is outside the zone
		in("nowhere/x", a("fine.example.org", "192.0.2.7")),
	}})
	for _, part := range []string{"2 of 9 changes made", "other.example.com A: the name is in no zone of view public (example.org)",
		`"not an address" is not an A value`, "a-example.org TXT: the ownership record of example.org would be outside the zone"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("the error lacks %q: %v", part, err)
		}
	}
	check(t, "records", lines(r.records(t)),
		"a-good.example.org TXT 5m0s heritage=external-dns,external-dns/owner=me",
		"good.example.org A 5m0s 192.0.2.1")
}

func TestApplyReportsConflicts(t *testing.T) {
	r := start(t, one())
	r.backends[0].Put("example.org",
		backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: 5 * time.Minute, Values: []string{"203.0.113.1"}})
	err := r.Apply(t.Context(), &plan.Changes{
		UpdateOld: eps{a("www.example.org", "192.0.2.1")}, UpdateNew: eps{a("www.example.org", "192.0.2.2")},
		Create: eps{a("new.example.org", "192.0.2.1")},
	})
	if err == nil || !strings.Contains(err.Error(), "1 of 2 changes made") || !strings.Contains(err.Error(), "(conflict)") {
		t.Errorf("error %v", err)
	}
	if got := r.counter(t, "spokedns_changes_total", "backend", "memory", "result", "success"); got != 1 {
		t.Errorf("%v successes are counted", got)
	}
	if got := r.counter(t, "spokedns_changes_total", "result", "error", "op", "update"); got != 1 {
		t.Errorf("%v errors are counted", got)
	}
}

// An interrupted Apply can leave an ownership record without its record, and the next attempt may have other labels. The ownership record
// is reused if it has the same owner. Otherwise, it is a conflict.
func TestOrphanedOwnershipRecordIsReused(t *testing.T) {
	r := start(t, one())
	putOwnershipRecord := func(value string) {
		r.backends[0].Put("example.org",
			backend.RRset{Key: backend.Key{Name: "a-www.example.org", Type: "TXT"}, TTL: 5 * time.Minute, Values: []string{value}})
	}

	putOwnershipRecord("heritage=external-dns,external-dns/owner=me,external-dns/resource=ingress/a/b")
	create := plan.Changes{Create: eps{a("www.example.org", "192.0.2.1"), owner("me", "a", "www.example.org")}}
	r.records(t)
	r.apply(t, create)
	check(t, "records", lines(r.records(t)),
		"a-www.example.org TXT 5m0s heritage=external-dns,external-dns/owner=me", "www.example.org A 5m0s 192.0.2.1")

	putOwnershipRecord("heritage=external-dns,external-dns/owner=stranger")
	change := plan.Changes{
		UpdateOld: eps{a("www.example.org", "192.0.2.1"), owner("me", "a", "www.example.org")},
		UpdateNew: eps{a("www.example.org", "192.0.2.2"), owner("me", "a", "www.example.org")},
	}
	if err := r.Apply(t.Context(), &change); err == nil || !strings.Contains(err.Error(), "conflict") {
		t.Errorf("another owner's ownership record was overwritten: %v", err)
	}
	check(t, "records", lines(r.records(t)),
		"a-www.example.org TXT 5m0s heritage=external-dns,external-dns/owner=stranger", "www.example.org A 5m0s 192.0.2.1")
}

// An update creates a missing ownership record. The registry sends such updates when it changes the format of names.
func TestMissingOwnershipRecordIsCreated(t *testing.T) {
	r := start(t, one())
	r.apply(t, plan.Changes{Create: eps{a("www.example.org", "192.0.2.1")}})
	both := eps{a("www.example.org", "192.0.2.1"), owner("me", "a", "www.example.org")}
	r.apply(t, plan.Changes{UpdateOld: both, UpdateNew: both})
	if got := lines(r.records(t)); !strings.Contains(got, "a-www.example.org TXT") {
		t.Errorf("records:\n%s", got)
	}
}

func TestViewsAreIndependent(t *testing.T) {
	r := start(t, twoViews())
	r.apply(t, plan.Changes{Create: eps{
		in("public", a("www.example.org", "192.0.2.1")), in("internal", a("www.example.org", "10.0.0.1"))}})
	check(t, "records", lines(r.records(t)),
		"www.example.org A 5m0s 10.0.0.1 (internal)", "www.example.org A 5m0s 192.0.2.1 (public)")
	r.apply(t, plan.Changes{Delete: eps{in("internal", a("www.example.org", "10.0.0.1"))}})
	check(t, "records", lines(r.records(t)), "www.example.org A 5m0s 192.0.2.1 (public)")
}

func TestOneViewDownStopsNoOther(t *testing.T) {
	var backends []*flaky
	s := twoViews()
	s.wrap = func(b backend.Backend) backend.Backend {
		f := &flaky{Backend: b}
		backends = append(backends, f)
		return f
	}
	r := start(t, s)
	backends[0].failApply(errDown)
	err := r.Apply(t.Context(), &plan.Changes{Create: eps{
		in("public", a("www.example.org", "192.0.2.1")), in("internal", a("www.example.org", "10.0.0.1"))}})
	if err == nil ||
		!strings.Contains(err.Error(), "1 of 2 changes made; view public: flaky: update example.org: connection refused (temporary)") {
		t.Errorf("error %v", err)
	}
	check(t, "records", lines(r.records(t)), "www.example.org A 5m0s 10.0.0.1 (internal)")
}

func TestDryRunChangesNothing(t *testing.T) {
	s := one()
	s.change = func(c *view.Config) { c.DryRun = true }
	r := start(t, s)
	r.apply(t, plan.Changes{Create: eps{a("www.example.org", "192.0.2.1")}})
	if got := r.records(t); len(got) != 0 {
		t.Errorf("records: %s", lines(got))
	}
	r.apply(t, plan.Changes{Create: eps{a("www.example.org", "192.0.2.1")}}) // external-dns repeats it in every synchronization
	n := strings.Count(r.log.String(), `level=INFO msg="dry run: would change"`)
	if n != 1 || r.counter(t, "spokedns_changes_total", "result", "dry_run") != 2 {
		t.Errorf("logged %d times:\n%s", n, r.log)
	}
}

// ownedRecords returns n addresses, each with its ownership record.
func ownedRecords(n int, format string) eps {
	var out eps
	for i := range n {
		name := fmt.Sprintf(format, i)
		e := a(name, "192.0.2.1")
		e.Labels = endpoint.Labels{"owner": "me"}
		out = append(out, e, owner("me", "a", name))
	}
	return out
}

// External-dns before v0.18 wrote a second ownership TXT for each record, and never removes it. The deletion limit must not count
// these as records that remain.
func TestMassDeletionWithOldOwnershipTexts(t *testing.T) {
	r := start(t, one())
	all := ownedRecords(30, "h%d.example.org")
	r.apply(t, plan.Changes{Create: all})
	for i := range 30 {
		r.apply(t, plan.Changes{
			Create: eps{record("TXT", fmt.Sprintf("old-h%d.example.org", i), `"heritage=external-dns,external-dns/owner=me"`)},
		})
	}
	err := r.Apply(t.Context(), &plan.Changes{Delete: all})
	if err == nil || !strings.Contains(err.Error(), "refused to delete 30 records") {
		t.Errorf("error %v", err)
	}
}

func TestRepeatedChangeIsLogged(t *testing.T) {
	r := start(t, one())
	for range 3 {
		r.apply(t, plan.Changes{Create: eps{a("www.example.org", "192.0.2.1")}})
		r.backends[0].Remove("example.org", backend.Key{Name: "www.example.org", Type: "A"})
	}
	n := r.counter(t, "spokedns_repeated_changes_total")
	if n != 1 || !strings.Contains(r.log.String(), "the same change again and again") { // only the third change is suspicious
		t.Errorf("%v repeats are counted; log:\n%s", n, r.log)
	}
}

// Changes of other names do not hide a repeated change, and alternating values do not count as a repeated change.
func TestRepeatsAreCountedForEachRecord(t *testing.T) {
	r := start(t, one())
	update := func(name, from, to string) {
		r.apply(t, plan.Changes{UpdateOld: eps{a(name, from)}, UpdateNew: eps{a(name, to)}})
	}
	r.apply(t, plan.Changes{Create: eps{a("reverted.example.org", "192.0.2.66"), a("alternating.example.org", "192.0.2.0")}})
	from, to := "192.0.2.0", "192.0.2.1"
	for range 8 {
		update("reverted.example.org", "192.0.2.66", "192.0.2.1")
		r.backends[0].Put("example.org", backend.RRset{
			Key: backend.Key{Name: "reverted.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.66"},
		})
		update("alternating.example.org", from, to)
		from, to = to, from
	}
	if n := r.counter(t, "spokedns_repeated_changes_total"); n != 6 { // of 8 equal changes, the first two are not suspicious
		t.Errorf("%v repeats are counted, want 6", n)
	}
	if want := `record="reverted.example.org A" values=[192.0.2.1] old=[192.0.2.66] times=8`; !strings.Contains(r.log.String(), want) {
		t.Errorf("the log lacks %s:\n%s", want, r.log)
	}
}

func TestTheSameFailureIsLoggedOnce(t *testing.T) {
	s := one()
	var f *flaky
	s.wrap = func(b backend.Backend) backend.Backend {
		f = &flaky{Backend: b}
		return f
	}
	r := start(t, s)
	f.failApply(errDown)
	for range 3 {
		if err := r.Apply(t.Context(), &plan.Changes{Create: ownedRecords(3, "h%d.example.org")}); err == nil {
			t.Fatal("apply succeeds")
		}
	}
	if n := strings.Count(r.log.String(), "change failed"); n != 1 {
		t.Errorf("logged %d times:\n%s", n, r.log)
	}
	if n := r.counter(t, "spokedns_changes_total", "result", "error"); n != 18 {
		t.Errorf("%v errors are counted, want 3 times 6", n)
	}

	notes := r.Notes()
	if len(notes) != 1 || !strings.Contains(notes[0], "6 changes failed in the last synchronization, such as to create h0.example.org A") {
		t.Errorf("notes: %q", notes)
	}

	for range 2 { // nothing is requested any more
		r.records(t)
	}
	if notes := r.Notes(); len(notes) != 0 {
		t.Errorf("nothing fails, and still there are notes: %q", notes)
	}
}

// The timeout of one operation does not stop the others.
func TestApplyContinuesAfterOneTimeout(t *testing.T) {
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend { return timingOut{b} }
	r := start(t, s)
	err := r.Apply(t.Context(), &plan.Changes{
		Create: eps{a("a.example.org", "192.0.2.1"), a("b.example.org", "192.0.2.1"), a("c.example.org", "192.0.2.1")},
	})
	if err == nil ||
		!strings.HasPrefix(err.Error(), "2 of 3 changes made; view public: test: update: a.example.org A: context deadline exceeded") {
		t.Errorf("error %v", err)
	}
}

// timingOut is a backend in which the first change of each Apply times out.
type timingOut struct{ backend.Backend }

func (b timingOut) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	err := b.Backend.Apply(ctx, zone, changes[1:])
	return errors.Join(err, &backend.Error{Kind: backend.Temporary, Op: "test: update", Key: changes[0].Key(), Err: context.DeadlineExceeded})
}

// slow is a backend that times out after a number of changes.
type slow struct {
	backend.Backend
	remaining int
	end       context.CancelFunc
}

func (s *slow) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	n := min(s.remaining, len(changes))
	s.remaining -= n
	err := s.Backend.Apply(ctx, zone, changes[:n])
	if n == len(changes) {
		return err
	}
	s.end()
	return errors.Join(err, backend.Unfinished(ctx, "slow: update", zone, changes[n:], n))
}

func TestLargeApplyReportsItsProgress(t *testing.T) {
	ctx, end := context.WithCancel(t.Context())
	defer end()
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend { return &slow{Backend: b, remaining: 24_000, end: end} }
	r := start(t, s)
	err := r.Apply(ctx, &plan.Changes{Create: ownedRecords(30_000, "h%d.example.org")})
	if err == nil || !strings.HasPrefix(err.Error(), "24000 of 60000 changes made; the next call continues") {
		t.Errorf("error %v", err)
	}
	if got := len(r.records(t)); got != 24_000 {
		t.Errorf("%d records", got)
	}
	made := r.counter(t, "spokedns_changes_total", "result", "success")
	late := r.counter(t, "spokedns_changes_total", "result", "late")
	if made != 24_000 || late != 36_000 {
		t.Errorf("%v made and %v late are counted", made, late)
	}
}

// A backend can stop before the deadline, because a server has failed or too little time is left. The remaining changes must not count as
// applied.
func TestUnattemptedChangesDoNotCountAsApplied(t *testing.T) {
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend { return &slow{Backend: b, remaining: 2, end: func() {}} }
	r := start(t, s)
	err := r.Apply(t.Context(), &plan.Changes{Create: ownedRecords(3, "h%d.example.org")})
	if err == nil || !strings.HasPrefix(err.Error(), "2 of 6 changes made; view public: slow: update") {
		t.Errorf("error %v", err)
	}
	if made := r.counter(t, "spokedns_changes_total", "result", "success"); made != 2 {
		t.Errorf("%v changes are counted as made, want 2", made)
	}
}

func TestApplyAfterTheDeadlineChangesNothing(t *testing.T) {
	r := start(t, one())
	r.records(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := r.Apply(ctx, &plan.Changes{Create: eps{a("www.example.org", "192.0.2.1")}})
	if err == nil || !strings.Contains(err.Error(), "0 of 1 changes made") {
		t.Errorf("error %v", err)
	}
}

func TestApplyToleratesIrregularChanges(t *testing.T) {
	r := start(t, one())
	r.apply(t, plan.Changes{})
	r.apply(t, plan.Changes{Create: eps{nil, a("WWW.Example.ORG.", "192.0.2.1"), a("www.example.org", "192.0.2.2", "192.0.2.1")}})
	check(t, "two creates of one key", lines(r.records(t)), "www.example.org A 5m0s 192.0.2.1,192.0.2.2")
	r.apply(t, plan.Changes{UpdateOld: eps{a("www.example.org", "192.0.2.1", "192.0.2.2")}})
	check(t, "an UpdateOld alone", lines(r.records(t)), "www.example.org A 5m0s 192.0.2.1,192.0.2.2")
	r.apply(t, plan.Changes{Delete: eps{a("www.example.org", "192.0.2.1", "192.0.2.2"), nil}, Create: eps{a("www.example.org", "192.0.2.3")}})
	check(t, "a delete and a create of one key", lines(r.records(t)), "www.example.org A 5m0s 192.0.2.3")
}

// The handler turns a panic into an error. Later requests must not wait for a mutex that is still locked.
func TestAPanicWhileDeletionsAreReviewedLeavesNothingLocked(t *testing.T) {
	s := one()
	s.change = func(c *view.Config) {
		c.MinDeletes = 1
		c.Log = slog.New(slog.NewTextHandler(panicOnErrors{}, &slog.HandlerOptions{Level: slog.LevelError}))
	}
	r := start(t, s)
	all := eps{a("a.example.org", "10.0.0.1"), a("b.example.org", "10.0.0.1")}
	r.apply(t, plan.Changes{Create: all})
	panicked := backend.Caught(func() { _ = r.Apply(t.Context(), &plan.Changes{Delete: all}) })
	if panicked == nil {
		t.Fatal("the deletion was not blocked, so there was no panic")
	}
	if got := len(r.adjust(t, all...)); got != len(all) {
		t.Errorf("the next Adjust returns %d records, want %d", got, len(all))
	}
}

// panicOnErrors is a log that cannot be written.
type panicOnErrors struct{}

func (panicOnErrors) Write([]byte) (int, error) { panic("in the review") }
