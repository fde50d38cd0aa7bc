package rfc2136

import (
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// A server reports its time in whole seconds. Its clock may be right if that second overlaps the time between query and response.
// sent and received are our times relative to the server's time, and want is how far the server is ahead.
func TestSkewIsZeroWhereAClockMayBeRight(t *testing.T) {
	serverTime := time.Unix(1_800_000_000, 0)
	for _, c := range []struct{ sent, received, want time.Duration }{
		{sent: 0, received: 0, want: 0},
		{sent: 0, received: 999 * time.Millisecond, want: 0},
		{sent: -time.Second, received: 0, want: 0},
		{sent: 500 * time.Millisecond, received: 700 * time.Millisecond, want: 0},
		{sent: -5 * time.Second, received: 5 * time.Second, want: 0},
		{sent: -3 * time.Second, received: -2 * time.Second, want: 2 * time.Second},
		{sent: 4 * time.Second, received: 5 * time.Second, want: -3 * time.Second},
		{sent: -time.Hour, received: -time.Hour, want: time.Hour},
	} {
		if got := skew(serverTime.Add(c.sent), serverTime.Add(c.received), serverTime); got != c.want {
			t.Errorf("asked at %s and answered at %s of a second: %s, want %s", c.sent, c.received, got, c.want)
		}
	}
}

// The sibling of a name is an unused name for which the same wildcard would answer.
func TestOnlyNamesInTheZoneHaveSiblings(t *testing.T) {
	for name, want := range map[string]string{
		"www.example.org": unusedLabel + ".example.org", "a.b.example.org": unusedLabel + ".b.example.org",
		"*.apps.example.org": unusedLabel + ".example.org",
		"*.example.org":      "", "example.org": "",
	} {
		got, ok := sibling(name, "example.org")
		isAsExpected := ok && got == want
		if want == "" { // the name has no sibling
			isAsExpected = !ok
		}
		if !isAsExpected {
			t.Errorf("the sibling of %s is %q, %v; want %q", name, got, ok, want)
		}
	}
}

func TestZoneScopeOmitsTypesThatServersCreate(t *testing.T) {
	sc := zoneScope()
	types := map[string]bool{}
	for i, typ := range sc.types {
		types[record.TypeName(typ)] = true
		if i > 0 && record.TypeName(sc.types[i-1]) >= record.TypeName(typ) {
			t.Errorf("%s is sorted after %s", dns.Type(typ), dns.Type(sc.types[i-1]))
		}
	}

	for _, typ := range []string{
		"A", "AAAA", "CNAME", "TXT", "MX", "NS", "SRV", "CAA", "PTR", "SVCB", "HTTPS", "TLSA", "SSHFP", "DS",
		"NAPTR", "DNAME", "URI",
	} {
		if !types[typ] {
			t.Errorf("%s is not supported", typ)
		}
	}

	for _, typ := range []string{
		"SOA", "RRSIG", "NSEC", "NSEC3", "NSEC3PARAM", "DNSKEY", "CDS", "CDNSKEY", "TSIG", "OPT", "ANY", "AXFR",
		"IXFR", "None", "Reserved",
	} {
		if types[typ] {
			t.Errorf("%s is written", typ)
		}
	}
}

// FuzzAnswer reads any message as the response to a query. It must not panic, and may only return an RRset from an authoritative
// response or a referral of the zone.
func FuzzAnswer(f *testing.F) {
	// sections has one record, or "", for each of the answer, authority and additional sections.
	seed := func(authority bool, sections ...string) {
		m := new(dns.Msg).SetQuestion("www.example.org.", dns.TypeA)
		m.Response, m.Authoritative = true, authority
		targets := []*[]dns.RR{&m.Answer, &m.Ns, &m.Extra}
		for i, line := range sections {
			if line == "" {
				continue
			}
			rr, err := dns.NewRR(line)
			if err != nil {
				f.Fatal(err)
			}
			*targets[i] = []dns.RR{rr}
		}
		b, err := m.Pack()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	const authoritative, notAuthoritative = true, false
	seed(authoritative, "www.example.org. 60 A 192.0.2.1")
	seed(notAuthoritative, "www.example.org. 60 A 192.0.2.1")
	seed(notAuthoritative, "", "www.example.org. 60 NS ns.www.example.org.", "www.example.org. 60 A 192.0.2.1")
	seed(notAuthoritative, "", "example.org. 60 NS www.example.org.", "www.example.org. 60 A 192.0.2.1")

	q := question{"www.example.org", dns.TypeA, dns.ClassINET}
	want := backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{"192.0.2.1"}}
	f.Fuzz(func(t *testing.T, msg []byte) {
		response, err := record.Read(msg)
		if err != nil {
			return
		}
		got, err := readAnswer("example.org", q, response)
		if err != nil || !got.matches(want) {
			return
		}
		var m dns.Msg
		if m.Unpack(msg) != nil {
			return // the library is stricter about the remaining sections
		}
		if m.Rcode != dns.RcodeSuccess {
			t.Fatalf("%v is accepted as the RRset", &m)
		}
		if m.Authoritative {
			return
		}
		for _, rr := range m.Ns {
			if ns, ok := rr.(*dns.NS); ok && dns.CanonicalName(ns.Hdr.Name) == "www.example.org." && len(m.Answer) == 0 {
				return // a referral, in which the address is glue
			}
		}
		t.Fatalf("%v has no authority and is no referral", &m)
	})
}
