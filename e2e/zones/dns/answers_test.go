package dns_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// absent returns an RRset without values, for which Answers checks that there is no such record.
func absent(name, typ string) backend.RRset { return set(name, typ, 0) }

func TestAnswersReportsMismatches(t *testing.T) {
	t.Parallel()
	onEach(t, func(t *testing.T, s *server) {
		z := s.open(t)
		apply(t, z, create(
			set("www", "A", 60, "192.0.2.1", "192.0.2.2"),
			set("alias", "CNAME", 60, "www.zone.example"),
			set("*.apps", "A", 60, "192.0.2.80"),
			set("exact.apps", "TXT", 60, "no address here"),
			set("sub", "NS", 60, "ns1.sub.zone.example"),
			set("ns1.sub", "A", 60, "192.0.2.53"),
		)...)

		const anyMessage = " " // every message contains a space
		for _, c := range []struct {
			what    string
			want    backend.RRset
			wantErr string // part of the error; empty if the answer matches
		}{
			{"exact match", set("www", "A", 60, "192.0.2.1", "192.0.2.2"), ""},
			{"any TTL", set("www", "A", 0, "192.0.2.1", "192.0.2.2"), ""},
			{"another TTL", set("www", "A", 61, "192.0.2.1", "192.0.2.2"), "with TTL 60"},
			{"less", set("www", "A", 60, "192.0.2.1"), `"192.0.2.2"`},
			{"more", set("www", "A", 60, "192.0.2.1", "192.0.2.2", "192.0.2.3"), `"192.0.2.3"`},
			{"another type", set("www", "AAAA", 60, "2001:db8::1"), "without a record"},
			{"another name", set("web", "A", 60, "192.0.2.1"), "NXDOMAIN"},
			{"behind an alias", set("alias", "A", 60, "192.0.2.1", "192.0.2.2"), "without a record"},
			{"the alias", set("alias", "CNAME", 60, "www.zone.example"), ""},
			{"a wildcard", set("*.apps", "A", 60, "192.0.2.80"), ""},
			{"another wildcard", set("*.apps", "A", 60, "192.0.2.81"), `"192.0.2.80"`},
			{"a delegation", set("sub", "NS", 60, "ns1.sub.zone.example"), ""},
			{"another delegation", set("sub", "NS", 60, "ns2.sub.zone.example"), "ns1.sub.zone.example"},
			{"glue", set("ns1.sub", "A", 60, "192.0.2.53"), ""},
			{"other glue", set("ns1.sub", "A", 60, "192.0.2.54"), "192.0.2.53"},
			{"another zone", backend.RRset{Key: backend.Key{Name: "www.other.example", Type: "A"}, Values: []string{"192.0.2.1"}}, anyMessage},
			{"no name", absent("web", "A"), ""},
			{"no type", absent("www", "AAAA"), ""},
			{"no address behind the alias", absent("alias", "A"), ""},
			{"an existing record", absent("www", "A"), `"192.0.2.1"`},
			{"an existing wildcard", absent("*.apps", "A"), `"192.0.2.80"`},
			{"an existing delegation", absent("sub", "NS"), "ns1.sub"},
			{"existing glue", absent("ns1.sub", "A"), "192.0.2.53"},
			{"nothing below a delegation", absent("www.sub", "A"), ""},
			{"answered by a wildcard only", absent("gone.apps", "A"), ""},
			{"no address under a wildcard", absent("exact.apps", "A"), ""},
			{"no answer in another zone", backend.RRset{Key: backend.Key{Name: "www.other.example", Type: "A"}}, anyMessage},
		} {
			err := z.Answers(t.Context(), zone, []backend.RRset{c.want})[0]
			if c.wantErr == "" {
				if err != nil {
					t.Errorf("%s: %v", c.what, err)
				}
				continue
			}
			var mismatch *rfc2136.Mismatch
			isMismatchOfRRset := errors.As(err, &mismatch) && mismatch.Key == c.want.Key
			if !isMismatchOfRRset || !strings.Contains(err.Error(), s.addr) || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("%s: want a mismatch that contains %q, got %v", c.what, c.wantErr, err)
			}
		}
	})
}

