package nameserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

func TestLostZoneIsRestored(t *testing.T) { stack.OnEachBIND(t, testLostZoneIsRestored) }

func testLostZoneIsRestored(t *testing.T, v stack.BINDVersion) {
	for _, loss := range []struct {
		name string
		lose func(t *testing.T, b *stack.BIND) // called while the server is stopped
	}{
		{"the zone's file", func(t *testing.T, b *stack.BIND) { erase(t, b, "spokedns.*") }},
		{"the disk", func(t *testing.T, b *stack.BIND) { erase(t, b, "spokedns.*", "*.nzd*") }},
		{"the list of zones", func(t *testing.T, b *stack.BIND) { erase(t, b, "*.nzd*") }},
		{"the end of the zone's file", func(t *testing.T, b *stack.BIND) { truncate(t, b, "spokedns.*.db") }},
	} {
		t.Run(loss.name, func(t *testing.T) {
			ctx := t.Context()
			b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
			seeder := startSeed(t)
			s := open(t, b, v1alpha1.Primary, seeder)
			z := nameserver.ZoneConfig{Zone: "example.org"}
			if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 5, hosts: 3})); err != nil {
				t.Fatal(err)
			}
			if err := addRecord(ctx, s, z.Zone); err != nil {
				t.Fatal(err)
			}
			before, err := s.State(ctx, z.Zone)
			if err != nil || before.SOA.Serial != 6 {
				t.Fatalf("%+v, %v; want serial 6", before, err)
			}

			b.Kill()
			loss.lose(t, b)
			if err := b.Restart(ctx); err != nil {
				t.Fatal(err)
			}

			s = open(t, b, v1alpha1.Primary, seeder) // a new client, because the server was killed
			oldFiles := filesMatching(t, b, "spokedns.*.db")
			changed, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: before.SOA.Serial + 1, hosts: 4}))
			if err != nil || !changed {
				t.Fatalf("Ensure: %t, %v; want true, nil", changed, err)
			}
			if err := stack.EventuallyAnswers(ctx, b.Addr, "host3.example.org", "A", "10.0.0.3"); err != nil {
				t.Error(err)
			}
			if err := stack.EventuallyAnswers(ctx, b.Addr, "added.example.org", "A"); err != nil { // no values: it must be gone
				t.Errorf("the record from before the loss: %v", err)
			}
			if after, err := s.State(ctx, z.Zone); err != nil || after.SOA.Serial != 7 {
				t.Errorf("%+v, %v; want serial 7", after, err)
			}
			for _, path := range oldFiles {
				if _, err := os.Stat(path); err != nil {
					t.Errorf("the old file must be kept for manual recovery: %v", err)
				}
			}
		})
	}
}

// An unreadable zone is not removed until there is content to replace it.
func TestDamagedZoneIsKeptWithoutContent(t *testing.T) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	z := nameserver.ZoneConfig{Zone: "example.org"}
	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 5, hosts: 3})); err != nil {
		t.Fatal(err)
	}

	b.Kill()
	truncate(t, b, "spokedns.*.db")
	if err := b.Restart(ctx); err != nil {
		t.Fatal(err)
	}

	s = open(t, b, v1alpha1.Primary, startSeed(t))
	errNoObjects := errors.New("no objects yet")
	if _, err := s.Ensure(ctx, z, failing(errNoObjects)); !errors.Is(err, errNoObjects) {
		t.Errorf("Ensure: %v; want %v", err, errNoObjects)
	}
	if state, err := s.State(ctx, z.Zone); err != nil || state.Is != nameserver.Empty {
		t.Errorf("%+v, %v; want the zone known and without data", state, err)
	}
}

