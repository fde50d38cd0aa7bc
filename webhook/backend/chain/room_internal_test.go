package chain

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

func TestRoomUpToTheLimitsOfCloudflare(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int{0: 200, 199: 1, 200: 0, 201: 799, 3500: 0, 3501: math.MaxInt} {
		if got := new(capacity).room("cloudflare", size); got != want {
			t.Errorf("%d records: room for %d, want %d", size, got, want)
		}
	}
}

// smallZone is a cluster with more names than its zone has room for.
type smallZone struct {
	*testing.T
	*Backend
	peer       *chaintest.Peer
	names      int
	operations int  // in all requests
	isFaulty   bool // the peer also fails for other reasons than room
}

// synchronize requests what external-dns would, and returns the addresses of the names that are published with their ownership records.
func (z *smallZone) synchronize(value string) (published map[string]string) {
	z.Helper()
	existing := func() existingRecords {
		listing, err := z.recentListing(z.Context(), time.Now().Add(-time.Hour))
		if err != nil {
			z.Fatal(err)
		}
		return listing.in(testZone)
	}
	var changes []backend.Change
	before := existing()
	for i := range z.names {
		a, owner := address(fmt.Sprint("app", i), value), record(fmt.Sprint("a-app", i), "TXT", "owner")
		if old := before.find(a.Key); old == nil && before.find(owner.Key) != nil {
			changes = append(changes, backend.Change{New: a})
		} else if old == nil {
			changes = append(changes, backend.Change{New: a}, backend.Change{New: owner, Unit: a.Name})
		} else if !old.Same(a) {
			changes = append(changes, backend.Change{Old: old, New: a}, backend.Change{Old: owner, New: owner, Unit: a.Name})
		}
	}
	for _, e := range backend.Errors(z.Apply(z.Context(), testZone, changes)) {
		if !errors.Is(e, backend.ErrFull) && z.config.Provider != "" && !z.isFaulty {
			z.Fatalf("got %v, want an error about a full zone", e)
		}
	}
	for _, c := range z.peer.Applied() {
		operations := len(c.Create) + len(c.Delete) + 2*len(c.UpdateNew)
		if z.config.Provider == "cloudflare" && operations > 200 && len(c.UpdateNew) > 0 {
			z.Errorf("a request has %d operations, which the provider would divide into deletions and creations", operations)
		}
		z.operations += 1 + operations
	}

	published = map[string]string{}
	after := existing()
	for _, r := range after.sets {
		if r.Type == "A" && after.find(backend.Key{Name: "a-" + r.Name, Type: "TXT"}) != nil {
			published[r.Name] = r.Values[0]
		}
	}
	if len(after.sets) != 2*len(published) && !z.isFaulty {
		z.Fatalf("%d records belong to %d names, want each name with its ownership record", len(after.sets), len(published))
	}
	return published
}

// run synchronizes for some time, and returns the last result.
func (z *smallZone) run(d time.Duration, value string) (published map[string]string) {
	z.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Second) {
		published = z.synchronize(value)
	}
	return published
}

// newFaultyZone returns a cluster with some names, whose provider replaces values as that of Cloudflare does.
func newFaultyZone(t *testing.T, provider string, names int) *smallZone {
	t.Helper()
	p := chaintest.New()
	p.ReplacesLast, p.ContinuesOnError = true, true
	b, _ := openOn(t, Config{}, toPeer(p, immediately))
	b.config.Provider = provider
	return &smallZone{T: t, Backend: b, peer: p, names: names, isFaulty: true}
}

func TestNamesThatAnOutageHasDeletedKeepTheirRoom(t *testing.T) {
	t.Parallel()
	for _, outage := range []time.Duration{20 * time.Second, 12 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			z := newFaultyZone(t, "cloudflare", 120)
			z.peer.MaxRecords = 200
			before := z.run(3*time.Minute, "192.0.2.1")
			z.peer.Do(func() { z.peer.RefuseWrite = failFor(outage, everyType) }) // after the deletion of the old values
			z.operations = 0
			if z.run(20*time.Second, "192.0.2.2"); z.operations > 600 {
				t.Errorf("%d operations at the beginning of the outage", z.operations)
			}
			after := z.run(outage+10*time.Minute, "192.0.2.2")
			for name := range before {
				if after[name] != "192.0.2.2" {
					t.Fatalf("after an outage of %s, %s has the address %q", outage, name, after[name])
				}
			}
		})
	}
}

