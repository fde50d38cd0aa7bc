package rfc2136_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// anyZone responds as a server that has every zone, without records, and accepts every update.
func anyZone(t *testing.T, q *dns.Msg) []*dns.Msg {
	t.Helper()
	if q.Opcode == dns.OpcodeUpdate {
		return rcode(q, dns.RcodeSuccess)
	}
	m := message(t, q, "SOA 1", "SOA 1")
	for _, record := range m.Answer {
		record.Header().Name = q.Question[0].Name
	}
	return []*dns.Msg{m}
}

func openIn(t *testing.T, pool *rfc2136.Pool, c rfc2136.Config) *rfc2136.Backend {
	t.Helper()
	b, err := pool.New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

func zoneNumber(i int) string { return fmt.Sprintf("z%d.example.org", i) }

// listZones lists the first zones, as many at a time as a view does.
func listZones(ctx context.Context, b backend.Backend, count int) []error {
	errs := make([]error, count)
	var calls errgroup.Group
	calls.SetLimit(8)
	for i := range count {
		calls.Go(func() error {
			_, errs[i] = b.List(ctx, zoneNumber(i))
			return nil
		})
	}
	_ = calls.Wait()
	return errs
}

func mustListZones(t *testing.T, b backend.Backend, count int) {
	t.Helper()
	for _, err := range listZones(t.Context(), b, count) {
		if err != nil {
			t.Error(err)
		}
	}
}

func (f *fake) count(question string) int {
	return len(slices.DeleteFunc(f.questions(), func(q string) bool { return q != question }))
}

func await(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !isDone(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func TestViewsWithDifferentKeysShareConnections(t *testing.T) {
	t.Parallel()
	const views, zones = 6, 30
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		m := anyZone(t, q)[0]
		if q.IsTsig().Hdr.Name == "unknown." {
			m = rcode(q, dns.RcodeNotAuth)[0]
		}
		m.SetTsig(q.IsTsig().Hdr.Name, dns.HmacSHA256, 300, time.Now().Unix())
		return []*dns.Msg{m}
	})
	f.signsWith = secret
	var pool rfc2136.Pool
	var all []*rfc2136.Backend
	var first sync.WaitGroup
	for i := range views {
		b := openIn(t, &pool, rfc2136.Config{Servers: []string{f.addr}, TSIG: rfc2136.TSIG{Name: fmt.Sprint("key", i), Secret: secret}})
		all = append(all, b)
		first.Go(func() { mustListZones(t, b, zones) })
	}
	first.Wait()
	if n := f.maxConnected.Load(); n > 3 {
		t.Errorf("%d connections at once, want one for queries and two for transfers", n)
	}
	await(t, "the end of the idle connections", func() bool { return f.connected.Load() == 1 })

	// Neither that, nor a view with a wrong key, nor a closed view makes the others transfer their zones again.
	wrong := openIn(t, &pool, rfc2136.Config{Servers: []string{f.addr}, TSIG: rfc2136.TSIG{Name: "unknown", Secret: secret}})
	if err := wrong.Probe(t.Context(), zone); backend.KindOf(err) != backend.Denied {
		t.Errorf("with a wrong key: %v", err)
	}
	_ = wrong.Close()
	for _, b := range all {
		mustListZones(t, b, zones)
		_ = b.Close()
	}
	if n := f.count("AXFR"); n != views*zones {
		t.Errorf("%d transfers, want %d", n, views*zones)
	}
	await(t, "the end of the last connection", func() bool { return f.connected.Load() == 0 })
}

func TestTransfersDoNotDelayANewName(t *testing.T) {
	t.Parallel()
	resume := make(chan struct{})
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		if asked := q.Question[0]; asked.Qtype == dns.TypeAXFR && asked.Name != zone+"." {
			<-resume
		}
		return anyZone(t, q)
	})
	b := openIn(t, new(rfc2136.Pool), rfc2136.Config{Servers: []string{f.addr}, Timeout: time.Hour})
	if _, err := b.List(t.Context(), zone); err != nil {
		t.Fatal(err)
	}
	var others sync.WaitGroup
	defer others.Wait()
	defer close(resume)
	others.Go(func() { mustListZones(t, b, 20) })
	await(t, "two transfers", func() bool { return f.count("AXFR") >= 3 })

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := b.List(ctx, zone); err != nil {
		t.Error(err)
	}
	set := backend.RRset{Key: backend.Key{Name: "www." + zone, Type: "A"}, Values: []string{"192.0.2.1"}}
	if err := b.Apply(ctx, zone, []backend.Change{{New: &set}}); err != nil {
		t.Error(err)
	}
}

func TestTheZonesOfASilentServerFailTogether(t *testing.T) {
	t.Parallel()
	const zones = 200
	for name, hasCopies := range map[string]bool{"at the start": false, "later": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var isSilent atomic.Bool
			f := startFake(t, func(q *dns.Msg) []*dns.Msg {
				if isSilent.Load() {
					return []*dns.Msg{}
				}
				return anyZone(t, q)
			})
			b := openIn(t, new(rfc2136.Pool), rfc2136.Config{Servers: []string{f.addr}, Timeout: 2 * time.Second})
			if hasCopies {
				mustListZones(t, b, zones)
			}
			isSilent.Store(true)
			before := len(f.seen())
			for _, err := range listZones(t.Context(), b, zones) {
				if !backend.IsOutage(err) || !strings.Contains(err.Error(), "no answer within 2s") {
					t.Fatalf("got %v, want the timeout", err)
				}
			}
			if n := len(f.seen()) - before; n > zones/5 {
				t.Errorf("%d zones have waited for a timeout of their own", n)
			}
			isSilent.Store(false)
			await(t, "the end of the outage", func() bool { return b.Probe(t.Context(), zoneNumber(0)) == nil })
			mustListZones(t, b, zones)
		})
	}
}
