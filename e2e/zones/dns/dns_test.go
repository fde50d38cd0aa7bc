// Package dns_test tests rfc2136.Zones on real servers: BIND, Knot and PowerDNS.
package dns_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

const zone = "zone.example"

// waitTimeout is long enough for PowerDNS on a busy machine.
const waitTimeout = time.Minute

// server is one real server with empty zones.
type server struct {
	addr string
	key  stack.TSIGKey
}

func startBIND(t *testing.T, c stack.NamedConfig) (*stack.Named, *server) {
	t.Helper()
	if c.Zones == nil {
		c.Zones = []string{zone}
	}
	n, err := stack.ForTest(t).Named(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return n, &server{n.Addr, n.Key}
}

// onEach runs a test on every kind of server. Each serves the test zone.
func onEach(t *testing.T, test func(t *testing.T, s *server)) {
	t.Helper()
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		t.Parallel()
		_, s := startBIND(t, stack.NamedConfig{Version: v})
		test(t, s)
	})
	t.Run("Knot", func(t *testing.T) {
		t.Parallel()
		k, err := stack.ForTest(t).Knot(t.Context(), stack.KnotConfig{Zones: []string{zone}})
		if err != nil {
			t.Fatal(err)
		}
		test(t, &server{k.Addr, k.Key})
	})
	t.Run("PowerDNS", func(t *testing.T) {
		t.Parallel()
		p, err := stack.ForTest(t).PowerDNS(t.Context(), "", zone)
		if err != nil {
			t.Fatal(err)
		}
		test(t, &server{p.Addr, p.Key})
	})
}

func (s *server) open(t *testing.T) *rfc2136.Zones {
	t.Helper()
	return openWith(t, s.addr, s.key)
}

func openWith(t *testing.T, addr string, key stack.TSIGKey) *rfc2136.Zones {
	t.Helper()
	z, err := rfc2136.NewZones(rfc2136.Config{
		Servers: []string{addr}, Timeout: waitTimeout, TSIG: rfc2136.TSIG{Name: key.Name, Algorithm: key.Algorithm, Secret: key.Secret},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := z.Close(); err != nil {
			t.Error(err)
		}
	})
	return z
}

// set returns an RRset. The name "@" is the apex.
func set(name, typ string, ttl int, values ...string) backend.RRset {
	full := name + "." + zone
	if name == "@" {
		full = zone
	}
	for i, v := range values {
		p, err := rfc2136.Presentation(typ, v)
		if err != nil {
			panic(err)
		}
		values[i] = p
	}
	slices.Sort(values)
	return backend.RRset{Key: backend.Key{Name: full, Type: typ}, TTL: time.Duration(ttl) * time.Second, Values: values}
}

func apply(t *testing.T, z *rfc2136.Zones, changes ...backend.Change) {
	t.Helper()
	if err := z.Apply(t.Context(), zone, changes); err != nil {
		t.Fatal(err)
	}
}

func create(sets ...backend.RRset) []backend.Change {
	changes := make([]backend.Change, len(sets))
	for i := range sets {
		changes[i].New = &sets[i]
	}
	return changes
}

