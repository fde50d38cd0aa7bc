package nameserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

func TestSecondaryIsManagedByRNDC(t *testing.T) { stack.OnEachBIND(t, testSecondaryIsManagedByRNDC) }

func testSecondaryIsManagedByRNDC(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	st := stack.ForTest(t)
	primaryBIND := startBIND(t, st, stack.BINDConfig{Version: v, Name: "primary"})
	secondaryBIND := startBIND(t, st, stack.BINDConfig{Version: v, Name: "secondary"})
	primary := open(t, primaryBIND, v1alpha1.Primary, startSeed(t))
	secondary := open(t, secondaryBIND, v1alpha1.Secondary, nil)
	zone := nameserver.ZoneConfig{Zone: "example.org", AlsoNotify: []string{secondaryBIND.Addr}}
	if _, err := primary.Ensure(ctx, zone, content(zone.Zone, sample{serial: 1, hosts: 3})); err != nil {
		t.Fatal(err)
	}

	z := nameserver.ZoneConfig{Zone: zone.Zone, Primaries: []nameserver.Endpoint{{Addr: primaryBIND.Addr, Key: key(primaryBIND.Key)}}}
	changed, err := secondary.Ensure(ctx, z, noContent(t))
	if err != nil || !changed {
		t.Fatalf("Ensure: %t, %v; want true, nil", changed, err)
	}
	if changed, err := secondary.Ensure(ctx, z, noContent(t)); err != nil || changed {
		t.Errorf("again: %t, %v; want false, nil", changed, err)
	}

	if err := addRecord(ctx, primary, zone.Zone); err != nil {
		t.Fatal(err)
	}
	if err := stack.EventuallyAnswers(ctx, secondaryBIND.Addr, "added.example.org", "A", "192.0.2.1"); err != nil {
		t.Error(err)
	}

	secondaryBIND.Kill()
	erase(t, secondaryBIND, "spokedns.*")
	if err := secondaryBIND.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	secondary = open(t, secondaryBIND, v1alpha1.Secondary, nil) // a new client, because the server was killed
	if _, err := secondary.Ensure(ctx, z, noContent(t)); err != nil {
		t.Error(err)
	}
	if err := stack.EventuallyAnswers(ctx, secondaryBIND.Addr, "added.example.org", "A", "192.0.2.1"); err != nil {
		t.Errorf("after its files were lost: %v", err)
	}

	// If BIND is still writing the file, the removal comes too early to delete it.
	written := func(context.Context) error {
		if files, err := secondaryBIND.Files("spokedns."); err != nil || len(files) == 0 {
			return fmt.Errorf("no file yet (%w)", err)
		}
		return nil
	}
	if err := stack.Eventually(ctx, stack.Patience, written); err != nil {
		t.Fatal(err)
	}
	if err := secondary.Remove(ctx, z.Zone); err != nil {
		t.Error(err)
	}
	if state, err := secondary.State(ctx, z.Zone); err != nil || state.Is != nameserver.Absent {
		t.Errorf("removed: %+v, %v", state, err)
	}
	awaitNoFiles(t, secondaryBIND, "spokedns.")
}

// The secondaries receive no NOTIFY, so only Refresh makes them transfer the change.
func TestRefreshUpdatesSecondaries(t *testing.T) {
	ctx := t.Context()
	st := stack.ForTest(t)
	primaryBIND := startBIND(t, st, stack.BINDConfig{Name: "primary"})
	secondaryBIND := startBIND(t, st, stack.BINDConfig{Name: "secondary"})
	k, err := st.Knot(ctx, stack.KnotConfig{Name: "knot"})
	if err != nil {
		t.Fatal(err)
	}
	program, err := stack.System("knotc", "knot")
	if err != nil {
		t.Fatal(err)
	}

	primary := open(t, primaryBIND, v1alpha1.Primary, startSeed(t))
	const zone = "example.org"
	if _, err := primary.Ensure(ctx, nameserver.ZoneConfig{Zone: zone}, content(zone, sample{serial: 1, hosts: 3})); err != nil {
		t.Fatal(err)
	}

	secondaries := map[string]*nameserver.Server{
		secondaryBIND.Addr: open(t, secondaryBIND, v1alpha1.Secondary, nil),
		k.Addr: newServer(t, nameserver.Config{
			Name: k.Addr, Role: v1alpha1.Secondary, Address: k.Addr, TSIG: key(k.Key),
			Control: nameserver.Control{Knot: &nameserver.Knot{Socket: k.Socket, Program: program}},
		}),
	}
	for _, s := range secondaries {
		z := nameserver.ZoneConfig{Zone: zone, Primaries: []nameserver.Endpoint{{Addr: primaryBIND.Addr, Key: key(primaryBIND.Key)}}}
		_, err := s.Ensure(ctx, z, noContent(t))
		if err != nil {
			t.Fatal(err)
		}
	}
	// Knot can serve the zone before it has made the transfer that Ensure has requested, which would then fetch the change.
	if out, err := exec.CommandContext(ctx, program, "-s", k.Socket, "-b", "zone-refresh", zone).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v", out, err)
	}

	if err := addRecord(ctx, primary, zone); err != nil {
		t.Fatal(err)
	}
	primaryState, err := primary.State(ctx, zone)
	if err != nil {
		t.Fatal(err)
	}

	for addr, s := range secondaries {
		if state, err := s.State(ctx, zone); err != nil || state.SOA.Serial == primaryState.SOA.Serial {
			t.Errorf("%s has the change before Refresh: %+v, %v", addr, state, err)
		}
		if err := s.Refresh(ctx, zone); err != nil {
			t.Errorf("Refresh: %v", err)
		}
		if err := stack.EventuallyAnswers(ctx, addr, "added."+zone, "A", "192.0.2.1"); err != nil {
			t.Error(err)
		}
	}
}

