package batchwrite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

// fakeService is a service that other programs write, too. Raw is the version of a record set.
type fakeService struct {
	mu            sync.Mutex
	sets          map[backend.Key]Record[int]
	version       int
	requests      int
	unfit         map[string]bool // values that it cannot store
	namesCulprits bool            // its errors name the record sets that it refuses
	fault         func(request int) error
}

func newFakeService() *fakeService {
	return &fakeService{sets: map[backend.Key]Record[int]{}, unfit: map[string]bool{}}
}

func (fake *fakeService) put(r backend.RRset) {
	fake.version++
	fake.sets[r.Key] = Record[int]{Key: r.Key, Set: &r, Raw: fake.version}
}

var (
	errTaken  = errors.New("another record exists")
	errUnfit  = errors.New("it cannot be stored")
	errBroken = errors.New("out of order")
	errLost   = errors.New("the answer was lost")
)

type refused struct {
	error
	keys []backend.Key
}

func (fake *fakeService) Form(c backend.Change) (backend.Change, error) {
	return Formed(backend.Limits{Types: []string{"A", "CNAME", "TXT"}, DefaultTTL: time.Minute}, "example.org", c)
}
func (fake *fakeService) Encode(*backend.RRset) int { return 0 }
func (fake *fakeService) At(_ context.Context, name string, _ []string, _ []Record[int]) (records []Record[int], err error) {
	fake.mu.Lock()
	defer fake.mu.Unlock()
	fake.requests++
	for _, r := range fake.sets {
		if r.Name == name {
			records = append(records, r)
		}
	}
	return records, nil
}

func (fake *fakeService) All(context.Context) (*Content[int], error) {
	fake.mu.Lock()
	defer fake.mu.Unlock()
	fake.requests++
	c := NewContent[int](0)
	for _, r := range fake.sets {
		c.Add(r)
	}
	return c, nil
}

func (fake *fakeService) Cost(e Edit[int]) Cost {
	bytes := 0
	for _, r := range []*Record[int]{e.Before, e.After} {
		if r != nil {
			bytes += len(strings.Join(r.Set.Values, ""))
		}
	}
	return Cost{1, bytes} // one record set, and the size of its values
}

// meetsPreconditionOf reports whether sets has the record that the edit expects, or none if it expects none.
func meetsPreconditionOf(e Edit[int], sets map[backend.Key]Record[int]) bool {
	existing, exists := sets[e.Key()]
	if e.Before == nil {
		return !exists
	}
	if !exists || !existing.Set.Same(e.Before.Set) {
		return false
	}
	// Of records that were written during the Apply, only the RRset is known, not the version.
	return e.Before.Raw == 0 || e.Before.Raw == existing.Raw
}

func (fake *fakeService) Send(_ context.Context, edits []Edit[int]) error {
	fake.mu.Lock()
	defer fake.mu.Unlock()
	fake.requests++
	var injected error
	if fake.fault != nil {
		injected = fake.fault(fake.requests)
	}
	if injected != nil && !errors.Is(injected, errLost) {
		return injected
	}
	if err := fake.commit(edits); err != nil {
		return err
	}
	return injected // with errLost, the request fails although the edits were made
}

// commit makes all edits, or refuses them all.
func (fake *fakeService) commit(edits []Edit[int]) error {
	var taken, unfit []backend.Key
	next := maps.Clone(fake.sets)
	for _, e := range edits {
		if !meetsPreconditionOf(e, next) {
			taken = append(taken, e.Key())
		}
		delete(next, e.Key())
	}
	for _, e := range edits {
		if e.After == nil {
			continue
		}
		if slices.ContainsFunc(e.After.Set.Values, func(v string) bool { return fake.unfit[v] }) {
			unfit = append(unfit, e.Key())
		}
		for k := range next {
			onlyOneIsCNAME := (k.Type == "CNAME") != (e.Key().Type == "CNAME")
			if k.Name == e.Key().Name && onlyOneIsCNAME {
				taken = append(taken, e.Key())
			}
		}
		fake.version++
		next[e.Key()] = Record[int]{Key: e.Key(), Set: e.After.Set, Raw: fake.version}
	}
	switch {
	case len(taken) > 0:
		return &refused{errTaken, taken}
	case len(unfit) > 0:
		return &refused{errUnfit, unfit}
	}
	fake.sets = next
	return nil
}

func (fake *fakeService) Refusal(err error, _ []Edit[int]) Refusal {
	r := Refusal{Reason: Failed, Err: err}
	var why *refused
	if errors.As(err, &why) {
		r.Reason, r.Kind = Unfit, backend.Rejected
		if errors.Is(why.error, errTaken) {
			r.Reason, r.Kind = Stale, backend.Temporary
		}
		if fake.namesCulprits {
			r.Named = why.keys
		}
	}
	return r
}

