package synchronization_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// adjusted returns the state after the response to an Adjust, for version 7 of the objects.
func adjusted(a synchronization.Adjustment) (*synchronization.State, *zones.Snapshot) {
	s, listing := &synchronization.State{}, &zones.Snapshot{Records: &zones.Records{}}
	s.Begin(start)
	s.Listed(listing)
	s.Adjusting()
	s.CaughtUp(7)
	s.Adjusted(a, start)
	return s, listing
}

func TestTheResultOfAnApplyDecidesWhatIsPublished(t *testing.T) {
	for name, c := range map[string]struct {
		result                synchronization.Result
		isInSync, isPublished bool
	}{
		"succeeded": {synchronization.Succeeded, true, true},
		"failed":    {synchronization.Failed, false, true},
		"aborted":   {synchronization.Aborted, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := adjusted(synchronization.Adjustment{Objects: claim.NewIndex().Snapshot(), Requested: 1})
			done := s.Applying()
			if objects, _ := s.LastComplete(start.Add(time.Hour)); objects != nil || s.IsInSync(7) {
				t.Error("the objects count as published during the Apply")
			}
			done(c.result)
			objects, _ := s.LastComplete(start.Add(time.Hour))
			if s.IsInSync(7) != c.isInSync || (objects != nil) != c.isPublished {
				t.Errorf("in sync: %t, published objects: %v", s.IsInSync(7), objects)
			}
		})
	}
}

func TestASynchronizationWithoutChangesEndsAfterAWhile(t *testing.T) {
	s, _ := adjusted(synchronization.Adjustment{Objects: claim.NewIndex().Snapshot(), OutdatedHosts: []string{"www.example.org"}})
	if objects, _ := s.LastComplete(start.Add(time.Second)); objects != nil {
		t.Error("the objects count as published, although an Apply may follow")
	}
	if objects, outdated := s.LastComplete(start.Add(time.Minute)); objects == nil || !outdated["www.example.org"] {
		t.Errorf("got the objects %v, and the outdated hosts %v", objects, outdated)
	}
}

func TestOnlyOneVersionIsInSyncUntilThereIsWork(t *testing.T) {
	for name, event := range map[string]func(*synchronization.State){
		"Begin": func(s *synchronization.State) { s.Begin(start) }, "Invalidate": (*synchronization.State).Invalidate,
	} {
		s, _ := adjusted(synchronization.Adjustment{})
		if !s.IsInSync(7) || s.IsInSync(8) {
			t.Errorf("version 7 is in sync: %t, version 8: %t", s.IsInSync(7), s.IsInSync(8))
		}
		if event(s); s.IsInSync(7) {
			t.Errorf("the version is in sync after %s", name)
		}
	}
}

func TestIdleMeansNoRecordsAndNoChanges(t *testing.T) {
	s, _ := adjusted(synchronization.Adjustment{})
	s.Applying()(synchronization.Succeeded)
	if s.End(); s.IsIdle() {
		t.Error("idle after changes")
	}
	s.Adjusted(synchronization.Adjustment{Requested: 1}, start)
	if s.End(); s.IsIdle() {
		t.Error("idle with a requested record")
	}
	s.Adjusted(synchronization.Adjustment{}, start)
	if s.End(); !s.IsIdle() {
		t.Error("not idle")
	}
}

func TestSettledNeedsTheListingOfExternalDNS(t *testing.T) {
	calls := 0
	s, listing := adjusted(synchronization.Adjustment{IsStable: func() bool { calls++; return true }})
	for range 2 {
		if !s.IsSettled(listing) || calls != 1 {
			t.Errorf("settled: %t, after %d calls of IsStable", s.IsSettled(listing), calls)
		}
	}
	if s.IsSettled(nil) || s.IsSettled(&zones.Snapshot{Records: &zones.Records{}}) {
		t.Error("settled with a listing that external-dns does not have")
	}
	if s.Adjusting(); s.IsSettled(listing) {
		t.Error("settled during an Adjust")
	}
}

func TestOnlyOneApplyGetsTheListing(t *testing.T) {
	s, listing := adjusted(synchronization.Adjustment{})
	if first, second := s.TakeListing(), s.TakeListing(); first != listing || second != nil {
		t.Errorf("got %p and %p, want %p and nil", first, second, listing)
	}
}

func TestChangedViewsLastUntilTheNextAdjust(t *testing.T) {
	var s synchronization.State
	s.NoteNewViews()
	if s.Begin(start); !s.HaveViewsChanged() {
		t.Error("a listing has ended the change")
	}
	if s.Adjusted(synchronization.Adjustment{}, start); s.HaveViewsChanged() {
		t.Error("an Adjust has not ended the change")
	}
}

func TestASynchronizationOnlyCoversTheChangesBeforeItsBeginning(t *testing.T) {
	at := func(second int) time.Time { return start.Add(time.Duration(second) * time.Second) }
	var s synchronization.State
	expect := func(what string, now, want time.Time) {
		t.Helper()
		if got := s.CompleteUpTo(now); !got.Equal(want) {
			t.Errorf("%s: complete up to %v, want %v", what, got, want)
		}
	}
	s.Begin(at(0))
	s.Adjusted(synchronization.Adjustment{DecidedUpTo: at(5)}, at(5))
	expect("an Apply may follow", at(6), time.Time{})
	expect("none has followed", at(9), at(0))
	s.Adjusted(synchronization.Adjustment{DecidedUpTo: at(10)}, at(10))
	expect("external-dns has used its cache", at(19), at(5))
	s.Begin(at(20))
	s.Adjusted(synchronization.Adjustment{}, at(21))
	expect("external-dns is behind", at(29), at(5))
	s.Begin(at(30))
	s.Adjusted(synchronization.Adjustment{DecidedUpTo: at(20)}, at(31))
	expect("a record awaits the limit", at(39), at(20))
}
