package batchwrite

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// The services in this file add one fault each to fakeService. The type argument int is the version that it stores with each RRset.

// unreadable is a service with names that cannot be read.
type unreadable struct {
	*fakeService
	hidden map[string]bool
}

var errHidden = &backend.Error{Kind: backend.Temporary, Op: "test: look", Err: errBroken}

func (s unreadable) At(ctx context.Context, name string, types []string, known []Record[int]) ([]Record[int], error) {
	if s.hidden[name] {
		return nil, errHidden
	}
	return s.fakeService.At(ctx, name, types, known)
}

func (s unreadable) All(ctx context.Context) (*Content[int], error) {
	if len(s.hidden) > 0 {
		return nil, errHidden
	}
	return s.fakeService.All(ctx)
}

func batchesOf(s Service[int]) Batches[int] {
	emptyState := new(ZoneStates[int]).Of("example.org")
	return Batches[int]{Service: s, Op: "test", Zone: "example.org", ZoneState: emptyState, Parallel: 1, Page: 1000}
}

// applySerially makes changes, one request after the other. listed is the last listing of the zone, which may be outdated.
// scope is what one request can change: an RRset, a Name or the whole Zone.
func applySerially(t *testing.T, s Service[int], listed *Content[int], scope Scope, changes ...backend.Change) error {
	t.Helper()
	b := batchesOf(s)
	b.Scope = scope
	return b.Apply(t.Context(), listed, changes)
}

// requireFailed requires that err is about exactly these RRsets.
func requireFailed(t *testing.T, err error, want ...backend.Key) {
	t.Helper()
	var got []string
	for _, e := range backend.Errors(err) {
		for _, key := range append([]backend.Key{e.Key}, e.Rest...) { // one error can be about several RRsets
			got = append(got, key.String())
		}
	}
	slices.Sort(got)
	got = slices.Compact(got)
	var keys []string
	for _, key := range want {
		keys = append(keys, key.String())
	}
	slices.Sort(keys)
	if !slices.Equal(got, keys) {
		t.Errorf("%q failed, want %q: %v", got, keys, err)
	}
}

// A name that cannot be read does not affect the others, neither before the first request nor after a refusal.
func TestAnUnreadableNameDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	hidden, other := host(1, "TXT", "a"), host(2, "TXT", "a")
	changes := []backend.Change{{New: &hidden}, {New: &other}}
	for _, isConflictListed := range []bool{true, false} {
		s := &unreadable{newFakeService(), map[string]bool{}}
		listed := NewContent[int](0)
		// A conflict makes Apply read the hidden name: at once if the listing shows it, otherwise after the service has refused the write.
		s.put(host(1, "TXT", "theirs"))
		if isConflictListed {
			listed, _ = s.All(t.Context())
		}
		s.hidden[hidden.Name] = true
		requireFailed(t, applySerially(t, s, listed, RRset, changes...), hidden.Key)
		if got := s.sets[other.Key].Set; !got.Same(&other) {
			t.Errorf("conflict listed: %v: %s was not written", isConflictListed, other.Key)
		}
	}
}

// closing is a service that accepts some requests, and then refuses all.
type closing struct {
	*fakeService
	accepts int // how many more writes it accepts
}

var errClosed = errors.New("closed")

func (s *closing) Send(ctx context.Context, edits []Edit[int]) error {
	s.accepts--
	if s.accepts < 0 {
		return errClosed
	}
	return s.fakeService.Send(ctx, edits)
}

func (s *closing) Refusal(err error, edits []Edit[int]) Refusal {
	if errors.Is(err, errClosed) {
		return Refusal{Reason: Closed, Kind: backend.Denied, Err: err}
	}
	return s.fakeService.Refusal(err, edits)
}

