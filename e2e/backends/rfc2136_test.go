// Package backends_test tests the backends with real DNS servers, and with fakes of the clouds. It also tests both sides of the webhook
// protocol with the code of external-dns: the backend chain, and our handler.
package backends_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// dnsServer is a real server under test, with a pool of empty zones.
type dnsServer struct {
	addr  string
	key   stack.TSIGKey
	zones []string
}

// zoneNames are n names of zones for one server.
func zoneNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("z%03d.example.org", i)
	}
	return names
}

// conformanceZones is enough for two zones in every test of the suite.
const conformanceZones = 400

// backendTimeout is for PowerDNS, which can need over a minute for a thousand changes beside the unit tests.
const backendTimeout = stack.Patience

func TestRFC2136ConformanceOnBIND(t *testing.T) {
	t.Parallel()
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		t.Parallel()
		n := startNamed(t, stack.NamedConfig{Zones: zoneNames(conformanceZones), Version: v})
		conformOnBIND(t, n, rfc2136.Config{})
	})
}

func TestRFC2136ConformanceOnKnot(t *testing.T) {
	t.Parallel()
	k, err := stack.ForTest(t).Knot(t.Context(), stack.KnotConfig{Zones: zoneNames(conformanceZones)})
	if err != nil {
		t.Fatal(err)
	}
	h := (&dnsServer{k.Addr, k.Key, zoneNames(conformanceZones)}).harness(rfc2136.Config{})
	h.Small = func(t *testing.T) backendtest.Subject { return startSmallKnot(t).subject(t) }
	h.Many = manyZonesOn("Knot")
	backendtest.Run(t, h)
}

func TestRFC2136ConformanceOnPowerDNS(t *testing.T) {
	t.Parallel()
	p, err := stack.ForTest(t).PowerDNS(t.Context(), "", zoneNames(conformanceZones)...)
	if err != nil {
		t.Fatal(err)
	}
	h := (&dnsServer{p.Addr, p.Key, zoneNames(conformanceZones)}).harness(rfc2136.Config{})
	h.Many = manyZonesOn("PowerDNS")
	backendtest.Run(t, h)
}