func host(i int, typ, value string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: fmt.Sprintf("h%d.example.org", i), Type: typ}, TTL: time.Minute, Values: []string{value}}
}

// The first Apply meets invalid records, an outdated listing and a failing request. It must report what it has not made, change a name
// together with its ownership record, and keep the records of other programs. A second Apply without faults must succeed.
func TestApplyWithRandomFaults(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		fake := newFakeService()
		fake.namesCulprits = rapid.Bool().Draw(t, "errors name the record sets")
		fake.unfit["unfit"] = true
		const hosts = 12
		b := Batches[int]{
			Service: fake, Op: "test: update", Zone: "example.org", ZoneState: new(ZoneStates[int]).Of(""), Parallel: 2, Page: 5,
			Scope: rapid.SampledFrom([]Scope{Zone, Name, RRset}).Draw(t, "scope"), Careful: rapid.Bool().Draw(t, "careful"),
			Room: Cost{rapid.IntRange(1, 9).Draw(t, "room"), 60},
		}
		for _, r := range drawOwnedHosts(t, "existing", hosts, onlyValid) {
			fake.put(r)
		}
		listed, _ := fake.All(t.Context())
		changes := difference(listed, drawOwnedHosts(t, "wanted", hosts, someUnfit))

		theirs := putRecordsOfOthers(t, fake, hosts)
		hasFault := injectRandomFault(t, fake)

		before := maps.Clone(fake.sets)
		failed := failedKeys(t, b.Apply(t.Context(), listed, changes))
		requireMadeOrFailed(t, fake, changes, failed)
		if !hasFault { // after a temporary error, a unit may stay partly made
			requireFailedUnitsUnchanged(t, changes, failed, before, fake.sets)
		}
		for key, r := range theirs {
			if got := fake.sets[key]; !got.Set.Same(&r) {
				t.Fatalf("%s is %v, but another client wrote it after the listing", key, got.Set)
			}
		}

		fake.fault = nil
		requireConvergence(t, b, drawOwnedHosts(t, "at last", hosts, onlyValid))
	})
}

// putRecordsOfOthers writes up to three TXT records as other programs would, and returns them.
func putRecordsOfOthers(t *rapid.T, fake *fakeService, hosts int) map[backend.Key]backend.RRset {
	theirs := map[backend.Key]backend.RRset{}
	for range rapid.IntRange(0, 3).Draw(t, "others") {
		r := host(rapid.IntRange(0, hosts-1).Draw(t, "theirs"), "TXT", "theirs")
		if _, hasCNAME := fake.sets[backend.Key{Name: r.Name, Type: "CNAME"}]; !hasCNAME {
			fake.put(r)
			theirs[r.Key] = r
		}
	}
	return theirs
}

// injectRandomFault plans a temporary error for one of the requests after the first listing, or for none.
func injectRandomFault(t *rapid.T, fake *fakeService) (injected bool) {
	const listingRequests = 1
	faultyRequest := rapid.IntRange(0, 8).Draw(t, "bad request")
	faultErr := rapid.SampledFrom([]error{errBroken, errLost}).Draw(t, "how")
	if faultyRequest == 0 {
		return false
	}
	fake.fault = func(request int) error {
		if request == listingRequests+faultyRequest {
			return faultErr
		}
		return nil
	}
	return true
}

// failedKeys returns the RRsets that the result of an Apply reports as failed.
func failedKeys(t *rapid.T, result error) map[backend.Key]bool {
	failed := map[backend.Key]bool{}
	for _, e := range backend.Errors(result) {
		if e.Key == (backend.Key{}) {
			t.Fatalf("unexpected error about the whole zone: %v", e)
		}
		failed[e.Key] = true
	}
	return failed
}

// requireFailedUnitsUnchanged requires that no record of a unit has changed if one of its changes has failed.
func requireFailedUnitsUnchanged(t *rapid.T, changes []backend.Change, failed map[backend.Key]bool, old, now map[backend.Key]Record[int]) {
	hasFailed := func(c backend.Change) bool { return failed[c.Key()] }
	hasChanged := func(c backend.Change) bool { return !now[c.Key()].Set.Same(old[c.Key()].Set) }
	for _, unit := range backend.Units(changes) {
		if slices.ContainsFunc(unit, hasFailed) && slices.ContainsFunc(unit, hasChanged) {
			t.Fatalf("%s is changed in part, although there was no temporary error", unit[0].Group())
		}
	}
}

