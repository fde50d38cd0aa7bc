package listing_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/listing"
)

// service returns the number of each listing after a delay.
type service struct {
	mu    sync.Mutex
	asked int
	took  time.Duration
	err   error
}

func (s *service) list(ctx context.Context, last int) (int, error) {
	s.mu.Lock()
	s.asked++
	n := s.asked
	took := s.took
	err := s.err
	s.mu.Unlock()
	select {
	case <-time.After(took):
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
	return n, err
}

func newCache(t *testing.T, lifetime time.Duration) *listing.Cache[int] {
	t.Helper()
	c := listing.New[int](lifetime)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// requireListing requires that Get returns the service's listing with the number want. The first listing has the number 1.
func requireListing(t *testing.T, c *listing.Cache[int], s *service, want int) {
	t.Helper()
	if got, err := c.Get(t.Context(), "z", s.list); err != nil || got != want {
		t.Fatalf("got listing %d, %v; want %d", got, err, want)
	}
}

func TestWithoutALifetimeEachGetLists(t *testing.T) {
	c, s := newCache(t, 0), &service{}
	requireListing(t, c, s, 1)
	requireListing(t, c, s, 2)
	if last, ok := c.Last("z"); !ok || last != 2 {
		t.Errorf("Last is %d, %t; want 2", last, ok)
	}
	if _, ok := c.Last("other"); ok {
		t.Error("Last knows a zone that was never listed")
	}
}

func TestAListingIsGoodForItsLifetime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache(t, time.Minute)
		s := &service{took: time.Second}
		requireListing(t, c, s, 1)
		time.Sleep(58 * time.Second) // with the listing's own second, one second of the lifetime is left
		requireListing(t, c, s, 1)
		time.Sleep(time.Second) // counted from when it began
		requireListing(t, c, s, 2)
		c.Changed("z")
		requireListing(t, c, s, 3)
	})
}

// A listing that begins during a write may lack the written record. A backend that relied on it would skip the record's deletion.
func TestLastIgnoresListingsDuringAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache(t, time.Minute)
		s := &service{took: time.Second}
		requireListing(t, c, s, 1)
		done := c.Writing("z")
		requireListing(t, c, s, 2) // only this caller gets the listing
		if last, ok := c.Last("z"); !ok || last != 1 {
			t.Errorf("during the write Last returns %d, %v; want the listing from before the write", last, ok)
		}
		s.took = 20 * time.Second
		abandon(t, c, s) // listing 3, which ends after the write
		done()
		time.Sleep(time.Minute)
		if last, ok := c.Last("z"); !ok || last != 1 {
			t.Errorf("after the write Last returns %d, %v; want the listing from before the write", last, ok)
		}
		requireListing(t, c, s, 4)
		if last, ok := c.Last("z"); !ok || last != 4 {
			t.Errorf("Last returns %d, %v; want the one that began after the write", last, ok)
		}
	})
}

func TestConcurrentCallersShareOneListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache(t, 0)
		s := &service{took: time.Second}
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() { requireListing(t, c, s, 1) })
		}
		all.Wait()
	})
}

func TestAListingOutlivesItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache(t, 0)
		s := &service{took: 20 * time.Second}
		ctx, cancel := context.WithTimeoutCause(t.Context(), 13*time.Second, errors.New("out of time"))
		defer cancel()
		_, err := c.Get(ctx, "z", s.list)
		if err == nil || !strings.Contains(err.Error(), "continues") || !strings.Contains(err.Error(), "out of time") {
			t.Fatalf("got %v, want an error with the cause, and that the listing continues", err)
		}
		time.Sleep(47 * time.Second) // until a minute after the first call
		requireListing(t, c, s, 1)   // the next call gets the result
		requireListing(t, c, s, 2)   // a later call lists again

		abandon(t, c, s)            // listing 3
		time.Sleep(5 * time.Minute) // an old result is discarded
		requireListing(t, c, s, 4)
		abandon(t, c, s) // listing 5
		c.Changed("z")   // a result from before a write is discarded
		requireListing(t, c, s, 6)
	})
}

// abandon begins a listing and does not wait for it.
func abandon(t *testing.T, c *listing.Cache[int], s *service) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := c.Get(ctx, "z", s.list); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
}

func TestAChangeInvalidatesTheRunningListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache(t, time.Minute)
		s := &service{took: 10 * time.Second}
		var before sync.WaitGroup
		before.Go(func() { requireListing(t, c, s, 1) }) // this call began before the change, so it may miss it
		time.Sleep(time.Second)
		c.Changed("z")
		requireListing(t, c, s, 2)
		before.Wait()
		requireListing(t, c, s, 2)
	})
}

func TestErrorsAndPanicsAreNotKept(t *testing.T) {
	c := newCache(t, time.Minute)
	s := &service{err: errors.New("throttled")}
	for range 2 {
		if _, err := c.Get(t.Context(), "z", s.list); err == nil || err.Error() != "throttled" {
			t.Errorf("got %v, want throttled", err)
		}
	}
	_, err := c.Get(t.Context(), "z", func(context.Context, int) (int, error) { panic("oh") })
	if err == nil || !strings.Contains(err.Error(), "panic: oh") {
		t.Errorf("got %v, want the panic as an error", err)
	}
	s.err = nil
	requireListing(t, c, s, 3)
}

func TestCloseEndsListings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache(t, 0)
		s := &service{took: time.Hour}
		var all sync.WaitGroup
		all.Go(func() {
			if _, err := c.Get(t.Context(), "z", s.list); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want it canceled", err)
			}
		})
		time.Sleep(time.Second)
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		all.Wait()
		if _, err := c.Get(t.Context(), "z", s.list); err == nil {
			t.Error("a closed cache lists")
		}
	})
}

func TestListReceivesThePreviousListing(t *testing.T) {
	c, s := newCache(t, 0), &service{}
	requireListing(t, c, s, 1)
	got, err := c.Get(t.Context(), "z", func(_ context.Context, last int) (int, error) { return last + 100, nil })
	if err != nil || got != 101 {
		t.Errorf("got %d, %v; want 101", got, err)
	}
}