func transfer(t *testing.T, z *rfc2136.Zones) (map[backend.Key]backend.RRset, rfc2136.SOA) {
	t.Helper()
	sets, soa, err := z.Transfer(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	out := map[backend.Key]backend.RRset{}
	for _, r := range sets {
		out[r.Key] = r
	}
	return out, soa
}

// requireAnswers waits for the answers, because PowerDNS caches earlier ones.
func requireAnswers(t *testing.T, z *rfc2136.Zones, want ...backend.RRset) {
	t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for {
		var wrong []string
		for _, err := range z.Answers(t.Context(), zone, want) {
			if err != nil {
				wrong = append(wrong, err.Error())
			}
		}
		if len(wrong) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(strings.Join(wrong, "\n"))
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// allTypes returns RRsets of every type that a DNSRecord supports, and of some other types.
func allTypes() []backend.RRset {
	return []backend.RRset{
		set("a", "A", 60, "192.0.2.1", "192.0.2.2"),
		set("a", "AAAA", 60, "2001:db8::1"),
		set("alias", "CNAME", 60, "a.zone.example"),
		set("text", "TXT", 60, "v=spf1 -all", `say "hello" \ goodbye`, strings.Repeat("long ", 100)),
		set("@", "TXT", 60, "at the zone's own name"),
		set("@", "MX", 60, "10 mail.zone.example", "20 mail.example.net"),
		set("mail", "A", 60, "192.0.2.25"),
		set("_sip._tcp", "SRV", 60, "1 2 5060 a.zone.example"),
		set("@", "CAA", 60, `0 issue "ca.example"`, `128 iodef "mailto:security@example.org"`),
		set("ptr", "PTR", 60, "a.zone.example"),
		set("svc", "SVCB", 60, `1 a.zone.example alpn="h2,h3" port=8443 ipv4hint=192.0.2.1`),
		set("@", "HTTPS", 60, `1 . alpn="h2"`),
		set("_443._tcp.a", "TLSA", 60, "3 1 1 "+strings.Repeat("ab", 32)),
		set("a", "SSHFP", 60, "4 2 "+strings.Repeat("cd", 32)),
		set("naptr", "NAPTR", 60, `100 10 "U" "E2U+sip" "!^.*$!sip:a@b.example!" .`),
		set("*.apps", "A", 60, "192.0.2.80"),
		set("sub", "NS", 60, "ns1.sub.zone.example", "ns.example.net"),
		set("ns1.sub", "A", 60, "192.0.2.53"),
		set("sub", "DS", 60, "12345 13 2 "+strings.Repeat("ef", 32)),
		set("uri", "URI", 60, `10 1 "https://a.zone.example/"`),
		set("loc", "LOC", 60, "52 22 23.000 N 4 53 32.000 E -2.00m 0.00m 10000m 10m"),
		set("host", "HINFO", 60, `"PC" "Linux"`),
	}
}

func TestZonesHoldEveryType(t *testing.T) {
	t.Parallel()
	onEach(t, func(t *testing.T, s *server) {
		z := s.open(t)
		soaKey := backend.Key{Name: zone, Type: "SOA"}
		before, _ := transfer(t, z)
		added := allTypes()
		apply(t, z, create(added...)...)
		after, soa := transfer(t, z)
		if got := after[soaKey].Values; len(got) != 1 || got[0] != soa.Value() {
			t.Errorf("the SOA is transferred as %q and %q", got, soa.Value())
		}

		wantZone := maps.Clone(before)
		wantZone[soaKey] = after[soaKey] // its serial has changed
		for _, r := range added {
			wantZone[r.Key] = r
		}
		if diff := cmp.Diff(wantZone, after); diff != "" {
			t.Errorf("the zone after Apply (-want +got):\n%s", diff)
		}
		requireAnswers(t, z, append(added, after[soaKey], after[backend.Key{Name: zone, Type: "NS"}])...)

		// z keeps a copy of the zone. A new client has none, and must transfer the whole zone.
		fresh := s.open(t)
		if whole, _ := transfer(t, fresh); !cmp.Equal(whole, after) {
			t.Errorf("a whole transfer differs from the kept copy (-kept +whole):\n%s", cmp.Diff(after, whole))
		}
		apply(t, fresh, create(added...)...)
		if _, again := transfer(t, fresh); again != soa {
			t.Errorf("applying twice changed the zone: %+v became %+v", soa, again)
		}

		// Deleting the added RRsets restores the zone, except for its serial.
		var deletions []backend.Change
		for i := range added {
			deletions = append(deletions, backend.Change{Old: &added[i]})
		}
		apply(t, z, deletions...)
		empty, _ := transfer(t, z)
		delete(empty, soaKey)
		delete(before, soaKey)
		if diff := cmp.Diff(before, empty); diff != "" {
			t.Errorf("the zone after all was deleted (-want +got):\n%s", diff)
		}
		gone := slices.Clone(added)
		for i := range gone {
			gone[i].Values = nil // requires that the RRset is absent
		}
		requireAnswers(t, z, gone...)
	})
}

func TestSOAAndNSCanBeChanged(t *testing.T) {
	t.Parallel()
	onEach(t, func(t *testing.T, s *server) {
		acceptsTTL := !strings.HasSuffix(t.Name(), "/PowerDNS") // PowerDNS keeps the TTL of the SOA
		z := s.open(t)
		zoneNow, liveSOA := transfer(t, z)
		liveNSSet := zoneNow[backend.Key{Name: zone, Type: "NS"}]
		liveSOASet := zoneNow[backend.Key{Name: zone, Type: "SOA"}]

		for step, c := range []struct {
			ns  []string
			ttl int
		}{
			{ns: []string{"ns1.zone.example", "ns2.example.net"}, ttl: 300},
			{ns: []string{"ns2.example.net", "ns3.example.net"}, ttl: 300},
			{ns: []string{"ns2.example.net", "ns3.example.net"}, ttl: 600},
			{ns: []string{"ns4.example.net"}, ttl: 600},
			{ns: []string{"ns5.example.net"}, ttl: 300},
		} {
			desiredNSSet := set("@", "NS", c.ttl, c.ns...)
			desiredSOA := liveSOA
			desiredSOA.MName = desiredNSSet.Values[0]
			desiredSOA.RName = "hostmaster.example.org"
			// The numbers are arbitrary, but differ in each step.
			desiredSOA.Refresh = uint32(1000 + step)
			desiredSOA.Minimum = uint32(30 + step)
			desiredSOA.Serial = liveSOA.Serial + 1000
			desiredSOASet := set("@", "SOA", 900+step, desiredSOA.Value())
			changes := []backend.Change{{Old: &liveNSSet, New: &desiredNSSet}, {Old: &liveSOASet, New: &desiredSOASet}}
			if step == 0 { // its name server ns1 is inside the zone, and needs an address
				changes = append(changes, create(set("ns1", "A", 300, "192.0.2.53"))...)
			}
			apply(t, z, changes...)

			zoneNow, liveSOA = transfer(t, z)
			liveNSSet, liveSOASet = zoneNow[desiredNSSet.Key], zoneNow[desiredSOASet.Key]
			if diff := cmp.Diff(desiredNSSet, liveNSSet); diff != "" {
				t.Errorf("step %d: the name servers (-want +got):\n%s", step, diff)
			}
			hasWrongTTL := acceptsTTL && liveSOASet.TTL != desiredSOASet.TTL
			serialIsBehind := rfc2136.Newer(desiredSOA.Serial, liveSOA.Serial)
			if !liveSOA.Same(desiredSOA) || serialIsBehind || hasWrongTTL {
				t.Errorf("step %d: the SOA is %+v with TTL %s, want %+v with %s", step, liveSOA, liveSOASet.TTL, desiredSOA, desiredSOASet.TTL)
			}
			requireAnswers(t, z, desiredNSSet, desiredSOASet)

			apply(t, z, changes...) // once more: nothing to do
			if _, again := transfer(t, z); again != liveSOA {
				t.Errorf("step %d: applying twice changed the SOA from %+v to %+v", step, liveSOA, again)
			}
		}

		for what, c := range map[string]backend.Change{
			"no name servers":    {Old: &liveNSSet},
			"no SOA":             {Old: &liveSOASet},
			"SOA below the apex": {New: &backend.RRset{Key: backend.Key{Name: "x." + zone, Type: "SOA"}, Values: liveSOASet.Values}},
			"a DNSKEY":           {New: &backend.RRset{Key: backend.Key{Name: zone, Type: "DNSKEY"}, Values: []string{"257 3 13 AAAA"}}},
		} {
			if err := z.Apply(t.Context(), zone, []backend.Change{c}); backend.KindOf(err) != backend.Rejected {
				t.Errorf("%s: want it rejected, got %v", what, err)
			}
		}
	})
}

// A change of the SOA succeeds if only the serial has changed meanwhile, and never lowers it. If another field has changed, it conflicts.
func TestZonesLetALaterSerialWin(t *testing.T) {
	t.Parallel()
	onEach(t, func(t *testing.T, s *server) {
		z, other := s.open(t), s.open(t)
		zoneNow, live := transfer(t, z)
		oldSOA := zoneNow[backend.Key{Name: zone, Type: "SOA"}]
		for i := range 5 { // each update increments the serial
			apply(t, other, create(set(fmt.Sprintf("meanwhile%d", i), "A", 60, "192.0.2.1"))...)
		}

		desired := live
		const newRetry = 77
		desired.Retry = newRetry
		desired.Serial = 0 // not later than the serial on the server
		newSOA := set("@", "SOA", 3600, desired.Value())
		apply(t, z, backend.Change{Old: &oldSOA, New: &newSOA})
		_, now := transfer(t, z)
		if now.Retry != newRetry || !rfc2136.Newer(now.Serial, live.Serial) {
			t.Errorf("the SOA is %+v after %+v", now, live)
		}

		// oldSOA now differs from the server's SOA in Retry, too.
		next := now
		next.Retry = newRetry + 1
		nextSOA := set("@", "SOA", 3600, next.Value())
		if err := z.Apply(t.Context(), zone, []backend.Change{{Old: &oldSOA, New: &nextSOA}}); backend.KindOf(err) != backend.Conflict {
			t.Errorf("a change of an outdated SOA: want a conflict, got %v", err)
		}
	})
}
