package hosted_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// In these tests, the zone begins with the TXT records a=1 and b=1, and its listing is cached. s.change writes through the backend, and
// s.put and s.remove write as another program would. s.requireListed takes the expected records, and the requests since the last check.

func TestWritesAndConflictsUpdateTheListing(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.requireNoError(errors.Join(s.change("a", "1", "2"), s.change("b", "1", absent), s.change("c", absent, "1")))
		s.requireListed("a=2 c=1", "write:3")
		s.put("d", "theirs")
		if err := s.change("d", absent, "1"); backend.KindOf(err) != backend.Conflict {
			s.t.Errorf("got %v, want a conflict", err)
		}
		s.requireListed("a=2 c=1 d=theirs", "read:1 write:1")
	})
}

func TestKeysAreReadAfterALostResponse(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("write", fault{err: errDown})
		s.inject("read", fault{err: errDown})
		_ = s.change("a", "1", "2") // fails, although the service makes the change
		if sets, err := s.List(s.t.Context(), zone); !errors.Is(err, errDown) {
			s.t.Errorf("listed %v, %v, although the result of a write is unknown", sets, err)
		}
		s.repair("read")
		s.requireListed("a=2 b=1", "read:2 write:1")
		s.requireListed("a=2 b=1", noRequests)
	})
}

func TestAnUnchangedZoneStaysTheSameSlice(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.requireNoError(s.change("a", "1", "2"))
		before := s.list()
		for _, keys := range [][]backend.Key{keys("b", "missing"), wholeZone()} {
			s.requireNoError(s.Refresh(s.t.Context(), zone, keys))
			if &s.list()[0] != &before[0] {
				s.t.Errorf("another slice after reading %v", keys)
			}
		}
	})
}

func TestARenewalNeitherDelaysNorLosesAWrite(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.remove("b")
		s.inject("list", fault{delay: 2 * time.Minute})
		time.Sleep(lifetime - time.Second)
		s.requireListed("a=1 b=1", "list:1") // starts the slow renewal, and returns the old listing
		time.Sleep(time.Minute)
		s.requireNoError(s.change("a", "1", "2"))
		s.requireListed("a=2 b=1", "write:1")
		time.Sleep(time.Minute + time.Second)
		s.requireListed("a=2", noRequests) // the renewal has noticed that b is gone, and has not reset a
	})
}

func TestAnExpiredListingIsNotReturned(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.remove("b")
		time.Sleep(lifetime)
		s.requireListed("a=1", "list:1")
		s.put("a", "2")
		s.Expire()
		s.requireListed("a=2", "list:1")
	})
}

func TestAZoneThatKeepsFailingBecomesAnError(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("list", fault{err: errDown})
		for age := time.Duration(0); age < 2*lifetime; age += time.Second {
			wantError := age >= lifetime*3/2 // a listing lasts half a lifetime longer while it is being renewed
			_, err := s.List(s.t.Context(), zone)
			if gotError := errors.Is(err, errDown); gotError != wantError {
				s.t.Fatalf("after %s: %v", age, err)
			}
			time.Sleep(time.Second)
		}
		if n := s.counts()["list"]; n > 60 {
			s.t.Errorf("%d listings, want about one a minute", n)
		}
		s.repair("list")
		time.Sleep(time.Minute)
		s.requireListed("a=1 b=1", "list:1")
	})
}

func TestADeniedRenewalIsAnErrorAtOnce(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("list", fault{err: errDenied})
		time.Sleep(lifetime - time.Second)
		s.requireListed("a=1 b=1", "list:1") // starts the renewal, which fails in the background
		if _, err := s.List(s.t.Context(), zone); backend.KindOf(err) != backend.Denied {
			s.t.Errorf("got %v, want it to be denied", err)
		}
	})
}

func TestAThrottledListingContinues(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("list", fault{err: errThrottled})
		time.AfterFunc(5*time.Minute, func() { s.repair("list") })
		s.requireNoError(s.Refresh(s.t.Context(), zone, wholeZone()))
	})
}

func TestRenewalsAreSpreadOverTheLifetime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		all := make([]*service, 100)
		renewed := map[*service]bool{}
		for i := range all {
			all[i] = newService(t)
		}
		for range 10 {
			time.Sleep(lifetime/10 - time.Second)
			before := len(renewed)
			for _, s := range all {
				s.list() // starts a renewal if one is due
				if s.counts()["list"] > 0 {
					renewed[s] = true
				}
			}
			if n := len(renewed) - before; n > 40 { // about 10 are expected; the rest is room for chance
				t.Errorf("%d of 100 listings in a tenth of the time", n)
			}
		}
		if len(renewed) != len(all) {
			t.Errorf("only %d listings were renewed", len(renewed))
		}
	})
}

// b is the ownership record of a, and has another owner than in the cached listing.
func TestAnOldListingDoesNotChangeAnothersRecord(t *testing.T) {
	t.Parallel()
	update := []backend.Change{{Old: txt("a", "1"), New: txt("a", "2")}, {Old: txt("b", "1"), New: txt("b", "1"), Unit: "a." + zone}}
	deletion := []backend.Change{{Old: txt("a", "1")}, {Old: txt("b", "1"), Unit: "a." + zone}}
	for _, c := range []struct {
		scope    batchwrite.Scope
		changes  []backend.Change
		requests string
	}{
		// One request has both records. The service refuses it, and both names are read.
		{batchwrite.Zone, update, "read:2 write:1"},
		{batchwrite.Zone, deletion, "read:2 write:1"},
		// Each record would need its own request, so the conflict is found by reading first.
		{batchwrite.RRset, update, "read:1"},
		{batchwrite.RRset, deletion, "read:2"},
	} {
		withService(t, func(s *service) {
			s.scope = c.scope
			s.put("b", "theirs")
			if err := s.Apply(s.t.Context(), zone, c.changes); backend.KindOf(err) != backend.Conflict {
				s.t.Errorf("got %v, want a conflict", err)
			}
			s.requireListed("a=1 b=theirs", c.requests)
		})
	}
}

func TestACallerThatTimesOutLearnsOfThrottling(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.Expire()
		s.inject("list", fault{err: errThrottled})
		ctx, cancel := context.WithTimeout(s.t.Context(), 15*time.Second)
		defer cancel()
		if _, err := s.List(ctx, zone); err == nil || !strings.Contains(err.Error(), "throttled") {
			s.t.Errorf("got %v", err)
		}
	})
}
