package nameserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

const staticZone = "$TTL 60\n@ SOA ns hostmaster 4 3600 600 604800 60\n@ NS ns\nns A 127.0.0.1\n"

// startWithStaticZones starts a BIND with two zones in named.conf, one of which cannot be loaded.
func startWithStaticZones(t *testing.T, v stack.BINDVersion) *stack.BIND {
	t.Helper()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v, Statements: `
		zone "own.test" { type primary; file "own.db"; allow-update { key "externaldns"; }; allow-transfer { key "externaldns"; }; };
		zone "broken.test" { type primary; file "missing.db"; };
	`})
	if err := os.WriteFile(filepath.Join(b.Dir, "own.db"), []byte(staticZone), 0o600); err != nil {
		t.Fatal(err)
	}
	b.Stop()
	if err := b.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	return b
}

// Ensure and Remove do not change zones from named.conf, or zones that a user added with rndc. BIND itself would allow deleting them.
func TestUnmanagedZonesAreKept(t *testing.T) { stack.OnEachBIND(t, testUnmanagedZonesAreKept) }

func testUnmanagedZonesAreKept(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startWithStaticZones(t, v)
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	if err := os.WriteFile(filepath.Join(b.Dir, "added.db"), []byte(staticZone), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := rndcTool(t, b, "addzone", "added.test", `{ type primary; file "added.db"; allow-update { key "externaldns"; }; };`)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	for _, zone := range []string{"own.test", "added.test"} {
		z := nameserver.ZoneConfig{Zone: zone, AllowTransfer: []string{"192.0.2.1"}}
		if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
			t.Errorf("Ensure %s: %t, %v; want to use it as it is", zone, changed, err)
		}
		if err := addRecord(ctx, s, zone); err != nil {
			t.Errorf("update %s: %v", zone, err)
		}
		if err := s.Remove(ctx, zone); err != nil {
			t.Errorf("Remove %s: %v", zone, err)
		}
		// staticZone has serial 4, and the update has raised it.
		if state, err := s.State(ctx, zone); err != nil || state.Is != nameserver.Serving || state.SOA.Serial != 5 {
			t.Errorf("%s: %+v, %v; want serial 5 served", zone, state, err)
		}
	}

	var unsupported *nameserver.Unsupported
	if changed, err := s.Ensure(ctx, nameserver.ZoneConfig{Zone: "broken.test"}, noContent(t)); changed || !errors.As(err, &unsupported) {
		t.Errorf("a broken zone: %t, %v; want *Unsupported", changed, err)
	}
}

func TestUnusableServersAreReported(t *testing.T) {
	stack.OnEachBIND(t, testUnusableServersAreReported)
}

func testUnusableServersAreReported(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	seeder := startSeed(t)
	open := func(b *stack.BIND, edit func(*nameserver.Config)) *nameserver.Server {
		cfg := nameserver.Config{
			Name: "primary-1", Role: v1alpha1.Primary, Address: b.Addr, TSIG: key(b.Key), Seed: seeder,
			Control: nameserver.Control{RNDC: &nameserver.RNDC{Address: b.Control, Key: key(b.ControlKey)}},
		}
		edit(&cfg)
		return newServer(t, cfg)
	}
	b := startWithStaticZones(t, v)
	z := nameserver.ZoneConfig{Zone: "example.org"}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closedAddr := free.Addr().String()
	_ = free.Close()

	var unsupported *nameserver.Unsupported
	var denied *nameserver.Denied
	var unreachable *nameserver.Unreachable
	for _, tt := range []struct {
		name     string
		edit     func(*nameserver.Config)
		want     any
		wantText string
	}{
		{
			name:     "no control",
			edit:     func(c *nameserver.Config) { c.Control = nameserver.Control{} },
			want:     &unsupported,
			wantText: "set spec.control of the DNSServer",
		},
		{
			name:     "no TSIG key",
			edit:     func(c *nameserver.Config) { c.TSIG.Name, c.TSIG.Secret, c.TSIG.Algorithm = "", "", "" },
			want:     &unsupported,
			wantText: "spec.tsig",
		},
		{
			name:     "another secret",
			edit:     func(c *nameserver.Config) { c.Control.RNDC.Key.Secret = "YW5vdGhlcg==" },
			want:     &denied,
			wantText: "does not accept key externaldns",
		},
		{
			name:     "another algorithm",
			edit:     func(c *nameserver.Config) { c.Control.RNDC.Key.Algorithm = "hmac-sha512" },
			want:     &denied,
			wantText: "does not accept key externaldns",
		},
		{
			name:     "a TSIG key that the server does not know",
			edit:     func(c *nameserver.Config) { c.TSIG.Name = "other" },
			want:     &denied,
			wantText: "other",
		},
		{
			name:     "another TSIG secret",
			edit:     func(c *nameserver.Config) { c.TSIG.Secret = "YW5vdGhlcg==" },
			want:     &denied,
			wantText: "externaldns",
		},
		{
			name:     "unreachable control channel",
			edit:     func(c *nameserver.Config) { c.Control.RNDC.Address = closedAddr },
			want:     &unreachable,
			wantText: "is not reached",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := open(b, tt.edit)
			if _, err := s.Ensure(ctx, z, noContent(t)); !errors.As(err, tt.want) || !strings.Contains(err.Error(), tt.wantText) {
				t.Errorf("Ensure: %v; want %T that contains %q", err, tt.want, tt.wantText)
			}
		})
	}

	t.Run("Probe reports the control channel", func(t *testing.T) {
		health, err := open(b, func(*nameserver.Config) {}).Probe(ctx)
		controlWorks := health.Controlled && health.Control == nil
		if err != nil || !controlWorks || !strings.HasPrefix(health.Version, "BIND 9") || health.Skew != 0 {
			t.Errorf("%+v, %v", health, err)
		}
		health, err = open(b, func(c *nameserver.Config) { c.Control.RNDC.Key.Secret = "YW5vdGhlcg==" }).Probe(ctx)
		if err != nil || health.Controlled || !errors.As(health.Control, &denied) {
			t.Errorf("another secret: %+v, %v", health, err)
		}
	})

	t.Run("a built-in empty zone", func(t *testing.T) {
		b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v, Options: "empty-zones-enable yes; recursion yes;"})
		s := open(b, func(*nameserver.Config) {})
		const zone = "168.192.in-addr.arpa"
		isAbsent := func(ctx context.Context) error { // BIND loads it late
			state, err := s.State(ctx, zone)
			if err == nil && state.Is != nameserver.Absent {
				err = fmt.Errorf("%+v; want absent", state)
			}
			return err
		}
		if err := stack.Eventually(ctx, stack.Patience, isAbsent); err != nil {
			t.Error(err)
		}
		_, err := s.Ensure(ctx, nameserver.ZoneConfig{Zone: zone}, content(zone, sample{serial: 1, hosts: 1}))
		if !errors.As(err, &unsupported) || !strings.Contains(err.Error(), `disable-empty-zone "168.192.in-addr.arpa";`) {
			t.Errorf("Ensure: %v; want *Unsupported with the remedy", err)
		}
	})

	t.Run("new zones are not allowed", func(t *testing.T) {
		b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v, Options: "allow-new-zones no;"})
		s := open(b, func(*nameserver.Config) {})
		_, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 1}))
		if !errors.As(err, &unsupported) || !strings.Contains(err.Error(), "allow-new-zones yes") {
			t.Errorf("Ensure: %v; want *Unsupported with the remedy", err)
		}
	})
}
