package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view"
)

// isWatched tells claim.Index.Watch that the objects of a kind are known.
const isWatched = true

// syncedClaims are the claims of a watcher that has read all objects.
type syncedClaims struct{ *claim.Index }

func (syncedClaims) Resolve(context.Context, []claim.Ref) error { return nil }
func (syncedClaims) Synced() error                              { return nil }

// runLikeController calls synchronize until ctx ends. Like the controller of external-dns, it checks once a second whether its interval
// has passed since the last synchronization began.
func runLikeController(ctx context.Context, synchronize func()) {
	const interval = 900 * time.Millisecond
	tick := time.NewTicker(time.Second)
	var next time.Time
	for ctx.Err() == nil {
		if now := time.Now(); !now.Before(next) {
			next = now.Add(interval)
			synchronize()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// external-dns receives each of many changes a little before or after the webhook. Each must be published within two seconds, and while
// nothing changes there must be few synchronizations.
func TestSynchronizationsBeginAfterChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		claims := claim.NewIndex()
		claims.Watch("ingress", isWatched, "")
		zone := memoryZone(t)
		p, err := providerFor(zone, func(c *view.Config) { c.Claims, c.Changes = syncedClaims{claims}, claims.Changes })
		if err != nil {
			t.Fatal(err)
		}
		poll := &longPoll{
			provider:        func() *view.Provider { return p },
			changes:         claims.Changes,
			events:          func() uint64 { return 0 },
			awaitLeadership: func(context.Context) {},
			prepareResponse: func(view.Labelled) {},
			background:      ctx,
			maxWait:         10 * time.Second,
		}

		external := &externalDNS{addresses: map[string]string{}}
		var synchronizations atomic.Int64
		go runLikeController(ctx, func() {
			synchronizations.Add(1)
			poll.wait(ctx)
			if err := external.synchronize(ctx, p); err != nil && ctx.Err() == nil {
				t.Error(err)
			}
		})

		random := rand.New(rand.NewPCG(1, 2))
		const changes = 2000
		for i := range sampletest.Size(changes) {
			time.Sleep(time.Duration(random.ExpFloat64() * float64(40*time.Second)))
			host := fmt.Sprintf("h%d.example.org", random.IntN(20))
			address := fmt.Sprintf("10.0.%d.%d", i/250, i%250+1) // another one for each change
			webhookFirst := random.IntN(2) == 0
			lag := time.Duration(random.ExpFloat64() * float64(30*time.Millisecond))
			changeWebhook := func() {
				ref := claim.Ref{Kind: "ingress", Namespace: "a", Name: host}
				claims.Put(&claim.Claim{Ref: ref, Hosts: []string{host}, Targets: []string{address}})
			}
			changeExternalDNS := func() { external.set(host, address) }
			if webhookFirst {
				changeWebhook()
				time.AfterFunc(lag, changeExternalDNS)
			} else {
				changeExternalDNS()
				time.AfterFunc(lag, changeWebhook)
			}
			time.Sleep(2*time.Second + lag)
			if got := publishedAddress(t, zone, host); got != address {
				t.Fatalf("change %d (webhook first: %t, lag %s): %s has %s after 2 s, want %s", i, webhookFirst, lag, host, got, address)
			}
		}

		before := synchronizations.Load()
		time.Sleep(time.Hour)
		if n := synchronizations.Load() - before; n > 400 { // one for each maxWait would be 360
			t.Errorf("%d synchronizations in an hour without a change, want at most 400", n)
		}
	})
}