// truncate cuts the matching files to half their size.
func truncate(t *testing.T, b *stack.BIND, pattern string) {
	t.Helper()
	paths := filesMatching(t, b, pattern)
	if len(paths) == 0 {
		t.Fatalf("no file matches %q", pattern)
	}
	for _, path := range paths {
		info, err := os.Stat(path)
		if err == nil {
			err = os.Truncate(path, info.Size()/2)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func erase(t *testing.T, b *stack.BIND, patterns ...string) {
	t.Helper()
	if erased, err := b.Erase(patterns...); err != nil || erased == 0 {
		t.Fatalf("%d files match %q: %v", erased, patterns, err)
	}
}

func filesMatching(t *testing.T, b *stack.BIND, pattern string) []string {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(b.Dir, pattern))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// The test queries continuously while a zone with 1,000 records is created and removed. No response may be NXDOMAIN.
func TestPartialZoneIsNeverServed(t *testing.T) { stack.OnEachBIND(t, testPartialZoneIsNeverServed) }

func testPartialZoneIsNeverServed(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	z := nameserver.ZoneConfig{Zone: "example.org"}

	stopQueries := keepQuerying(t, b.Addr, "host999.example.org")
	for range 5 {
		if err := s.Remove(ctx, z.Zone); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 1000})); err != nil {
			t.Fatal(err)
		}
	}

	counts := stopQueries()
	t.Log(counts)
	for answer, n := range counts {
		switch answer {
		case "NOERROR with authority and the address":
			if n == 0 {
				t.Error("it was never answered")
			}
		case "REFUSED", "SERVFAIL":
			// The zone is absent, or not loaded yet.
		default:
			t.Errorf("%d × %s", n, answer)
		}
	}
	if counts["REFUSED"]+counts["SERVFAIL"] == 0 || counts["NOERROR with authority and the address"] == 0 {
		t.Errorf("%v: want to have seen the zone missing and there", counts)
	}
}

// keepQuerying queries a name continuously. The returned function stops the queries, and returns the count of each kind of response.
func keepQuerying(t *testing.T, addr, name string) func() map[string]int {
	t.Helper()
	counts := map[string]int{}
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	var done sync.WaitGroup
	done.Go(func() {
		client := &dns.Client{Timeout: 2 * time.Second}
		conn, err := client.Dial(addr)
		if err != nil {
			counts[err.Error()]++
			return
		}
		defer conn.Close()
		for ctx.Err() == nil {
			m := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeA)
			in, _, err := client.ExchangeWithConn(m, conn)
			if err != nil {
				counts[err.Error()]++
				continue
			}

			answer := dns.RcodeToString[in.Rcode]
			if in.Rcode == dns.RcodeSuccess && in.Authoritative && len(in.Answer) == 1 {
				answer += " with authority and the address"
			} else if in.Authoritative {
				answer += fmt.Sprintf(" with authority and %d records", len(in.Answer))
			}
			counts[answer]++
		}
	})
	return func() map[string]int {
		cancel()
		done.Wait()
		return counts
	}
}

// These zones are so large that BIND is still writing their files when they become primaries.
func TestLargeZonesAreComplete(t *testing.T) { stack.OnEachBIND(t, testLargeZonesAreComplete) }

func testLargeZonesAreComplete(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	for _, n := range []int{10_000, 70_000} {
		z := nameserver.ZoneConfig{Zone: fmt.Sprintf("n%d.test", n)}
		start := time.Now()
		if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: n})); err != nil {
			t.Fatal(err)
		}
		t.Logf("%d records: %s", n, time.Since(start).Round(time.Millisecond))
		sets, _, err := s.DNS().Transfer(ctx, z.Zone)
		if err != nil || len(sets) != n+rrsetsBesideHosts {
			t.Errorf("%d RRsets, %v; want %d", len(sets), err, n+rrsetsBesideHosts)
		}
	}
}

func TestRefusedContentLeavesNothing(t *testing.T) {
	stack.OnEachBIND(t, testRefusedContentLeavesNothing)
}

func testRefusedContentLeavesNothing(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	z := nameserver.ZoneConfig{Zone: "example.org"}
	_, err := s.Ensure(ctx, z, without(content(z.Zone, sample{serial: 1, hosts: 3}), "ns.example.org"))
	if err == nil || !strings.Contains(err.Error(), "its log names the record") {
		t.Errorf("a name server without an address: %v; want that the content is refused", err)
	}
	if state, err := s.State(ctx, z.Zone); err != nil || state.Is != nameserver.Absent {
		t.Errorf("%+v, %v; want nothing", state, err)
	}
	awaitNoFiles(t, b, "spokedns.")
}
