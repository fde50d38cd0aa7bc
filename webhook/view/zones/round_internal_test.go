package zones

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	longTimeout = 30 * time.Second // of a delayedServer
	budget      = 13 * time.Second // of a request of external-dns

	onlyPublicZone = 1 // the number of zones in a synchronization that skips the internal view
)

// delayedServer needs some time for each answer. Like etcd and rfc2136, it reports every timeout as an outage, even that of its caller.
type delayedServer struct {
	backend.Backend
	delay  atomic.Int64
	probes atomic.Int32
}

func (s *delayedServer) setDelay(d time.Duration) { s.delay.Store(int64(d)) }

func (s *delayedServer) freeze() { s.setDelay(time.Hour) }

func (s *delayedServer) Limits() backend.Limits { return backend.Limits{} }

func (s *delayedServer) answer(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, longTimeout)
	defer cancel()
	if err := sleep.For(ctx, time.Duration(s.delay.Load())); err != nil {
		return &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "s1", Err: err}}
	}
	return nil
}

func (s *delayedServer) Probe(ctx context.Context, _ string) error {
	s.probes.Add(1)
	return s.answer(ctx)
}

func (s *delayedServer) List(ctx context.Context, _ string) ([]backend.RRset, error) {
	if err := s.answer(ctx); err != nil {
		return nil, err
	}
	return nil, s.answer(ctx) // a listing needs two answers: see answersPerListing
}

// twoViews is a Lister of an internal view, and of a public view with one zone. It has listed all zones once.
type twoViews struct {
	*Lister
	internal, public delayedServer
}

func newTwoViews(t *testing.T, internalZones int) *twoViews {
	t.Helper()
	z := &twoViews{}
	internal := &View{Name: "internal", Backend: &z.internal}
	for i := range internalZones {
		internal.Zones = append(internal.Zones, fmt.Sprintf("z%d.example", i))
	}
	c := lister(io.Discard, &z.public, "example.org").Config
	public := c.Views.All[0]
	c.Views.All = []*View{internal, public}
	c.Views.Names = []string{"internal", "public"}
	c.Views.ByName["internal"] = internal
	z.Lister = New(c)
	z.expectZones(t, budget, internalZones+1)
	return z
}

func within(t *testing.T, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}

// expectZones begins a synchronization, and checks how many zones it has.
func (z *twoViews) expectZones(t *testing.T, timeout time.Duration, want int) {
	t.Helper()
	s, err := z.Begin(within(t, timeout))
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Contents) != want {
		t.Fatalf("got %d zones, want %d", len(s.Contents), want)
	}
}

func (z *twoViews) reportsOutage() bool {
	return strings.Contains(strings.Join(z.notes(), " "), "unreachable")
}

func TestFrozenServerStopsNoOtherView(t *testing.T) {
	for _, frozenZones := range []int{1, 100} {
		synctest.Test(t, func(t *testing.T) {
			z := newTwoViews(t, frozenZones)
			z.internal.freeze()
			z.expectZones(t, budget, onlyPublicZone)
			z.expectZones(t, time.Second, onlyPublicZone) // the frozen zones are known to be late now, so the wait is short
			if z.reportsOutage() {
				t.Errorf("before the backend's timeout, the notes are %q", z.notes())
			}

			z.CheckServers(t.Context()) // a probe waits for the backend's timeout
			if !z.reportsOutage() || len(z.notes()) != 1 {
				t.Errorf("after the backend's timeout, the notes are %q, want only the outage", z.notes())
			}

			z.internal.setDelay(0)
			z.CheckServers(t.Context())
			z.expectZones(t, time.Second, frozenZones+1)
			if notes := z.notes(); len(notes) > 0 {
				t.Errorf("after the outage, the notes are %q", notes)
			}
		})
	}
}

// cloud hides the probes of a server.
type cloud struct{ backend.Backend }

// newBesideCloud returns two views without probes, which have not been listed yet.
func newBesideCloud(isLocal bool) *twoViews {
	z := &twoViews{}
	c := lister(io.Discard, cloud{&z.public}, "example.org").Config
	internal := &View{Name: "internal", Backend: cloud{&z.internal}, Zones: []string{"example.org"}, Local: isLocal}
	c.Views.All, c.Views.Names = append(c.Views.All, internal), append(c.Views.Names, internal.Name)
	c.Views.ByName[internal.Name] = internal
	z.Lister = New(c)
	return z
}