// The usual wait takes 10 s. After three such waits without a change, the idle wait begins, which takes 30 s with 20,000 records. A change
// ends the idle wait early, and the usual waits begin again.
func TestWaitIsLongerWhileNothingChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		claims := claim.NewIndex()
		zone := memoryZone(t)
		external := &externalDNS{addresses: map[string]string{}}
		claims.Watch("ingress", isWatched, "")
		add := func(host string) {
			external.set(host, "10.0.0.1")
			ref := claim.Ref{Kind: "ingress", Namespace: "a", Name: host}
			claims.Put(&claim.Claim{Ref: ref, Hosts: []string{host}, Targets: []string{"10.0.0.1"}})
		}
		for i := range 20_000 {
			add(fmt.Sprintf("h%d.example.org", i))
		}

		p, err := providerFor(zone, func(c *view.Config) { c.Claims, c.Changes = syncedClaims{claims}, claims.Changes })
		if err != nil {
			t.Fatal(err)
		}
		var events atomic.Uint64
		poll := leaderPoll(t, p, claims)
		poll.events = events.Load
		poll.idleWait = time.Minute

		// expectWaitSeconds runs one synchronization for each number, which is how long the wait before it must take.
		expectWaitSeconds := func(what string, seconds ...int) {
			t.Helper()
			for i, want := range seconds {
				start := time.Now()
				poll.wait(t.Context())
				if got := int(time.Since(start).Seconds()); got != want {
					t.Fatalf("%s: wait %d takes %d s, want %d s", what, i+1, got, want)
				}
				if err := external.synchronize(t.Context(), p); err != nil {
					t.Fatal(err)
				}
			}
		}

		const usual, idle = 10, 30 // maxWait, and idleWaitPerRecord for 20,000 records
		expectWaitSeconds("after the start", 0, usual, usual, usual, usual, idle)

		// Each of the next two changes interrupts an idle wait, so its time is the first expected number.
		time.AfterFunc(14500*time.Millisecond, func() { events.Add(1) })
		expectWaitSeconds("an event that changes no claim", 15, usual, usual, usual) // events are checked once a second
		time.AfterFunc(20*time.Second, func() { add("new.example.org") })
		expectWaitSeconds("a new object", 20, usual, usual, usual, usual)
		poll.idleWait = 25 * time.Second
		expectWaitSeconds("a lower limit", 25)

		disconnectAfter := func(timeout time.Duration) {
			request, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			poll.wait(request)
		}
		disconnectAfter(5 * time.Second)
		expectWaitSeconds("external-dns was restarted", 25)
		disconnectAfter(5 * time.Second)
		disconnectAfter(7 * time.Second)
		expectWaitSeconds("external-dns was restarted three times", 25)
		disconnectAfter(24 * time.Second)
		disconnectAfter(24 * time.Second)
		expectWaitSeconds("external-dns has timed out", 12) // half of its timeout
	})
}

// After external-dns has timed out, the webhook responds after half of that time. A request that ends within a second is not a timeout.
func TestWaitIsShortenedAfterTimeout(t *testing.T) {
	for _, c := range []struct{ timeout, wait time.Duration }{
		{timeout: 300 * time.Millisecond, wait: 10 * time.Second},
		{timeout: time.Second, wait: 500 * time.Millisecond},
		{timeout: 2 * time.Second, wait: time.Second},
		{timeout: 15 * time.Second, wait: 10 * time.Second}, // longer than maxWait, so it never times out
	} {
		synctest.Test(t, func(t *testing.T) {
			neverLeads := func(ctx context.Context) { <-ctx.Done() } // so each wait takes as long as it may
			poll := standbyPoll(t, neverLeads)
			for range 3 {
				request, cancel := context.WithTimeout(t.Context(), c.timeout)
				poll.wait(request)
				cancel()
			}
			start := time.Now()
			poll.wait(t.Context())
			if waited := time.Since(start); waited != c.wait {
				t.Errorf("after a timeout of %s, the webhook responds after %s, want %s", c.timeout, waited, c.wait)
			}
		})
	}
}

// With standbyWait, a standby replica responds only when it is the leader, so that external-dns logs no errors.
func TestStandbyRespondsWhenItLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leading := make(chan struct{})
		poll := standbyPoll(t, func(ctx context.Context) {
			select {
			case <-leading:
			case <-ctx.Done():
			}
		})
		poll.standbyWait = 24 * time.Hour
		request, cancel := context.WithTimeout(t.Context(), time.Minute)
		poll.wait(request) // external-dns exits after a minute on standby, which is no timeout
		cancel()

		time.AfterFunc(time.Hour, func() { close(leading) })
		start := time.Now()
		poll.wait(t.Context())
		if time.Since(start) != time.Hour {
			t.Errorf("the webhook responds after %s, want an hour, when it is the leader", time.Since(start))
		}
		if poll.maxWait != 10*time.Second {
			t.Errorf("maxWait is %s, want that it is unchanged after external-dns has exited on standby", poll.maxWait)
		}
	})
}