// Two primaries receive changes in a different order. The secondary must get all of them, whichever primary it transfers from.
func TestSecondaryFollowsTwoPrimaries(t *testing.T) {
	stack.OnEachBIND(t, testSecondaryFollowsTwoPrimaries)
}

func testSecondaryFollowsTwoPrimaries(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	st := stack.ForTest(t)
	follower := startBIND(t, st, stack.BINDConfig{Version: v, Name: "secondary"})
	const zone = "example.org"
	secondaryConfig := nameserver.ZoneConfig{Zone: zone}
	var primaries []*nameserver.Server
	for _, name := range []string{"one", "two"} {
		b := startBIND(t, st, stack.BINDConfig{Version: v, Name: name})
		s := open(t, b, v1alpha1.Primary, startSeed(t))
		config := nameserver.ZoneConfig{Zone: zone, AlsoNotify: []string{follower.Addr}}
		if _, err := s.Ensure(ctx, config, content(zone, sample{serial: 1, hosts: 3})); err != nil {
			t.Fatal(err)
		}
		primaries = append(primaries, s)
		secondaryConfig.Primaries = append(secondaryConfig.Primaries, nameserver.Endpoint{Addr: b.Addr, Key: key(b.Key)})
	}

	write := func(s *nameserver.Server, name string) {
		t.Helper()
		set := backend.RRset{Key: backend.Key{Name: name + "." + zone, Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1"}}
		if err := s.DNS().Apply(ctx, zone, []backend.Change{{New: &set}}); err != nil {
			t.Fatal(err)
		}
	}
	answers := func(name string) {
		t.Helper()
		if err := stack.EventuallyAnswers(ctx, follower.Addr, name+"."+zone, "A", "192.0.2.1"); err != nil {
			t.Error(err)
		}
	}

	if _, err := open(t, follower, v1alpha1.Secondary, nil).Ensure(ctx, secondaryConfig, noContent(t)); err != nil {
		t.Fatal(err)
	}
	write(primaries[0], "a")
	answers("a")
	write(primaries[1], "b")
	write(primaries[1], "a")
	answers("b")
}

// A secondary was down when its zone changed. It gets the change after Refresh is called on the primary.
func TestRefreshOnPrimarySendsNotify(t *testing.T) {
	ctx := t.Context()
	st := stack.ForTest(t)
	primaryBIND := startBIND(t, st, stack.BINDConfig{Name: "primary"})
	secondaryBIND := startBIND(t, st, stack.BINDConfig{Name: "secondary"})
	primary := open(t, primaryBIND, v1alpha1.Primary, startSeed(t))
	z := nameserver.ZoneConfig{Zone: "example.org", AlsoNotify: []string{secondaryBIND.Addr}}
	if _, err := primary.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 3})); err != nil {
		t.Fatal(err)
	}
	primaries := []nameserver.Endpoint{{Addr: primaryBIND.Addr, Key: key(primaryBIND.Key)}}
	secondaryConfig := nameserver.ZoneConfig{Zone: z.Zone, Primaries: primaries}
	if _, err := open(t, secondaryBIND, v1alpha1.Secondary, nil).Ensure(ctx, secondaryConfig, noContent(t)); err != nil {
		t.Fatal(err)
	}

	secondaryBIND.Stop()
	if err := addRecord(ctx, primary, z.Zone); err != nil {
		t.Fatal(err)
	}
	if err := secondaryBIND.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	if err := stack.EventuallyAnswers(ctx, secondaryBIND.Addr, "host1."+z.Zone, "A", "10.0.0.1"); err != nil {
		t.Fatal(err)
	}

	if err := primary.Refresh(ctx, z.Zone); err != nil {
		t.Error(err)
	}
	if err := stack.EventuallyAnswers(ctx, secondaryBIND.Addr, "added."+z.Zone, "A", "192.0.2.1"); err != nil {
		t.Error(err)
	}
}