func startNamed(t *testing.T, c stack.NamedConfig) *stack.Named {
	t.Helper()
	n, err := stack.ForTest(t).Named(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

const faultZone = "fault.example.org"

// serversWithDefaults returns, by name, functions that start a server with its default limits.
func serversWithDefaults() map[string]func(t *testing.T, zones []string) *dnsServer {
	return map[string]func(t *testing.T, zones []string) *dnsServer{
		"BIND": func(t *testing.T, zones []string) *dnsServer {
			t.Helper()
			n := startNamed(t, stack.NamedConfig{Zones: zones})
			return &dnsServer{n.Addr, n.Key, zones}
		},
		"Knot": func(t *testing.T, zones []string) *dnsServer {
			t.Helper()
			return startKnot(t, stack.KnotConfig{Zones: zones})
		},
		"PowerDNS": func(t *testing.T, zones []string) *dnsServer {
			t.Helper()
			p, err := stack.ForTest(t).PowerDNS(t.Context(), "", zones...)
			if err != nil {
				t.Fatal(err)
			}
			return &dnsServer{p.Addr, p.Key, zones}
		},
	}
}

func startKnot(t *testing.T, c stack.KnotConfig) *dnsServer {
	t.Helper()
	k, err := stack.ForTest(t).Knot(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return &dnsServer{k.Addr, k.Key, c.Zones}
}

const smallZoneOptions = "allow-update { any; }; allow-transfer { any; }; max-records 43;"

func startSmallKnot(t *testing.T) *dnsServer {
	t.Helper()
	return startKnot(t, stack.KnotConfig{Zones: []string{faultZone}, More: "    zone-max-size: 3000\n"})
}

// subject returns the server's first zone for the conformance suite.
func (s *dnsServer) subject(t *testing.T) backendtest.Subject {
	t.Helper()
	return backendtest.Subject{Backend: s.open(t, rfc2136.Config{Timeout: backendTimeout}), Zone: s.zones[0]}
}

// manyZonesOn returns backendtest.Harness.Many for one of serversWithDefaults.
func manyZonesOn(server string) func(*testing.T, []string) backend.Backend {
	return func(t *testing.T, zones []string) backend.Backend {
		t.Helper()
		return serversWithDefaults()[server](t, zones).subject(t).Backend
	}
}

// onBIND is a backend whose limits include BIND's default of max-records-per-type. The backend cannot know that setting, and must report
// the server's refusal as it would report its own.
type onBIND struct{ *rfc2136.Backend }

func (b onBIND) Limits() backend.Limits {
	limits := b.Backend.Limits()
	limits.MaxValues = 100
	return limits
}

func conformOnBIND(t *testing.T, n *stack.Named, c rfc2136.Config) {
	t.Helper()
	h := (&dnsServer{n.Addr, n.Key, zoneNames(conformanceZones)}).harness(c)
	h.Small = func(t *testing.T) backendtest.Subject {
		t.Helper()
		small := startNamed(t, stack.NamedConfig{Zones: []string{faultZone}, ZoneOptions: smallZoneOptions})
		return (&dnsServer{small.Addr, small.Key, []string{faultZone}}).subject(t)
	}
	h.Many = manyZonesOn("BIND")
	fresh := h.Fresh
	h.Fresh = func(t *testing.T) backendtest.Subject {
		t.Helper()
		subject := fresh(t)
		subject.Backend = onBIND{subject.Backend.(*rfc2136.Backend)}
		return subject
	}
	backendtest.Run(t, h)
}

func (s *dnsServer) harness(c rfc2136.Config) backendtest.Harness {
	c.Timeout = backendTimeout
	return backendtest.Harness{
		Unknown: "unknown.example",
		Fresh: func(t *testing.T) backendtest.Subject {
			t.Helper()
			if len(s.zones) < 2 {
				t.Fatal("no zones left: raise conformanceZones")
			}
			zone, other := s.zones[0], s.zones[1]
			s.zones = s.zones[2:]
			subject := backendtest.Subject{
				Backend: s.open(t, c), Zone: zone, Other: other,
				Reopen: func(t *testing.T) backend.Backend { return s.open(t, c) },
				Verify: func(t *testing.T, zone string, want []backend.RRset) { s.verify(t, want) },
			}
			if s.key.Name != "" { // without a TSIG key, the suite writes through a second backend
				subject.Put = func(t *testing.T, zone string, r backend.RRset) { s.put(t, zone, r) }
				subject.Remove = func(t *testing.T, zone string, k backend.Key) { s.put(t, zone, backend.RRset{Key: k}) }
			}
			return subject
		},
	}
}

// open returns a backend for c. The address and the key default to those of the server.
func (s *dnsServer) open(t *testing.T, c rfc2136.Config) *rfc2136.Backend {
	t.Helper()
	if c.Servers == nil {
		c.Servers = []string{s.addr}
	}
	if c.TSIG.Name == "" && !c.GSSTSIG.Enabled {
		c.TSIG = rfc2136.TSIG{Name: s.key.Name, Algorithm: s.key.Algorithm, Secret: s.key.Secret}
	}
	b, err := rfc2136.New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return b
}

// put replaces an RRset directly on the server, as nsupdate would. It deletes the RRset if r has no values.
func (s *dnsServer) put(t *testing.T, zone string, r backend.RRset) {
	t.Helper()
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	code := dns.StringToType[r.Type]
	m.RemoveRRset([]dns.RR{&dns.ANY{Hdr: dns.RR_Header{Name: dns.Fqdn(r.Name), Rrtype: code}}})
	for _, v := range r.Values {
		m.Insert([]dns.RR{parseRecord(t, r, v)})
	}
	s.update(t, m)
}

// update sends a signed UPDATE message.
func (s *dnsServer) update(t *testing.T, m *dns.Msg) {
	t.Helper()
	const allowedSkewSeconds = 300
	m.SetTsig(dns.Fqdn(s.key.Name), dns.Fqdn(s.key.Algorithm), allowedSkewSeconds, time.Now().Unix())
	c := dns.Client{Net: "tcp", Timeout: 5 * time.Second, TsigSecret: map[string]string{dns.Fqdn(s.key.Name): s.key.Secret}}
	in, _, err := c.ExchangeContext(t.Context(), m, s.addr)
	if err != nil {
		t.Fatalf("as another writer: %v", err)
	}
	if in.Rcode != dns.RcodeSuccess {
		t.Fatalf("as another writer: %s", dns.RcodeToString[in.Rcode])
	}
}

func parseRecord(t *testing.T, r backend.RRset, value string) dns.RR {
	t.Helper()
	if r.Type == "TXT" {
		text := ""
		for _, c := range []byte(value) {
			text += fmt.Sprintf(`\%03d`, c)
		}
		hdr := dns.RR_Header{Name: dns.Fqdn(r.Name), Rrtype: dns.TypeTXT, Class: dns.ClassINET, Ttl: uint32(r.TTL.Seconds())}
		return &dns.TXT{Hdr: hdr, Txt: []string{text}}
	}
	rr, err := dns.NewRR(fmt.Sprintf("%s. %d IN %s %s", r.Name, uint32(r.TTL.Seconds()), r.Type, value))
	if err != nil {
		t.Fatal(err)
	}
	return rr
}

// verify queries the server and compares the answers with want.
func (s *dnsServer) verify(t *testing.T, want []backend.RRset) {
	t.Helper()
	for _, r := range want {
		if err := stack.EventuallyAnswers(t.Context(), s.addr, r.Name, r.Type, r.Values...); err != nil {
			t.Fatal(err)
		}
		if len(r.Values) == 0 || r.TTL == 0 {
			continue
		}
		if ttl, err := stack.QueryTTL(context.WithoutCancel(t.Context()), s.addr, r.Name, r.Type); err != nil || ttl != r.TTL {
			t.Fatalf("%s is answered with TTL %s (%v), want %s", r.Key, ttl, err, r.TTL)
		}
	}
}
