package nameserver

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// The journal or the signed copy of a zone is unusable. The zone file is intact, so its unmanaged records must survive.
func TestRepairKeepsUnmanagedRecords(t *testing.T) {
	stack.OnEachBIND(t, testRepairKeepsUnmanagedRecords)
}

func testRepairKeepsUnmanagedRecords(t *testing.T, v stack.BINDVersion) {
	for name, c := range map[string]struct {
		policy string
		damage func(t *testing.T, b *stack.BIND) // called while the server is stopped
	}{
		"the journal is truncated":                                {damage: truncateJournal},
		"the file has an older serial that is not in the journal": {damage: lowerSerialInFile},
		"the journal is gone":                                     {damage: eraseJournal},
		"the signed copy that BIND 9.20 makes is damaged":         {policy: "default", damage: overwriteSignedCopy},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
			z := nameserver.ZoneConfig{Zone: "example.org", DNSSECPolicy: c.policy}
			s := open(t, b, v1alpha1.Primary, startSeed(t))
			if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 5, hosts: 3})); err != nil {
				t.Fatal(err)
			}
			useDefaultInlineSigning(t, b, z.Zone)
			if err := addRecord(ctx, s, z.Zone); err != nil {
				t.Fatal(err)
			}
			raiseSerial(t, s, z.Zone, 100)
			if out, err := rndcTool(t, b, "sync", z.Zone); err != nil { // writes the record and the serial into the zone file
				t.Fatalf("%v: %s", err, out)
			}

			b.Stop()
			c.damage(t, b)
			if err := b.Restart(ctx); err != nil {
				t.Fatal(err)
			}

			s = open(t, b, v1alpha1.Primary, startSeed(t))
			if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 100, hosts: 3})); err != nil {
				t.Error(err)
			}
			if err := stack.EventuallyAnswers(ctx, b.Addr, "added.example.org", "A", "192.0.2.1"); err != nil {
				t.Errorf("the unmanaged record: %v", err)
			}
			if err := addRecord(ctx, s, z.Zone); err != nil {
				t.Errorf("the zone refuses updates: %v", err)
			}
			if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
				t.Errorf("again: %t, %v; want nothing to do", changed, err)
			}

			z.AllowTransfer = []string{"192.0.2.1"}
			if changed, err := s.Ensure(ctx, z, noContent(t)); !changed || err != nil {
				t.Errorf("another configuration: %t, %v; want true, nil", changed, err)
			}
		})
	}
}

func truncateJournal(t *testing.T, b *stack.BIND) { truncate(t, b, "spokedns.*.jnl") }

func eraseJournal(t *testing.T, b *stack.BIND) { erase(t, b, "spokedns.*.jnl") }

// lowerSerialInFile changes the serial in the zone file from 100 to 50, which the zone has never had.
func lowerSerialInFile(t *testing.T, b *stack.BIND) {
	for _, path := range filesMatching(t, b, "spokedns.*.db") {
		text, err := os.ReadFile(path)
		older := bytes.Replace(text, []byte("100        ; serial"), []byte("50 ; serial"), 1)
		if err != nil || bytes.Equal(older, text) {
			t.Fatalf("%v\n%s", err, text)
		}
		if err := os.WriteFile(path, older, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func overwriteSignedCopy(t *testing.T, b *stack.BIND) {
	for _, path := range filesMatching(t, b, "spokedns.*.signed") {
		if err := os.WriteFile(path, []byte("these are no signatures"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// raiseSerial sets a later serial, as the controller does when a primary must overtake others.
func raiseSerial(t *testing.T, s *nameserver.Server, zone string, serial int) {
	t.Helper()
	sets, _, err := s.DNS().Transfer(t.Context(), zone)
	i := slices.IndexFunc(sets, func(r backend.RRset) bool { return r.Type == "SOA" })
	if err != nil || i < 0 {
		t.Fatalf("%v, %v", sets, err)
	}
	soa := sets[i]
	fields := strings.Fields(soa.Values[0])
	const serialField = 2
	fields[serialField] = strconv.Itoa(serial)
	soa.Values = []string{strings.Join(fields, " ")}
	if err := s.DNS().Apply(t.Context(), zone, []backend.Change{{Old: &sets[i], New: &soa}}); err != nil {
		t.Fatal(err)
	}
}

// useDefaultInlineSigning recreates a signed zone without its inline-signing option, so that BIND's default applies. BIND 9.20 then
// keeps a signed copy of the zone file. A zone without the option is not changed.
func useDefaultInlineSigning(t *testing.T, b *stack.BIND, zone string) {
	t.Helper()
	out, err := rndcTool(t, b, "showzone", zone)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	// The output is: zone "example.org" { type primary; …; };
	_, body, _ := strings.Cut(out, "{")
	config := "{" + strings.TrimSpace(body)
	const option = "inline-signing no; "
	if !strings.HasSuffix(config, ";") || !strings.Contains(config, option) {
		return
	}

	if out, err := rndcTool(t, b, "delzone", zone); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if out, err := rndcTool(t, b, "addzone", zone, strings.Replace(config, option, "", 1)); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// The server restarts with a limit that the zone exceeds. Ensure reports that, and the zone loads again once the limit is raised.
func TestZoneOverALimitIsKept(t *testing.T) {
	stack.OnEachBIND(t, testZoneOverALimitIsKept)
}

func testZoneOverALimitIsKept(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v, Options: "max-records-per-type 0;"})
	z := nameserver.ZoneConfig{Zone: "example.org"}
	s := open(t, b, v1alpha1.Primary, startSeed(t))
	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 5, hosts: 3})); err != nil {
		t.Fatal(err)
	}

	many := backend.RRset{Key: backend.Key{Name: "many.example.org", Type: "A"}, TTL: time.Minute}
	for i := range 150 {
		many.Values = append(many.Values, fmt.Sprintf("10.0.0.%d", i))
	}
	if err := s.DNS().Apply(ctx, z.Zone, []backend.Change{{New: &many}}); err != nil {
		t.Fatal(err)
	}

	restart := func(options string) *nameserver.Server {
		b.Stop()
		if err := b.Configure(stack.BINDConfig{Version: v, Options: options}); err != nil {
			t.Fatal(err)
		}
		if err := b.Restart(ctx); err != nil {
			t.Fatal(err)
		}
		return open(t, b, v1alpha1.Primary, startSeed(t))
	}

	s = restart("max-records-per-type 100;")
	if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err == nil || !strings.Contains(err.Error(), "too many records") {
		t.Errorf("Ensure: %t, %v; want the server's reason and nothing done", changed, err)
	}

	s = restart("max-records-per-type 0;") // no limit
	if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
		t.Errorf("Ensure: %t, %v; want nothing to do", changed, err)
	}
	sets, _, err := s.DNS().Transfer(ctx, z.Zone)
	const wantSets = rrsetsBesideHosts + 3 + 1 // three hosts, and many.example.org
	if err != nil || len(sets) != wantSets {
		t.Errorf("%d RRsets, %v; want %d", len(sets), err, wantSets)
	}
}
