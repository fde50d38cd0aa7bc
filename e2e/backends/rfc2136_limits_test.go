package backends_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// Three views of one pod publish a name in each of many zones, with more concurrent calls than PowerDNS has connections.
func TestRFC2136ManyZonesLeaveConnectionsToOthers(t *testing.T) {
	t.Parallel()
	for name, start := range serversWithDefaults() {
		t.Run(name, func(t *testing.T) {
			s := start(t, zoneNames(max(160, sampletest.Size(1000)))) // BIND has 150 connections
			p := startProxy(t, s.addr)
			views := s.openViews(t, p.addr, 3)
			var calls errgroup.Group
			calls.SetLimit(24)
			for i, zone := range s.zones {
				calls.Go(func() error { return publishOneName(t, views[i%len(views)], zone) })
			}
			if err := calls.Wait(); err != nil {
				t.Fatal(err)
			}

			for _, zone := range s.zones {
				s.verify(t, []backend.RRset{nameIn(zone)})
			}
			s.requireTransfer(t, s.zones[0])
			// The proxy can notice a new connection before the end of the one that it replaces.
			if most, limit := p.mostOpen(), 4; most > limit+1 {
				t.Errorf("%d connections were open at once, want %d at most", most, limit)
			}
		})
	}
}

// openViews returns backends that share their connections, as the views of a pod do.
func (s *dnsServer) openViews(t *testing.T, addr string, count int) (views []*rfc2136.Backend) {
	t.Helper()
	var pool rfc2136.Pool
	for range count {
		b, err := pool.New(rfc2136.Config{
			Servers: []string{addr}, Timeout: backendTimeout,
			TSIG: rfc2136.TSIG{Name: s.key.Name, Algorithm: s.key.Algorithm, Secret: s.key.Secret},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		views = append(views, b)
	}
	return views
}

func nameIn(zone string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: "www." + zone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
}

// publishOneName makes the calls of two synchronizations.
func publishOneName(t *testing.T, b backend.Backend, zone string) error {
	t.Helper()
	if _, err := b.List(t.Context(), zone); err != nil {
		return err
	}
	want := nameIn(zone)
	if err := b.Apply(t.Context(), zone, []backend.Change{{New: &want}}); err != nil {
		return err
	}
	sets, err := b.List(t.Context(), zone)
	if err == nil && (len(sets) != 1 || !sets[0].Same(&want)) {
		return fmt.Errorf("zone %s has %v", zone, sets)
	}
	return err
}

// requireTransfer queries and transfers a zone over TCP, as a secondary does.
func (s *dnsServer) requireTransfer(t *testing.T, zone string) {
	t.Helper()
	client := dns.Client{Net: "tcp", Timeout: stack.Patience}
	if _, _, err := client.ExchangeContext(t.Context(), new(dns.Msg).SetQuestion(zone+".", dns.TypeSOA), s.addr); err != nil {
		t.Fatalf("a query of another client: %v", err)
	}
	if sets, err := s.open(t, rfc2136.Config{Timeout: backendTimeout}).List(t.Context(), zone); err != nil || len(sets) == 0 {
		t.Fatalf("a transfer of another client: %v, %v", sets, err)
	}
}

func TestRFC2136FullZoneKeepsItsNamesOnBIND(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: smallZoneOptions})
	checkFullZone(t, s, backend.Temporary)
}

func TestRFC2136FullZoneKeepsItsNamesOnKnot(t *testing.T) {
	t.Parallel()
	checkFullZone(t, startSmallKnot(t), backend.Denied)
}

func checkFullZone(t *testing.T, s *dnsServer, kind backend.Kind) {
	t.Helper()
	b := s.open(t, rfc2136.Config{})
	const hosts = 40
	all := creations(hosts, "192.0.2.1")
	err := b.Apply(t.Context(), faultZone, all)
	requireFailure(t, err, kind, "the zone may be full")
	fit := len(all) - len(backend.Errors(err))
	mustList(t, b, fit)

	// The new names come first in the call. Yet the room of two deleted hosts goes to more addresses of a published one.
	changes := slices.Clone(all[fit:])
	var want []backend.RRset
	for i := range fit / 2 {
		old, moved := addressOf(i, "192.0.2.1"), addressOf(i, "192.0.2.2")
		switch i {
		case 0:
			moved.Values = []string{"192.0.2.2", "192.0.2.3", "192.0.2.4"}
		case 1, 2:
			changes = append(changes, backend.Change{Old: &old, Unit: old.Name}, backend.Change{Old: all[2*i+1].New, Unit: old.Name})
			continue
		}
		changes = append(changes, backend.Change{Old: &old, New: &moved})
		want = append(want, moved)
	}
	err = b.Apply(t.Context(), faultZone, changes)
	requireFailure(t, err, kind, "the zone may be full")
	for _, failed := range backend.Errors(err) {
		if !slices.ContainsFunc(all[fit:], func(c backend.Change) bool { return c.Key() == failed.Key }) {
			t.Errorf("a published name has failed: %v", failed)
		}
	}
	s.verify(t, append(want, *all[fit].New)) // the first new name has got the remaining room
}

func TestRFC2136DeniedNamesDoNotDelayOthers(t *testing.T) {
	t.Parallel()
	const permitted = "apps." + faultZone
	policy := "update-policy { grant * subdomain " + permitted + ". ANY; }; allow-transfer { any; };"
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: policy})
	b := s.open(t, rfc2136.Config{})
	var changes []backend.Change
	for i := range 43 {
		parent := permitted
		if i%20 == 0 {
			parent = faultZone
		}
		set := nameIn(fmt.Sprintf("host%d.%s", i, parent))
		changes = append(changes, backend.Change{New: &set})
	}

	failures := backend.Errors(b.Apply(t.Context(), faultZone, changes))
	isOther := func(e *backend.Error) bool {
		return e.Kind != backend.Denied || strings.HasSuffix(e.Key.Name, permitted)
	}
	if len(failures) != 3 || slices.ContainsFunc(failures, isOther) {
		t.Errorf("the errors are %v, want that the three other names are denied", failures)
	}
	mustList(t, b, 40)
}
