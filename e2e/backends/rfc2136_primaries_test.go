package backends_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// twoPrimaries starts two independent BIND servers, and a backend that writes to both.
func twoPrimaries(t *testing.T) (first, second *stack.Named, b *rfc2136.Backend) {
	t.Helper()
	s := stack.ForTest(t)
	var both []*stack.Named
	for _, name := range []string{"first", "second"} {
		n, err := s.Named(t.Context(), stack.NamedConfig{Name: name, Zones: []string{faultZone}})
		if err != nil {
			t.Fatal(err)
		}
		both = append(both, n)
	}
	first, second = both[0], both[1]
	b = serverOf(first).open(t, rfc2136.Config{Servers: []string{first.Addr, second.Addr}})
	return first, second, b
}

func serverOf(n *stack.Named) *dnsServer { return &dnsServer{n.Addr, n.Key, []string{faultZone}} }

func requireAnswers(t *testing.T, r backend.RRset, servers ...*stack.Named) {
	t.Helper()
	for _, n := range servers {
		got, err := n.Query(t.Context(), r.Name, r.Type)
		if err != nil || !slices.Equal(got, r.Values) {
			t.Errorf("%s answers %q (%v) for %s, want %q", n.Name, got, err, r.Key, r.Values)
		}
	}
}

func TestRFC2136PrimariesAreBothWritten(t *testing.T) {
	t.Parallel()
	first, second, b := twoPrimaries(t)
	set := addressOf(1, "192.0.2.1")
	mustApply(t, b, backend.Change{New: &set})
	requireAnswers(t, set, first, second)
	before := mustList(t, b, 1)
	if again := mustList(t, b, 1); &again[0] != &before[0] {
		t.Error("two unchanged zones are listed as another slice")
	}
	mustApply(t, b, backend.Change{Old: &set})
	mustList(t, b, 0)
}