// Changes that were made before a service closed have no error. An error about the whole zone would include them.
func TestChangesBeforeTheServiceClosedHaveNoError(t *testing.T) {
	t.Parallel()
	var changes []backend.Change
	var keys []backend.Key
	for i := range 5 {
		r := host(i, "TXT", "a")
		changes = append(changes, backend.Change{New: &r})
		keys = append(keys, r.Key)
	}
	err := applySerially(t, &closing{fakeService: newFakeService(), accepts: 2}, NewContent[int](0), RRset, changes...)
	requireFailed(t, err, keys[2:]...)
	if backend.KindOf(err) != backend.Denied {
		t.Errorf("%v, want it denied", err)
	}

	// If no change was made, one error without a key is about the whole zone.
	err = applySerially(t, &closing{fakeService: newFakeService(), accepts: 0}, NewContent[int](0), RRset, changes...)
	requireFailed(t, err, backend.Key{})
}

func TestNothingIsReadAfterTheServiceClosed(t *testing.T) {
	t.Parallel()
	fake := newFakeService()
	theirs, ours, other := host(1, "TXT", "theirs"), host(1, "TXT", "a"), host(2, "TXT", "a")
	fake.put(theirs) // conflicts with ours, so Apply would read the name again after it has sent the other change
	listed, _ := fake.All(t.Context())
	fake.requests = 0 // from here on it counts only reads, because closing passes no write on
	// The call fails. Only its reads are of interest.
	_ = applySerially(t, &closing{fakeService: fake, accepts: 0}, listed, RRset, backend.Change{New: &ours}, backend.Change{New: &other})
	if fake.requests > 0 {
		t.Errorf("got %d reads, want 0", fake.requests)
	}
}

// Errors while undoing changes are reported, also if the records are not the cause.
func TestErrorsWhileUndoingAreReported(t *testing.T) {
	t.Parallel()
	fake := newFakeService()
	address, alias := host(1, "A", "192.0.2.1"), host(1, "CNAME", "a.example")
	fake.put(address)
	listed, _ := fake.All(t.Context())
	// The service accepts the deletion of the address. It then refuses to create the alias, and to restore the address.
	err := applySerially(t, &closing{fakeService: fake, accepts: 1}, listed, RRset, backend.Change{Old: &address}, backend.Change{New: &alias})
	requireFailed(t, err, alias.Key)
	if !strings.Contains(err.Error(), "h1.example.org A could not be put back: closed") {
		t.Error(err)
	}
}

// Records that were deleted after the listing cause no conflict.
func TestRecordsDeletedAfterTheListingCauseNoConflict(t *testing.T) {
	t.Parallel()
	fake := newFakeService()
	fake.put(host(1, "TXT", "theirs"))
	fake.put(host(2, "TXT", "theirs"))
	fake.put(host(2, "A", "192.0.2.1"))
	listed, _ := fake.All(t.Context())

	// Another program replaces all listed records by unrelated ones.
	clear(fake.sets)
	for i := range 5 {
		fake.put(host(10+i, "A", "192.0.2.1"))
	}

	text, alias := host(1, "TXT", "a"), host(2, "CNAME", "a.example") // both conflict with the outdated listing
	if err := applySerially(t, fake, listed, Zone, backend.Change{New: &text, Unit: "u"}, backend.Change{New: &alias, Unit: "u"}); err != nil {
		t.Error(err)
	}
}