// requireConvergence requires that one Apply with a new listing gives the zone exactly the wanted records.
func requireConvergence(t *rapid.T, b Batches[int], want map[backend.Key]backend.RRset) {
	listed, _ := b.All(t.Context())
	if err := b.Apply(t.Context(), listed, difference(listed, want)); err != nil {
		t.Fatal(err)
	}
	listed, _ = b.All(t.Context())
	if left := difference(listed, want); len(left) > 0 {
		t.Fatalf("%d changes are left after an Apply without faults", len(left))
	}
}

// Values for the parameter unfit of drawOwnedHosts.
const (
	onlyValid = false
	someUnfit = true
)

// drawOwnedHosts draws records with their ownership records. With unfit, some have a value that cannot be stored.
func drawOwnedHosts(t *rapid.T, label string, hosts int, unfit bool) map[backend.Key]backend.RRset {
	values := rapid.SampledFrom([]string{"a.example", "b.example", "c.example"})
	out := map[backend.Key]backend.RRset{}
	for i := range hosts {
		typ := rapid.SampledFrom([]string{"", "CNAME", "TXT"}).Draw(t, label)
		if typ == "" {
			continue
		}
		r := host(i, typ, values.Draw(t, "value"))
		if unfit && rapid.IntRange(0, 9).Draw(t, "unfit") == 0 {
			r.Values[0] = "unfit"
		}
		out[r.Key] = r
		owner := host(i, "TXT", "owner of a "+typ)
		owner.Name = "own-" + owner.Name
		out[owner.Key] = owner
	}
	return out
}

// requireMadeOrFailed requires an error for each change that was not made, or cannot be stored.
func requireMadeOrFailed(t *rapid.T, fake *fakeService, changes []backend.Change, failed map[backend.Key]bool) {
	for _, c := range changes {
		got, exists := fake.sets[c.Key()]
		made := !exists
		if c.New != nil {
			made = exists && got.Set.Same(c.New)
		}
		if !made && !failed[c.Key()] {
			t.Fatalf("%s was not made and not reported", c.Key())
		}
		if c.New != nil && c.New.Values[0] == "unfit" && !failed[c.Key()] {
			t.Fatalf("%s cannot be stored, and there is no error", c.Key())
		}
	}
}

// difference returns the changes from one zone to another, with a unit for each name.
func difference(have *Content[int], want map[backend.Key]backend.RRset) (changes []backend.Change) {
	existing := map[backend.Key]*backend.RRset{}
	for i, r := range have.Sets {
		existing[r.Key] = &have.Sets[i]
		if _, wanted := want[r.Key]; !wanted {
			changes = append(changes, backend.Change{Old: &have.Sets[i]})
		}
	}
	for key, r := range want {
		if old := existing[key]; !old.Same(&r) {
			changes = append(changes, backend.Change{Old: old, New: &r})
		}
	}
	for i := range changes {
		changes[i].Unit = strings.TrimPrefix(changes[i].Key().Name, "own-")
	}
	slices.SortFunc(changes, func(a, b backend.Change) int { return strings.Compare(a.Key().String(), b.Key().String()) })
	return changes
}

// If one request panics, the others are made.
func TestAPanicInARequest(t *testing.T) {
	t.Parallel()
	fake := newFakeService()
	fake.fault = func(n int) error {
		if n == 1 {
			panic("a fault of ours")
		}
		return nil
	}
	one, two := host(1, "TXT", "a"), host(2, "TXT", "a")
	err := applySerially(t, fake, NewContent[int](0), RRset, backend.Change{New: &one}, backend.Change{New: &two})
	requireFailed(t, err, one.Key)
	if !strings.Contains(err.Error(), "panic: ") || len(fake.sets) != 1 {
		t.Errorf("%d record sets, and %v", len(fake.sets), err)
	}
}

// After two failed requests in a row, no other is sent.
func TestRequestsStopAfterFailures(t *testing.T) {
	t.Parallel()
	fake := newFakeService()
	fake.fault = func(int) error { return errBroken }
	var changes []backend.Change
	for i := range 50 {
		r := host(i, "TXT", "a")
		changes = append(changes, backend.Change{New: &r})
	}
	b := batchesOf(fake)
	b.Room = Cost{10} // changes in a request
	b.Page = 1
	err := b.Apply(t.Context(), NewContent[int](0), changes)
	const message = "0 changes were made before, 30 were not tried"
	const wantErrors = 2*10 + 1 // one for each change of the two requests, and one for the rest
	n := len(backend.Errors(err))
	stoppedAfterTwo := fake.requests == 2 && n == wantErrors
	if !stoppedAfterTwo || !strings.Contains(err.Error(), message) {
		t.Errorf("%d requests, %d errors: %.300v", fake.requests, n, err)
	}
}