// A BIND and a Knot server follow a catalog zone on a BIND primary.
func TestSecondariesFollowACatalog(t *testing.T) { stack.OnEachBIND(t, testSecondariesFollowACatalog) }

func testSecondariesFollowACatalog(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	st := stack.ForTest(t)
	const catalog = "catalog.invalid"
	primaryBIND := startBIND(t, st, stack.BINDConfig{Version: v, Name: "primary"})
	host, port, _ := net.SplitHostPort(primaryBIND.Addr)
	secondaryBIND := startBIND(t, st, stack.BINDConfig{
		Version: v,
		Name:    "follower",
		Options: fmt.Sprintf(`catalog-zones { zone %q default-primaries { %s port %s key "externaldns"; } min-update-interval 0; };`,
			catalog, host, port),
		Statements: fmt.Sprintf(`zone %q { type secondary; file "catalog.db"; primaries { %s port %s key "externaldns"; }; };`,
			catalog, host, port),
	})
	k, err := st.KnotFollower(ctx, catalog, primaryBIND.Addr)
	if err != nil {
		t.Fatal(err)
	}

	primary := open(t, primaryBIND, v1alpha1.Primary, startSeed(t))
	followers := []*nameserver.Server{}
	notified := []string{}
	// Knot answers a signed query only if an ACL of the zone names the key.
	for addr, key := range map[string]keyfile.Key{secondaryBIND.Addr: key(primaryBIND.Key), k.Addr: {}} {
		followers = append(followers, newServer(t, nameserver.Config{
			Name: addr, Role: v1alpha1.Secondary, Address: addr, TSIG: key, Control: nameserver.Control{Catalog: catalog}, Timeout: 20 * time.Second,
		}))
		notified = append(notified, addr)
	}

	emptyCatalog := func(context.Context) ([]backend.RRset, error) { return nameserver.CatalogZone(catalog, 1), nil }
	if _, err := primary.Ensure(ctx, nameserver.ZoneConfig{Zone: catalog, AlsoNotify: notified}, emptyCatalog); err != nil {
		t.Fatal(err)
	}
	z := nameserver.ZoneConfig{Zone: "example.org", AlsoNotify: notified}
	if _, err := primary.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 2})); err != nil {
		t.Fatal(err)
	}

	member := nameserver.CatalogMember(catalog, z.Zone)
	if err := primary.DNS().Apply(ctx, catalog, []backend.Change{{New: &member}}); err != nil {
		t.Fatal(err)
	}
	for _, f := range followers {
		if _, err := f.Ensure(ctx, nameserver.ZoneConfig{Zone: z.Zone}, noContent(t)); err != nil {
			t.Errorf("Ensure: %v", err)
		}
		if err := f.Remove(ctx, z.Zone); err == nil {
			t.Error("Remove of a member: want an error as long as it is there")
		}
	}

	if err := primary.DNS().Apply(ctx, catalog, []backend.Change{{Old: &member}}); err != nil {
		t.Fatal(err)
	}
	for _, f := range followers {
		err := stack.Eventually(ctx, stack.Patience, func(ctx context.Context) error { return f.Remove(ctx, z.Zone) })
		if err != nil {
			t.Errorf("Remove: %v", err)
		}
	}

	withShortTimeout := newServer(t, nameserver.Config{
		Name: "f", Role: v1alpha1.Secondary, Address: secondaryBIND.Addr,
		Control: nameserver.Control{Catalog: catalog}, Timeout: 100 * time.Millisecond,
	})
	var unfetched *nameserver.Unfetched
	if _, err := withShortTimeout.Ensure(ctx, nameserver.ZoneConfig{Zone: "other.test"}, noContent(t)); !errors.As(err, &unfetched) {
		t.Errorf("no member: %v; want *Unfetched", err)
	}
}