// awaitAllPrimaries waits until the backend excludes no server.
func awaitAllPrimaries(t *testing.T, b *rfc2136.Backend) {
	t.Helper()
	if err := stack.Eventually(t.Context(), backendTimeout, func(context.Context) error {
		if excluded := b.Away(faultZone); len(excluded) > 0 {
			return fmt.Errorf("%s is excluded: %w", excluded[0].Server, excluded[0].Err)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestRFC2136EmptiedPrimaryIsFilledAgain(t *testing.T) {
	t.Parallel()
	first, second, b := twoPrimaries(t)
	changes := creations(50, "192.0.2.1")
	mustApply(t, b, changes...)
	byHand := backend.RRset{Key: backend.Key{Name: "hand." + faultZone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.9"}}
	serverOf(first).put(t, faultZone, byHand)
	const allRRsets = 2*50 + 1 // the hosts, their ownership records, and byHand
	mustList(t, b, allRRsets)

	second.Stop()
	if err := second.Wipe(); err != nil {
		t.Fatal(err)
	}
	if err := second.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	mustList(t, b, allRRsets) // detects the empty zone, if that has not happened yet
	awaitAllPrimaries(t, b)
	for _, listed := range mustList(t, b, allRRsets) {
		hasTTL := listed.TTL != 0
		wantTTL := listed.Key != byHand.Key // an RRset that only one primary has is listed without a TTL
		if hasTTL != wantTTL {
			t.Errorf("%s is listed with TTL %s", listed.Key, listed.TTL)
		}
	}
	requireAnswers(t, *changes[0].New, first, second)
	requireAnswers(t, byHand, first)
	byHand.Values = nil
	requireAnswers(t, byHand, second)
}

func TestRFC2136PrimaryCatchesUpAfterAnOutage(t *testing.T) {
	t.Parallel()
	first, second, b := twoPrimaries(t)
	changed, deleted := addressOf(1, "192.0.2.1"), addressOf(2, "192.0.2.1")
	mustApply(t, b, backend.Change{New: &changed}, backend.Change{New: &deleted})
	second.Kill()

	mustList(t, b, 2)
	wanted := addressOf(1, "192.0.2.2")
	mustApply(t, b, backend.Change{Old: &changed, New: &wanted}, backend.Change{Old: &deleted})
	if got := mustList(t, b, 1)[0]; !got.Same(&wanted) || got.TTL != wanted.TTL {
		t.Errorf("%+v is listed while one primary is down, want %+v", got, wanted)
	}
	if excluded := b.Away(faultZone); len(excluded) != 1 || excluded[0].Server != second.Addr || excluded[0].Err == nil {
		t.Errorf("%+v are excluded, want %s", excluded, second.Addr)
	}

	if err := second.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitAllPrimaries(t, b)
	for _, n := range []*stack.Named{first, second} {
		serverOf(n).verify(t, []backend.RRset{wanted, {Key: deleted.Key}})
	}
	if got := mustList(t, b, 1)[0]; !got.Same(&wanted) || got.TTL != wanted.TTL {
		t.Errorf("%+v is listed in the end, want %+v", got, wanted)
	}
}

// If all primaries are down, List and Apply fail, and no server is excluded.
func TestRFC2136FailsWhileAllPrimariesAreDown(t *testing.T) {
	t.Parallel()
	first, second, b := twoPrimaries(t)
	set := addressOf(1, "192.0.2.1")
	mustApply(t, b, backend.Change{New: &set})
	first.Kill()
	second.Kill()

	_, err := b.List(t.Context(), faultZone)
	requireFailure(t, err, backend.Temporary, first.Addr, second.Addr)
	requireFailure(t, b.Apply(t.Context(), faultZone, []backend.Change{{Old: &set}}), backend.Temporary, first.Addr, second.Addr)
	if excluded := b.Away(faultZone); len(excluded) > 0 {
		t.Errorf("%+v are excluded, although no other server is available", excluded)
	}

	for _, n := range []*stack.Named{first, second} {
		if err := n.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	mustList(t, b, 1)
	requireAnswers(t, set, first, second)
}

// A restarted webhook does not know which server has missed updates. It lists records that only one server has, so that they can be
// deleted.
func TestRFC2136ListsRecordsLeftOnOnePrimary(t *testing.T) {
	t.Parallel()
	first, second, before := twoPrimaries(t)
	set := addressOf(1, "192.0.2.1")
	mustApply(t, before, backend.Change{New: &set})
	second.Kill()
	mustApply(t, before, backend.Change{Old: &set})
	serverOf(first).verify(t, []backend.RRset{{Key: set.Key}})
	if err := before.Close(); err != nil {
		t.Fatal(err)
	}
	if err := second.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}

	b := serverOf(first).open(t, rfc2136.Config{Servers: []string{first.Addr, second.Addr}})
	left := mustList(t, b, 1)[0]
	mustApply(t, b, backend.Change{Old: &left})
	mustList(t, b, 0)
	serverOf(second).verify(t, []backend.RRset{{Key: set.Key}})
}

func TestRFC2136RepairsDifferingTTLs(t *testing.T) {
	t.Parallel()
	first, second, b := twoPrimaries(t)
	set := addressOf(1, "192.0.2.1")
	mustApply(t, b, backend.Change{New: &set})
	other := set
	other.TTL = time.Hour
	serverOf(second).put(t, faultZone, other)

	reported := mustList(t, b, 1)[0]
	if reported.TTL == set.TTL || reported.TTL == other.TTL {
		t.Fatalf("TTL %s is reported although the primaries disagree", reported.TTL)
	}
	mustApply(t, b, backend.Change{Old: &reported, New: &set})
	for _, n := range []*stack.Named{first, second} {
		serverOf(n).verify(t, []backend.RRset{set})
	}
}

func TestRFC2136UnmanagedRecordOnOnePrimaryIsAConflict(t *testing.T) {
	t.Parallel()
	first, second, b := twoPrimaries(t)
	mustList(t, b, 0)
	foreign, ours := addressOf(1, "198.51.100.1"), addressOf(1, "192.0.2.1")
	serverOf(first).put(t, faultZone, foreign)
	requireFailure(t, b.Apply(t.Context(), faultZone, []backend.Change{{New: &ours}}), backend.Conflict, ours.String())
	requireAnswers(t, foreign, first)
	requireAnswers(t, ours, second)
}
