package nameserver

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// Ensure recognizes each of its configurations in the output of showzone, and reverts a manual change.
func TestConfigurationIsReadBack(t *testing.T) { stack.OnEachBIND(t, testConfigurationIsReadBack) }

func testConfigurationIsReadBack(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	primary := open(t, b, v1alpha1.Primary, startSeed(t))
	const zone = "example.org"
	if _, err := primary.Ensure(ctx, nameserver.ZoneConfig{Zone: zone}, content(zone, sample{serial: 1, hosts: 1})); err != nil {
		t.Fatal(err)
	}

	rapid.Check(t, func(r *rapid.T) {
		z := nameserver.ZoneConfig{
			Zone:          zone,
			AllowTransfer: rapid.SliceOfN(networks(), 0, 4).Draw(r, "allowTransfer"),
			AlsoNotify:    rapid.SliceOfN(endpoints(), 0, 4).Draw(r, "alsoNotify"),
		}
		if _, err := primary.Ensure(ctx, z, noContent(t)); err != nil {
			r.Fatal(err)
		}
		if changed, err := primary.Ensure(ctx, z, noContent(t)); changed || err != nil {
			out, _ := rndcTool(t, b, "showzone", zone)
			r.Fatalf("again: %t, %v; want that %q is recognised as %+v", changed, err, out, z)
		}
	})

	file := filesMatching(t, b, "spokedns.*.db")[0]
	z := nameserver.ZoneConfig{Zone: zone, AllowTransfer: []string{"192.0.2.0/24"}}
	if _, err := primary.Ensure(ctx, z, noContent(t)); err != nil {
		t.Fatal(err)
	}
	if out, err := rndcTool(t, b, "modzone", zone, fmt.Sprintf(`{ type primary; file %q; allow-update { any; }; };`, file)); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if changed, err := primary.Ensure(ctx, z, noContent(t)); !changed || err != nil {
		t.Errorf("after a change by hand: %t, %v; want it undone", changed, err)
	}
}

func addresses() *rapid.Generator[netip.Addr] {
	return rapid.Custom(func(r *rapid.T) netip.Addr {
		if rapid.Bool().Draw(r, "v4") {
			// These addresses receive NOTIFY messages, so they must be on loopback.
			return netip.AddrFrom4([4]byte{127, rapid.Byte().Draw(r, "b"), rapid.Byte().Draw(r, "c"), 1})
		}
		b := [16]byte(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(r, "v6"))
		b[0], b[1] = 0x20, 0x01 // in 2001::/16
		return netip.AddrFrom16(b)
	})
}

func networks() *rapid.Generator[string] {
	return rapid.Custom(func(r *rapid.T) string {
		a := addresses().Draw(r, "addr")
		if rapid.Bool().Draw(r, "host") {
			return a.String()
		}
		return netip.PrefixFrom(a, rapid.IntRange(0, a.BitLen()).Draw(r, "bits")).String()
	})
}

func endpoints() *rapid.Generator[string] {
	return rapid.Custom(func(r *rapid.T) string {
		a := addresses().Filter(netip.Addr.Is4).Draw(r, "addr")
		if rapid.Bool().Draw(r, "bare") {
			return a.String()
		}
		return netip.AddrPortFrom(a, uint16(rapid.IntRange(1, 65535).Draw(r, "port"))).String()
	})
}

func TestZoneIsCreatedOnlyInItsView(t *testing.T) {
	stack.OnEachBIND(t, testZoneIsCreatedOnlyInItsView)
}