func TestProbeChecksVersionAndKey(t *testing.T) {
	t.Parallel()
	onEach(t, func(t *testing.T, s *server) {
		z := s.open(t)
		_, err := z.Probe(t.Context())
		_, soaErr := z.SOA(t.Context(), zone)
		if err := errors.Join(err, soaErr); err != nil {
			t.Fatal(err)
		}

		identity, err := z.Probe(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if identity.Skew != 0 {
			t.Errorf("a clock of the same machine is %s ahead", identity.Skew)
		}
		if strings.HasSuffix(t.Name(), "/BIND") && !strings.HasPrefix(identity.Version, "9.") {
			t.Errorf("its version is %q", identity.Version)
		}
		if strings.HasSuffix(t.Name(), "/PowerDNS") && !strings.Contains(identity.Version, "PowerDNS") {
			t.Errorf("its version is %q", identity.Version)
		}

		unknownKey := openWith(t, s.addr, stack.TSIGKey{Name: "stranger", Algorithm: "hmac-sha256", Secret: "c3RyYW5nZXI="})
		wrongSecret := openWith(t, s.addr, stack.TSIGKey{Name: s.key.Name, Algorithm: "hmac-sha256", Secret: "c3RyYW5nZXI="})
		for key, z := range map[string]*rfc2136.Zones{"stranger": unknownKey, s.key.Name: wrongSecret} {
			checkAllOperationsAreDenied(t, z, key)
		}
	})
}

// checkAllOperationsAreDenied checks that each operation of a client with a wrong key fails with an error that names the key.
func checkAllOperationsAreDenied(t *testing.T, z *rfc2136.Zones, key string) {
	t.Helper()
	_, soaErr := z.SOA(t.Context(), zone)
	_, probeErr := z.Probe(t.Context())
	_, _, transferErr := z.Transfer(t.Context(), zone)
	// PowerDNS refuses the transfer with NOTAUTH, as for a zone that it does not have. Any error of the transfer is therefore accepted.
	if strings.HasSuffix(t.Name(), "/PowerDNS") && transferErr != nil {
		transferErr = probeErr
	}
	for what, err := range map[string]error{
		"probe": probeErr, "SOA": soaErr, "transfer": transferErr,
		"apply": z.Apply(t.Context(), zone, create(set("www", "A", 60, "192.0.2.1"))),
	} {
		isDenied := err != nil && backend.KindOf(err) == backend.Denied
		if !isDenied || !strings.Contains(err.Error(), key) {
			t.Errorf("%s with a wrong key %s: want it denied, got %v", what, key, err)
		}
	}
}

func TestUnservedZonesAreReported(t *testing.T) {
	t.Parallel()
	onEach(t, func(t *testing.T, s *server) {
		z := s.open(t)
		if soa, err := z.SOA(t.Context(), zone); err != nil || soa.Refresh != 3600 || soa.RName != "hostmaster."+zone {
			t.Errorf("the SOA is %+v (%v)", soa, err)
		}
		for _, name := range []string{"unknown.example", "www." + zone, "example"} {
			_, err := z.SOA(t.Context(), name)
			var notServed *rfc2136.NotServed
			if !errors.As(err, &notServed) || notServed.Zone != name {
				t.Errorf("%s: want it reported as not served, got %v", name, err)
			}
			isInServedZone := name == "www."+zone
			if _, err := z.DS(t.Context(), name); !isInServedZone && !errors.As(err, &notServed) {
				t.Errorf("keys of %s: want it reported as not served, got %v", name, err)
			}
		}
		if ds, err := z.DS(t.Context(), zone); err != nil || len(ds) != 0 {
			t.Errorf("a zone that is not signed has DS %q (%v)", ds, err)
		}
	})
}

func TestOutageIsATemporaryError(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	z := s.open(t)
	apply(t, z, create(set("www", "A", 60, "192.0.2.1"))...)
	requireAnswers(t, z, set("www", "A", 60, "192.0.2.1"))

	n.Kill()
	_, probeErr := z.Probe(t.Context())
	_, soaErr := z.SOA(t.Context(), zone)
	_, _, transferErr := z.Transfer(t.Context(), zone)
	answers := z.Answers(t.Context(), zone, []backend.RRset{set("www", "A", 60, "192.0.2.1"), absent("web", "A")})
	for what, err := range map[string]error{
		"probe": probeErr, "SOA": soaErr, "transfer": transferErr, "answer": answers[0], "no answer": answers[1],
	} {
		var mismatch *rfc2136.Mismatch
		isTemporary := err != nil && backend.KindOf(err) == backend.Temporary
		if !isTemporary || !strings.Contains(err.Error(), s.addr) || errors.As(err, &mismatch) {
			t.Errorf("%s: want a temporary error, got %v", what, err)
		}
	}

	if err := n.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	requireAnswers(t, z, set("www", "A", 60, "192.0.2.1"))
}

func TestSignedZoneCanBeManaged(t *testing.T) {
	t.Parallel()
	key := stack.TSIGKey{Name: "externaldns", Algorithm: "hmac-sha256", Secret: "c3Bva2VkbnMgc3Bva2VkbnMgc3Bva2VkbnMgc3Bva2U="}
	_, s := startBIND(t, stack.NamedConfig{
		Keys:        []stack.TSIGKey{key},
		ZoneOptions: `allow-update { key "externaldns"; }; allow-transfer { key "externaldns"; }; dnssec-policy default;`,
	})
	z := s.open(t)
	apply(t, z, create(allTypes()...)...)

	// A transfer omits the records that signing has added.
	sets, _ := transfer(t, z)
	for k := range sets {
		if slices.Contains([]string{"RRSIG", "NSEC", "DNSKEY", "CDS", "CDNSKEY", "TYPE65534"}, k.Type) {
			t.Errorf("%s is transferred", k)
		}
	}
	for _, r := range allTypes() {
		if got := sets[r.Key]; !got.Same(&r) || got.TTL != r.TTL {
			t.Errorf("%s is %q, want %q", r.Key, got.Values, r.Values)
		}
	}
	requireAnswers(t, z, allTypes()...)

	// The SOA can be changed.
	live := sets[backend.Key{Name: zone, Type: "SOA"}]
	soa, err := rfc2136.ParseSOA(live.Values[0])
	if err != nil {
		t.Fatal(err)
	}
	soa.Retry = 555   // any other value
	soa.Serial += 100 // signing may raise the serial meanwhile
	desired := set("@", "SOA", 3600, soa.Value())
	apply(t, z, backend.Change{Old: &live, New: &desired})
	requireAnswers(t, z, desired)

	// The DS record belongs to the key that the server publishes.
	ds, err := z.DS(t.Context(), zone)
	if err != nil || len(ds) != 1 {
		t.Fatalf("the DS is %q (%v), want one", ds, err)
	}
	m := new(dns.Msg).SetQuestion(dns.Fqdn(zone), dns.TypeDNSKEY)
	in, _, err := (&dns.Client{Net: "tcp"}).ExchangeContext(t.Context(), m, s.addr)
	if err != nil || len(in.Answer) != 1 {
		t.Fatalf("the keys are %v (%v)", in, err)
	}
	if want := in.Answer[0].(*dns.DNSKEY).ToDS(dns.SHA256); !strings.HasSuffix(want.String(), "\t"+ds[0]) {
		t.Errorf("the DS is %q, want %s", ds, want)
	}
}