// The listing lacks some records, so the zone is full at a size that is no known limit.
func TestARestartInAFullZoneCostsFewCalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := newFaultyZone(t, "cloudflare", 600)
		z.peer.MaxRecords = 301
		z.run(time.Minute, "192.0.2.1")
		z.Backend, _ = openOn(t, Config{}, toPeer(z.peer, immediately))
		z.config.Provider, z.operations = "cloudflare", 0
		const forUpdates = 2 * 150
		if published := z.run(time.Minute, "192.0.2.2"); len(published) != 150 || z.operations > forUpdates+100 {
			t.Errorf("%d names are published after %d operations", len(published), z.operations)
		}
	})
}

func TestARateLimitIsNoFullZone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := newFaultyZone(t, "", 300)
		z.run(time.Minute, "192.0.2.1")
		z.peer.Do(func() { z.peer.ChangesPerMinute = 100 })
		published := z.run(5*time.Minute, "192.0.2.2")
		if len(published) != 300 || slices.Contains(slices.Collect(maps.Values(published)), "192.0.2.1") {
			t.Errorf("want all 300 names with the new address, got %v", published)
		}
	})
}

func TestInvalidNamesAreNoFullZone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := newFaultyZone(t, "", 35)
		z.peer.AllOrNothing = true
		z.peer.RefuseWrite = func(e chaintest.Endpoint) int {
			var n int
			if _, err := fmt.Sscanf(e.DNSName, "app%d", &n); err == nil && n < 30 {
				return http.StatusInternalServerError
			}
			return 0
		}
		if published := z.run(2*time.Minute, "192.0.2.1"); len(published) != 5 {
			t.Errorf("got %v, want the five valid names", published)
		}
	})
}

func TestAFullZoneCostsNoNameAndFewCalls(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		provider     string
		limit, names int
		style        func(*chaintest.Peer)
	}{
		"Cloudflare's free plan":     {"cloudflare", 200, 1000, nil},
		"its older free plan":        {"cloudflare", 1000, 2000, nil},
		"one name too many":          {"cloudflare", 200, 101, nil},
		"an unknown limit":           {"", 100, 120, nil},
		"room for half a name":       {"", 101, 120, nil},
		"room for half of one name":  {"", 101, 51, nil},
		"all or nothing":             {"", 101, 120, func(p *chaintest.Peer) { p.AllOrNothing = true }},
		"errors are hidden":          {"", 101, 120, func(p *chaintest.Peer) { p.HidesErrors = true }},
		"the order of writes varies": {"", 101, 120, func(p *chaintest.Peer) { p.ReplacesLast, p.Unordered = false, true }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p := chaintest.New()
				p.MaxRecords, p.ReplacesLast, p.ContinuesOnError = c.limit, true, true
				if c.style != nil {
					c.style(p)
				}
				b, _ := openOn(t, Config{}, toPeer(p, immediately))
				b.config.Provider = c.provider
				z := &smallZone{T: t, Backend: b, peer: p, names: c.names}

				first := z.run(time.Minute, "192.0.2.1")
				if len(first) != c.limit/2 || c.provider != "" && z.operations > c.limit+30 {
					t.Fatalf("%d names are published by %d operations, want %d names", len(first), z.operations, c.limit/2)
				}
				z.operations = 0
				if z.run(5*time.Minute, "192.0.2.1"); z.operations > 60 && c.provider != "" || z.operations > 300 {
					t.Errorf("the retries of five minutes have %d operations", z.operations)
				}

				moved := z.synchronize("192.0.2.2")
				for name := range first {
					if moved[name] != "192.0.2.2" {
						t.Fatalf("%s has the address %q, want the new one", name, moved[name])
					}
				}

				p.Do(func() { p.MaxRecords = 0 })
				if all := z.run(6*time.Minute, "192.0.2.2"); len(all) != c.names {
					t.Errorf("%d names are published when there is room, want %d", len(all), c.names)
				}
			})
		})
	}
}

func TestStages(t *testing.T) {
	t.Parallel()
	one, two := address("www", "192.0.2.1"), record("www", "A", "192.0.2.2", "192.0.2.3")
	for name, c := range map[string]struct {
		unit []backend.Change
		want stage
	}{
		"an update":          {[]backend.Change{{Old: one, New: address("www", "192.0.2.2")}}, needingNoRoom},
		"a deletion":         {[]backend.Change{{Old: two}}, needingNoRoom},
		"another type":       {[]backend.Change{{Old: one}, {New: record("www", "CNAME", "lb.example.net")}}, needingNoRoom},
		"a further address":  {[]backend.Change{{Old: one, New: two}}, backend.ExtendingName},
		"a further RRset":    {[]backend.Change{{Old: one, New: one}, {New: record("www", "AAAA", "2001:db8::1")}}, backend.ExtendingName},
		"a name that is new": {[]backend.Change{{New: one}}, addingNames},
	} {
		if got := byStage(c.unit); !slices.Equal(got[c.want], c.unit) {
			t.Errorf("%s: got %v, want the stage %d", name, got, c.want)
		}
	}
}