func testZoneIsCreatedOnlyInItsView(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v, Views: []string{"other", "inside"}})
	seeder := startSeed(t)
	inView := func(view string) *nameserver.Server {
		return newServer(t, nameserver.Config{
			Name: view, Role: v1alpha1.Primary, Address: b.Addr, TSIG: key(b.Key), Seed: seeder, Timeout: 5 * time.Second,
			Control: nameserver.Control{RNDC: &nameserver.RNDC{Address: b.Control, Key: key(b.ControlKey), View: view}},
		})
	}

	z := nameserver.ZoneConfig{Zone: "example.org"}
	s := inView("inside")
	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 1})); err != nil {
		t.Fatal(err)
	}
	if err := stack.EventuallyAnswers(ctx, b.Addr, "host0.example.org", "A", "10.0.0.0"); err != nil {
		t.Error(err)
	}
	if out, err := rndcTool(t, b, "showzone", "example.org", "IN", "other"); err == nil {
		t.Errorf("the zone is in the other view, too: %s", out)
	}
	if err := s.Remove(ctx, z.Zone); err != nil {
		t.Error(err)
	}

	var unsupported *nameserver.Unsupported
	if _, err := inView("missing").Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 1})); !errors.As(err, &unsupported) {
		t.Errorf("a view that is not there: %v; want *Unsupported", err)
	}
}

func TestSigningFollowsThePolicy(t *testing.T) { stack.OnEachBIND(t, testSigningFollowsThePolicy) }

func testSigningFollowsThePolicy(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	z := nameserver.ZoneConfig{Zone: "example.org", DNSSECPolicy: "default"}
	awaitSigned := func() []string {
		t.Helper()
		var ds []string
		err := stack.Eventually(ctx, stack.Patience, func(context.Context) (err error) {
			ds, err = s.DNS().DS(ctx, z.Zone)
			if err == nil && len(ds) == 0 {
				err = fmt.Errorf("DS is %q", ds)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return ds
	}

	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 3})); err != nil {
		t.Fatal(err)
	}
	before := awaitSigned()
	if err := addRecord(ctx, s, z.Zone); err != nil {
		t.Error(err)
	}
	if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
		t.Errorf("again: %t, %v", changed, err)
	}

	b.Kill()
	erase(t, b, "spokedns.*")
	if err := b.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	s = open(t, b, v1alpha1.Primary, startSeed(t))
	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 100, hosts: 4})); err != nil {
		t.Fatal(err)
	}
	if after := awaitSigned(); !slices.Equal(after, before) {
		t.Errorf("the keys changed when the zone was restored: DS %q, before %q", after, before)
	}

	z.DNSSECPolicy = ""
	if changed, err := s.Ensure(ctx, z, noContent(t)); !changed || err != nil {
		t.Errorf("without the policy: %t, %v; want true, nil", changed, err)
	}
	if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
		out, _ := rndcTool(t, b, "showzone", z.Zone)
		t.Errorf("without the policy, again: %t, %v (%s)", changed, err, out)
	}
	if out, err := rndcTool(t, b, "showzone", z.Zone); err != nil || !strings.Contains(out, `dnssec-policy "insecure"`) {
		t.Errorf("%s, %v; want the policy that removes signatures safely", out, err)
	}

	z.DNSSECPolicy = "default"
	if changed, err := s.Ensure(ctx, z, noContent(t)); !changed || err != nil {
		t.Errorf("with the policy again: %t, %v; want true, nil", changed, err)
	}

	z.DNSSECPolicy = "missing"
	var unsupported *nameserver.Unsupported
	if _, err := s.Ensure(ctx, z, noContent(t)); !errors.As(err, &unsupported) {
		t.Errorf("a policy that the server does not know: %v; want *Unsupported", err)
	}
}

// BIND fails to sign a few of a thousand new zones at its first attempt.
func TestEveryNewZoneIsSigned(t *testing.T) {
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
		s := open(t, b, v1alpha1.Primary, startSeed(t))
		for i := range 100 {
			z := nameserver.ZoneConfig{Zone: fmt.Sprintf("zone%d.example", i), DNSSECPolicy: "default"}
			if _, err := s.Ensure(t.Context(), z, content(z.Zone, sample{serial: 1, hosts: 1})); err != nil {
				t.Fatal(err)
			}
			err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
				if ds, err := s.DNS().DS(ctx, z.Zone); len(ds) == 0 {
					return errors.Join(errors.New(z.Zone+" has no keys"), err)
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
	})
}
