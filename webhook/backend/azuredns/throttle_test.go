package azuredns_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

func hosts(n int) []backend.RRset {
	out := make([]backend.RRset, n)
	for i := range out {
		out[i] = rrset(fmt.Sprintf("h%04d.zone.example", i), "A", "192.0.2.1")
	}
	return out
}

func creates(sets []backend.RRset) []backend.Change {
	var changes []backend.Change
	for _, r := range sets {
		changes = append(changes, backend.Change{New: &r})
	}
	return changes
}

func TestShortThrottlingOnlyDelaysChanges(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	a.Throttle(3, time.Second)
	apply(t.Context(), t, b, creates(hosts(20))...)
	if got := len(a.Records(id)); got != 20 {
		t.Errorf("%d record sets exist, want 20", got)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.seen["RecordSets_CreateOrUpdate throttled"] != 3 {
		t.Errorf("observed %v, want 3 throttled", a.seen)
	}
}

// If the wait is longer than the timeout, the error is returned at once, and other zones are not affected.
func TestLongThrottlingFailsBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, azurednstest.Public)
	other := a.AddZone(sub, group, "other.example", azurednstest.Public)
	list(t, b, "other.example")
	const concurrency = 16 // the default
	a.Throttle(concurrency, time.Minute)
	a.Forget() // resets the counts of requests
	ctx, cancel := context.WithTimeout(t.Context(), 13*time.Second)
	defer cancel()
	err := b.Apply(ctx, "zone.example", creates(hosts(500)))
	isTemporary := err != nil && backend.KindOf(err) == backend.Temporary
	if !isTemporary || !strings.Contains(err.Error(), "throttled: 429 TooManyRequests: The request was throttled. (retry after 1m0s)") {
		t.Errorf("got %v", err)
	}
	if ctx.Err() != nil {
		t.Error("Apply waited until the deadline")
	}
	if !strings.Contains(err.Error(), " changes were made before the timeout; this one is the next: ") {
		t.Errorf("the error does not contain the number of changes that were made: %v", err)
	}
	if n := a.Counts()["RecordSets_CreateOrUpdate"]; n > concurrency {
		t.Errorf("%d requests to a throttling service, want only those that had already begun", n)
	}
	if got := len(a.Records(id)); got != 0 {
		t.Errorf("%d record sets exist", got)
	}

	// The fake stops throttling. Other zones and reads work at once.
	a.Throttle(0, 0)
	www := rrset("www.other.example", "A", "192.0.2.1")
	if err := b.Apply(ctx, "other.example", []backend.Change{{New: &www}}); err != nil || len(a.Records(other)) != 1 {
		t.Errorf("the other zone: %v", err)
	}
	if _, err := b.List(ctx, "zone.example"); err != nil {
		t.Errorf("reads of the zone: %v", err)
	}

	// For writes to the zone, the backend still obeys the earlier Retry-After.
	err = b.Apply(ctx, "zone.example", creates(hosts(1)))
	var e *backend.Error
	isTemporary = errors.As(err, &e) && e.Kind == backend.Temporary
	if !isTemporary || !strings.Contains(err.Error(), "throttled: the next request is allowed in ") {
		t.Errorf("a write in the meantime: %v", err)
	}
}

// More changes than fit into the token bucket are made, with few throttled requests.
func TestRateLimitOfResourceManager(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{Bucket: azurednstest.Bucket{Size: 30, PerSecond: 20}})
	id := a.AddZone(sub, group, "zone.example", azurednstest.Public)
	c := a.config()
	c.ReadsPerSecond = 20
	c.WritesPerSecond = 15
	c.Burst = 20
	b := a.open(t, c)
	apply(t.Context(), t, b, creates(hosts(60))...)
	if got := len(a.Records(id)); got != 60 {
		t.Errorf("%d record sets exist, want 60", got)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := a.seen["RecordSets_CreateOrUpdate throttled"]; n > 3 {
		t.Errorf("%d requests were throttled", n)
	}
}

// Each attempt ends after the timeout in the settings, and the call at its deadline.
func TestServiceWithoutResponses(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{})
	id := a.AddZone(sub, group, "zone.example", azurednstest.Public)
	c := a.config()
	c.Timeout = time.Second
	b := a.open(t, c)
	list(t, b, "zone.example")
	a.Delay(time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	www := rrset("www.zone.example", "A", "192.0.2.1")
	err := b.Apply(ctx, "zone.example", []backend.Change{{New: &www}})
	requireErrors(t, err, backend.Temporary, www.Key)
	a.Delay(0)
	apply(t.Context(), t, b, backend.Change{New: &www})
	a.requireRecords(t, id, "www A 192.0.2.1")
}

// Each spoke synchronizes six times, as it does in an idle minute.
func TestFiftySpokesWithTheDefaultCache(t *testing.T) {
	t.Parallel()
	a := start(t, azurednstest.Options{ListingsPerMinute: 60})
	a.AddZone(sub, group, "zone.example", azurednstest.Public)
	c := a.config()
	c.Cache = setting.Automatic

	const spokes, synchronizations = 50, 6
	for range spokes {
		b := a.open(t, c)
		for range synchronizations {
			list(t, b, "zone.example")
		}
	}
	if n := a.Counts()["RecordSets_ListAllByDNSZone"]; n != spokes {
		t.Errorf("%d listings, want one for each spoke", n)
	}
}
