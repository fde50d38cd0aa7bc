package rfc2136

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Domain controllers replicate changes with a delay. Differences during this time must not be repaired, and changes must not be sent to
// several of them, because that would cause replication conflicts.
func TestDomainControllersAreUsedOneAtATime(t *testing.T) {
	t.Parallel()
	first, second := startPrimary(t), startPrimary(t)
	b, err := New(Config{Servers: []string{first.addr, second.addr}, ActiveDirectory: windows})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	a, other := rrset("a.example.org", "A", "192.0.2.1"), rrset("b.example.org", "A", "192.0.2.2")
	write := func(r *backend.RRset) {
		t.Helper()
		if err := b.Apply(t.Context(), testZone, []backend.Change{{New: r}}); err != nil {
			t.Fatal(err)
		}
	}
	requireListed := func(want ...*backend.RRset) {
		t.Helper()
		sets, err := b.List(t.Context(), testZone)
		if err != nil || len(sets) != len(want) {
			t.Fatalf("%v are listed (%v), want %d", sets, err, len(want))
		}

		for _, r := range sets {
			if r.TTL != a.TTL {
				t.Errorf("%s is listed with TTL %s", r.Key, r.TTL)
			}
		}
	}

	requireHeld := func(p *primary, want ...*backend.RRset) {
		t.Helper()
		if sets, _ := p.state(); len(sets) != len(want) {
			t.Errorf("%s holds %v, want %d RRsets", p.addr, sets, len(want))
		}
	}

	requireListed() // nothing
	write(a)
	requireListed(a)
	requireHeld(second) // nothing

	// The record is replicated, and the first server fails. The second one takes over, and stays in use after the first one is back.
	replicated, _ := first.state()
	second.set(func() {
		second.sets = replicated
		second.serial = 2 // each domain controller has its own serial
	})
	first.set(func() { first.down = true })
	requireListed(a)
	write(other)
	first.set(func() { first.down = false })
	requireListed(a, other)
	requireHeld(first, a)
	requireHeld(second, a, other)

	// If both fail, the error names both, and neither is excluded.
	for _, p := range []*primary{first, second} {
		p.set(func() { p.down = true })
	}
	if _, err := b.List(t.Context(), testZone); err == nil || !strings.Contains(err.Error(), first.addr) ||
		!strings.Contains(err.Error(), second.addr) {
		t.Errorf("the error is %v, want it to name both", err)
	}
	if away := b.Away(testZone); len(away) > 0 {
		t.Errorf("%+v are excluded", away)
	}
}

// If a query finds a failed domain controller during a write, the changes must not be sent to the next one, too.
func TestAChangeIsSentToOneDomainController(t *testing.T) {
	t.Parallel()
	first, second := startPrimary(t), startPrimary(t)
	b, err := New(Config{Servers: []string{first.addr, second.addr}, ActiveDirectory: windows})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()

	// The session of the first server is locked, so that the write waits for it.
	p := b.primaries(testZone)
	busy := p.sessions[0]
	if err := busy.acquire(t.Context()); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() {
		done <- b.Apply(t.Context(), testZone, []backend.Change{{New: rrset("a.example.org", "A", "192.0.2.1")}})
	}()
	for !b.applied.Load() { // until Apply has begun
		time.Sleep(time.Millisecond)
	}
	time.Sleep(10 * time.Millisecond) // lets Apply choose the first server

	// Switch to the second server, as a failed query would, and let the write continue.
	p.mu.Lock()
	p.activeReplica = 1
	p.mu.Unlock()
	busy.release()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	onFirst, _ := first.state()
	onSecond, _ := second.state()
	if len(onFirst)+len(onSecond) != 1 {
		t.Errorf("one holds %v, the other one %v", onFirst, onSecond)
	}
}