// standbyPoll returns a longPoll without a provider.
func standbyPoll(t *testing.T, awaitLeadership func(context.Context)) *longPoll {
	return &longPoll{
		provider:        func() *view.Provider { return nil },
		changes:         claim.NewIndex().Changes,
		events:          func() uint64 { return 0 },
		awaitLeadership: awaitLeadership,
		background:      t.Context(),
		log:             slog.New(slog.DiscardHandler),
		maxWait:         10 * time.Second,
	}
}

// leaderPoll returns the longPoll of a replica that may write. Its maxWait is 10 s.
func leaderPoll(t *testing.T, p *view.Provider, claims *claim.Index) *longPoll {
	leadsAtOnce := func(context.Context) {}
	poll := standbyPoll(t, leadsAtOnce)
	poll.provider = func() *view.Provider { return p }
	poll.changes = claims.Changes
	poll.prepareResponse = func(view.Labelled) {}
	return poll
}

func publishedAddress(t *testing.T, zone *memory.Backend, host string) string {
	t.Helper()
	rrsets, err := zone.List(t.Context(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rrsets {
		if r.Name == host {
			return r.Values[0]
		}
	}
	return "no address"
}

// After a change, the webhook gives external-dns time to receive it, too. That is unnecessary for a new object without an address, for
// which external-dns reports nothing. The cases build on each other.
func TestOnlyANewObjectWithoutAnAddressNeedsNoDelay(t *testing.T) {
	claims := claim.NewIndex()
	hosts := []string{"www.example.org"}
	put := func(name string, c claim.Claim) func() {
		c.Ref, c.Hosts = claim.Ref{Kind: "ingressroute", Name: name}, hosts
		return func() { claims.Put(&c) }
	}
	without := claim.Claim{WithoutAddress: hosts}
	with := claim.Claim{Targets: []string{"10.0.0.1"}}
	for _, tt := range []struct {
		name    string
		changes []func()
		want    bool
	}{
		{name: "a new object without an address", changes: []func(){put("a", without)}, want: true},
		{name: "a change that is not about an object", changes: []func(){claims.Stir}, want: false},
		{name: "a new object with an address", changes: []func(){put("b", with)}, want: false},
		{name: "an object loses its address", changes: []func(){put("b", without)}, want: false},
		{name: "two changes", changes: []func(){put("c", with), put("d", without)}, want: false},
	} {
		before := claims.Changes()
		for _, change := range tt.changes {
			change()
		}
		if got := onlyUnreported(before, claims.Changes()); got != tt.want {
			t.Errorf("%s: %t, want %t", tt.name, got, tt.want)
		}
	}
}

// distantBackend needs a few milliseconds for a listing, and reports a timeout as etcd does.
type distantBackend struct{ backend.Backend }

func (b distantBackend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	listwatch.Wait(ctx, 10*time.Millisecond)
	err := ctx.Err()
	if errors.Is(err, context.DeadlineExceeded) {
		err = &backend.Unreachable{Server: "etcd", Err: err}
	}
	if err != nil {
		return nil, &backend.Error{Kind: backend.Temporary, Op: "list", Zone: zone, Err: err}
	}
	return b.Backend.List(ctx, zone)
}

// The wait can end while the zones are checked. That must cause no warning, no note, and no error in the metrics.
func TestEndOfWaitIsNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		claims := claim.NewIndex()
		metrics := prometheus.NewRegistry()
		log := &strings.Builder{}
		claims.Watch("ingress", isWatched, "")
		p, err := providerFor(distantBackend{memoryZone(t)}, func(c *view.Config) {
			c.Claims = syncedClaims{claims}
			c.Changes = claims.Changes
			c.Metrics = view.NewMetrics(metrics)
			c.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		})
		if err != nil {
			t.Fatal(err)
		}

		poll := leaderPoll(t, p, claims)
		// The waits end before, during and after the check of the zones that begins after about a second.
		for poll.maxWait = time.Second; poll.maxWait < 1030*time.Millisecond; poll.maxWait += 3 * time.Millisecond {
			if err := new(externalDNS).synchronize(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			poll.wait(t.Context())
			failures, err := testutil.GatherAndCount(metrics, "spokedns_errors_total")
			if notes := p.Notes(); err != nil || failures > 0 || len(notes) > 0 || log.Len() > 0 {
				t.Fatalf("after a wait of %v, there are %d errors (%v), the notes %q, and the log %q", poll.maxWait, failures, err, notes, log)
			}
		}
	})
}