// A new pod lists on standby, then for external-dns, and with a new Lister when its term has begun.
func TestAllListingsOfANewPodTakeLessThanTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deadline := time.Now().Add(9 * time.Second)
		standby, leader := newBesideCloud(true), newBesideCloud(true)
		for _, z := range []*twoViews{standby, standby, leader, leader} {
			z.public.freeze()
			z.expectZones(t, time.Until(deadline), 1)
		}

		time.Sleep(startTime)
		leader.public.setDelay(time.Second)
		leader.expectZones(t, budget, 2)
	})
}

func TestACloudDelaysTheStartOfALocalViewOnlyBriefly(t *testing.T) {
	for _, isLocal := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			z := newBesideCloud(isLocal)
			z.public.setDelay(4 * time.Second)
			if !isLocal { // no client waits, so a large zone is not skipped
				z.expectZones(t, budget, 2)
				return
			}
			z.expectZones(t, 7*time.Second, 1)
			z.public.setDelay(0)
			z.expectZones(t, budget, 2)
			z.public.setDelay(4 * time.Second)
			z.expectZones(t, budget, 2)
		})
	}
}

// A failover calls Whole to list the zones that the last synchronization has skipped.
func TestFailoverDoesNotWaitForKnownOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		z := newTwoViews(t, 1)
		z.internal.freeze()
		z.CheckServers(t.Context())
		z.expectZones(t, budget, onlyPublicZone)
		ctx := within(t, time.Second)
		_, err := z.Whole(ctx, z.Last(), func(ViewZone) bool { return true })
		if !backend.IsOutage(err) || ctx.Err() != nil {
			t.Errorf("got the error %v, and %v for the context, want an outage before the deadline", err, ctx.Err())
		}
	})
}

// A zone that was skipped in every synchronization would never get its deletions.
func TestSlowServerStaysInItsView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		z := newTwoViews(t, 1)
		z.internal.setDelay(4 * time.Second) // the two answers of a listing exceed usualPatience, but not maxPatience
		z.expectZones(t, budget, onlyPublicZone)
		for range 3 {
			z.CheckServers(t.Context()) // a probe measures how slow the server is, and listings then get more time
			z.expectZones(t, budget, 2)
		}
		if n := z.internal.probes.Load(); n != 1 { // a long pause follows a slow probe
			t.Errorf("the slow server got %d probes, want 1", n)
		}
	})
}

// A slow zone is not skipped if it is the only one that responds, or if the registry of external-dns needs all zones.
func TestZoneIsOnlyLateIfOthersCanContinue(t *testing.T) {
	for name, change := range map[string]func(*twoViews){
		"no other zone is read": func(z *twoViews) { z.public.freeze() },
		"crd":                   func(z *twoViews) { z.Registry = ownership.New(ownership.Config{Registry: "crd"}) },
		"dynamodb":              func(z *twoViews) { z.Registry = ownership.New(ownership.Config{Registry: "dynamodb"}) },
	} {
		synctest.Test(t, func(t *testing.T) {
			z := newTwoViews(t, 1)
			z.internal.setDelay(6 * time.Second) // the two answers of a listing exceed maxPatience, but not the budget
			change(z)
			s, err := z.Begin(within(t, budget))
			if err != nil || s.Contents[0].View.Name != "internal" {
				t.Errorf("%s: the slow zone is not listed; the error is %v", name, err)
			}
		})
	}
}

func TestCallersDeadlineIsNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		z := newTwoViews(t, 1)
		z.internal.setDelay(4 * time.Second)
		_, err := z.Begin(within(t, time.Second))
		if backend.IsOutage(err) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got the error %#v, want a timeout that is no outage", err)
		}
		z.CheckServers(within(t, time.Second))
		if z.reportsOutage() {
			t.Errorf("got the notes %q, want no outage", z.notes())
		}
	})
}

func TestViewsAreProbedIndependently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		z := newTwoViews(t, 1)
		z.internal.freeze()
		for range 3 {
			go z.CheckServers(t.Context())
			time.Sleep(3 * time.Second)
		}
		internal, public := z.internal.probes.Load(), z.public.probes.Load()
		if internal != 1 || public != 3 {
			t.Errorf("the frozen server got %d probes and the other one %d, want 1 and 3", internal, public)
		}
	})
}

func TestThePauseAfterASlowProbe(t *testing.T) {
	for _, c := range []struct {
		took, later time.Duration
		isResting   string
	}{
		{time.Second, 0, "false"}, {2 * time.Second, 9 * time.Second, "true"}, {2 * time.Second, 10 * time.Second, "false"},
		{time.Minute, 29 * time.Second, "true"}, {time.Minute, 30 * time.Second, "false"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, v := &probes{}, &View{}
			p.noteAnswer(v, c.took)
			time.Sleep(c.later)
			expect(t, c, c.isResting, p.isResting(v))
		})
	}
}