// A guard is a record that must be as expected for the rest of its unit to be made. Another program has changed a guard and an address
// while the pages of the zone were read, so the listing has the old guard and the new address. Nothing must be written.
func TestAGuardIsReadBeforeTheFirstRequest(t *testing.T) {
	t.Parallel()
	oldGuard, newGuard := host(1, "TXT", "before"), host(1, "TXT", "after")
	oldAddress, newAddress := host(2, "A", "192.0.2.1"), host(2, "A", "192.0.2.2")
	unit := oldAddress.Name
	for name, changes := range map[string][]backend.Change{
		"restored": {
			{Old: &oldGuard, New: &oldGuard, Unit: unit, Guard: true},
			{Old: &newAddress, New: &oldAddress, Unit: unit},
		},
		"deleted": {
			{Old: &oldGuard, Unit: unit, Guard: true},
			{Old: &newAddress, Unit: unit},
		},
	} {
		for _, scope := range []Scope{Zone, Name, RRset} {
			fake := newFakeService()
			fake.put(oldGuard)
			fake.put(newAddress)
			listed, _ := fake.All(t.Context())
			fake.put(newGuard)
			written := false
			fake.fault = func(int) error { // called for each write
				written = true
				return nil
			}
			requireFailed(t, applySerially(t, fake, listed, scope, changes...), oldGuard.Key, newAddress.Key)
			if written {
				t.Errorf("%s in scope %d: something was written", name, scope)
			}
		}
	}
}

// overlapping is a service that delays a deletion until its second listing has read the zone. That listing returns after the deletion, and
// still contains the deleted record.
type overlapping struct {
	*fakeService
	listings      int
	secondListing chan struct{} // closed when the second listing has read the zone
}

func (s *overlapping) All(ctx context.Context) (*Content[int], error) {
	c, err := s.fakeService.All(ctx)
	s.listings++
	if s.listings == 1 {
		s.put(host(2, "TXT", "theirs")) // a write to this name is now refused, which causes the second listing
	} else {
		close(s.secondListing)
		time.Sleep(time.Second) // lets the deletion finish first
	}
	return c, err
}

func (s *overlapping) Send(ctx context.Context, edits []Edit[int]) error {
	if isDeletion := edits[0].After == nil; isDeletion {
		<-s.secondListing
	}
	return s.fakeService.Send(ctx, edits)
}

// An outdated listing must not make Apply forget its own deletion. Unit v deletes an address, and unit w creates a CNAME in its place.
// Meanwhile, the service refuses unit u, which makes Apply list the zone again.
func TestAListingDoesNotRestoreRecordsDeletedInTheMeantime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &overlapping{fakeService: newFakeService(), secondListing: make(chan struct{})}
		address, alias := host(1, "A", "192.0.2.1"), host(1, "CNAME", "a.example")
		conflicting, inSameUnit := host(2, "TXT", "a"), host(3, "TXT", "a")
		s.put(address)
		b := batchesOf(s)
		b.Room = Cost{2} // changes in a request
		b.Parallel = 2
		changes := []backend.Change{
			{New: &conflicting, Unit: "u"}, // conflicts with the record that overlapping adds after the first listing
			{New: &inSameUnit, Unit: "u"},
			{Old: &address, Unit: "v"}, // made during the second listing
			{New: &alias, Unit: "w"},   // must succeed, although the second listing contains the address
		}
		var notListed *Content[int] // so Apply makes the first listing itself
		requireFailed(t, b.Apply(t.Context(), notListed, changes), conflicting.Key, inSameUnit.Key)
	})
}

// slow is a service that needs a second to read a name.
type slow struct{ *fakeService }

func (s slow) At(ctx context.Context, name string, types []string, known []Record[int]) ([]Record[int], error) {
	time.Sleep(time.Second)
	return s.fakeService.At(ctx, name, types, known)
}

func TestNamesAreReadConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := slow{newFakeService()}
		var changes []backend.Change
		for i := range 8 {
			r := host(i, "TXT", "a")
			s.put(r) // the listing shows the change as already made, which Apply verifies by reading the name
			changes = append(changes, backend.Change{New: &r})
		}
		listed, _ := s.All(t.Context())
		began := time.Now()
		b := batchesOf(s)
		b.Parallel = 4
		b.Page = 1 // a listing then needs more requests than reading each name
		// Eight reads of a second each, four at a time.
		if err := b.Apply(t.Context(), listed, changes); err != nil || time.Since(began) != 2*time.Second {
			t.Errorf("took %s, and %v", time.Since(began), err)
		}
	})
}
