package content_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// FuzzValue checks that the canonical form of a value is accepted and not changed again.
func FuzzValue(f *testing.F) {
	for _, seed := range [][2]string{
		{"A", "192.0.2.1"}, {"AAAA", "2001:DB8::1"}, {"CNAME", "Host.example.org."}, {"MX", "10 mail.example.org"}, {"MX", "10 192.0.2.1"},
		{"SRV", "0 5 5060 sip.example.org."}, {"NS", "ns1."}, {"PTR", "a.b"}, {"TXT", `"a" "b\200"`}, {"CAA", `0 issue "ca.example; x=\"1\""`},
		{"HTTPS", "1 . alpn=h2,h3 ipv4hint=192.0.2.1"}, {"SVCB", "0 Other.example.org."}, {"TLSA", "3 1 1 00fF"}, {"SSHFP", "4 2 00FF"},
		{"LOC", "x"},
		{"DS", "12345 13 2 " + strings.Repeat("0a", 32)}, {"DS", "1 1 4 ab"}, {"NAPTR", `100 10 u "E2U+sip" "!^.*$!sip:a@b!" .`},
		{"NAPTR", `1 1 "" "" "" a.b`},
		{"TLSA", "3 1 1 ( 00\n ff ) ; x"}, {"CAA", "0 issue $INCLUDE"},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, typ, value string) {
		once, target, err := content.Value(typ, value)
		if err != nil {
			return
		}
		if hasTarget(typ) {
			isMalformed := target != "." && !backend.InZone(target, target)
			if target == "" || isMalformed {
				t.Errorf("%s %q points to %q", typ, value, target)
			}
		}
		if twice, _, err := content.Value(typ, asInput(typ, once, target)); err != nil || twice != once {
			t.Errorf("%s %q has the canonical form %q, which changes again to %q (%v)", typ, value, once, twice, err)
		}
	})
}

// hasTarget reports whether the values of a type end with a name.
func hasTarget(typ string) bool {
	return typ == "CNAME" || typ == "NS" || typ == "PTR" || typ == "MX" || typ == "SRV" || typ == "NAPTR"
}

// asInput returns a canonical value as it must be written in a DNSRecord.
func asInput(typ, canonical, target string) string {
	switch {
	case typ == "TXT":
		return backend.QuoteText(canonical)
	case hasTarget(typ) && target != ".":
		return canonical + "." // a name of one label needs a trailing dot
	}
	return canonical
}

// FuzzFQDN checks that valid names are in the zone, and that their absolute form is the same name.
func FuzzFQDN(f *testing.F) {
	for _, seed := range [][2]string{
		{"example.org", "@"}, {"example.org", "www"}, {"Example.org.", "WWW.example.org."}, {"example.org", "*.a"},
		{"example.org", "www.example.org"},
		{"2.0.192.in-addr.arpa", "1"}, {"0/25.2.0.192.in-addr.arpa", "0/25"}, {"example.org", "a..b"}, {"org", "badorg."},
		{"example.org", `\052.a`},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, zone, name string) {
		n, err := content.FQDN(zone, name)
		if err != nil {
			return
		}
		apex, err := backend.Name(zone)
		if err != nil || !backend.InZone(n, apex) {
			t.Errorf("FQDN(%q, %q) = %q, which is outside the zone (%v)", zone, name, n, err)
		}
		again, err := content.FQDN(zone, n+".")
		isStable := err == nil && again == n
		if n != apex && !isStable {
			t.Errorf("FQDN(%q, %q) = %q, but its absolute form results in %q, %v", zone, name, n, again, err)
		}
	})
}

func TestPTRValuesCanNameServiceInstances(t *testing.T) {
	const rejected = ""
	for value, want := range map[string]string{
		`Front\032Desk._ipp._tcp.Example.org.`:      `front\032desk._ipp._tcp.example.org`,
		`\065\046b.example.org`:                     `a\046b.example.org`,
		`a\032b`:                                    rejected,
		`a\300.example.org`:                         rejected,
		`a\.b.example.org`:                          rejected,
		`a.b\032c.example.org`:                      rejected,
		strings.Repeat(`\032`, 64) + ".example.org": rejected,
	} {
		got, _, err := content.Value("PTR", value)
		gotErr, wantErr := err != nil, want == rejected
		if got != want || gotErr != wantErr {
			t.Errorf("%s: got %q, %v; want %q", value, got, err, want)
		}
	}
}

func TestTheLimitsOfNamesAndValues(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("abcdefghi.", 24) + "x" // With the zone, it has 253 bytes.
	for name, want := range map[string]bool{longest: true, longest + "x": false, "az09": true, "a~": false, "a-": false, "a.-b": false} {
		if _, err := content.FQDN("example.org", name); (err == nil) != want {
			t.Errorf("%s: got %v", name, err)
		}
	}
	for record, want := range map[string]bool{"DS 1 13 99 abcd": true, "DS 1 13 2 abcd": false, "CNAME ": false, "CNAME a.1": false} {
		typ, value, _ := strings.Cut(record, " ")
		if _, _, err := content.Value(typ, value); (err == nil) != want {
			t.Errorf("%s: got %v", record, err)
		}
	}
}
