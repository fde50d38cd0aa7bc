package content_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(text, p) {
			t.Errorf("%s\nwant %q", text, p)
		}
	}
}

func seconds(n int64) *int64 { return &n }

func TestZoneHasSOAAndNSAndGlue(t *testing.T) {
	t.Parallel()
	full := zone()
	full.Spec.ZoneName = "Example.ORG."
	full.Spec.SOA.TTL = seconds(3600)
	full.Spec.SOA.Serial = seconds(1<<32 - 1)
	full.Spec.SOA.AdminEmail = "First.Last@example.org"
	full.Spec.NameServers[0].IPv6Addresses = []string{"2001:DB8::53"}
	full.Spec.NameServers[0].TTL = seconds(86400)
	reverse := zone()
	reverse.Spec.ZoneName = "2.0.192.in-addr.arpa"
	reverse.Spec.NameServers = reverse.Spec.NameServers[1:]
	mailbox := zone()
	mailbox.Spec.SOA.AdminEmail = `first\.last.example.org`

	for name, c := range map[string]struct {
		zone *v1alpha1.DNSZone
		want []string
	}{
		"plain": {zone(), []string{
			`example.org SOA 300 ["ns1.example.org. hostmaster.example.org. 0 3600 600 604800 60"]`,
			`ns1.example.org A 300 ["192.0.2.53"]`,
			`example.org NS 300 ["ns1.example.org" "ns2.example.net"]`,
		}},
		"everything": {full, []string{
			`example.org SOA 3600 ["ns1.example.org. first\\046last.example.org. 4294967295 3600 600 604800 60"]`,
			`ns1.example.org A 86400 ["192.0.2.53"]`,
			`ns1.example.org AAAA 86400 ["2001:db8::53"]`,
			`example.org NS 300 ["ns1.example.org" "ns2.example.net"]`,
		}},
		"reverse": {reverse, []string{
			`2.0.192.in-addr.arpa SOA 300 ["ns1.example.org. hostmaster.example.org. 0 3600 600 604800 60"]`,
			`2.0.192.in-addr.arpa NS 300 ["ns2.example.net"]`,
		}},
		"mailbox as a name": {mailbox, []string{
			`example.org SOA 300 ["ns1.example.org. first\\046last.example.org. 0 3600 600 604800 60"]`,
			`ns1.example.org A 300 ["192.0.2.53"]`,
			`example.org NS 300 ["ns1.example.org" "ns2.example.net"]`,
		}},
	} {
		sets, faults := content.Zone(c.zone)
		if len(faults) > 0 {
			t.Errorf("%s: %v", name, faults)
		}
		if diff := cmp.Diff(c.want, text(sets)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestInvalidZonesAreRefused(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*v1alpha1.DNSZoneSpec)
		field  string
		want   []string
	}{
		"name": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.ZoneName = "a..b" },
			field:  "spec.zoneName",
			want:   []string{`"a..b" is not a domain name`, "example.org"},
		},
		"root": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.ZoneName = "." },
			field:  "spec.zoneName",
			want:   []string{`"." is not a domain name`},
		},
		"TTL": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.TTL = 0 },
			field:  "spec.ttl",
			want:   []string{"0: must be a TTL from 1 to 2147483647"},
		},
		"SOA TTL": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.TTL = seconds(1 << 31) },
			field:  "spec.soa.ttl",
			want:   []string{"2147483648: must be"},
		},
		"glue TTL": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[0].TTL = seconds(-1) },
			field:  "spec.nameServers[0].ttl",
			want:   []string{"-1: must be"},
		},
		"serial": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.Serial = seconds(1 << 32) },
			field:  "spec.soa.serial",
			want:   []string{"4294967296: must be a number from 0 to 4294967295"},
		},
		"refresh": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.Refresh = -1 },
			field:  "spec.soa.refresh",
			want:   []string{"-1: must be a number"},
		},
		"expire": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.Expire = 1 << 31 },
			field:  "spec.soa.expire",
			want:   []string{"2147483648: must be a number"},
		},
		"primary": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.PrimaryNS = "192.0.2.1" },
			field:  "spec.soa.primaryNS",
			want:   []string{`"192.0.2.1" is an address: must be the name`},
		},
		"email": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.AdminEmail = "a b@example.org" },
			field:  "spec.soa.adminEmail",
			want:   []string{`"a b@example.org" is not an e-mail address`, email},
		},
		"email domain": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.AdminEmail = "a@" },
			field:  "spec.soa.adminEmail",
			want:   []string{`"a@"`},
		},
		"no domain": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.SOA.AdminEmail = "root" },
			field:  "spec.soa.adminEmail",
			want:   []string{`"root"`},
		},
		"no servers and no primary": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers, s.SOA.PrimaryNS = nil, "ns1" },
			field:  "spec.soa.primaryNS",
			want:   []string{"complete name"},
		},
		"server address": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[1].Hostname = "2001:db8::1" },
			field:  "spec.nameServers[1].hostname",
			want:   []string{`"2001:db8::1" is an address`},
		},
		"wrong address": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[1].Hostname = "192.0.2.300" },
			field:  "spec.nameServers[1].hostname",
			want:   []string{`"192.0.2.300" is an address`},
		},
		"server label": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[1].Hostname = "ns" },
			field:  "spec.nameServers[1].hostname",
			want:   []string{`"ns": must be the complete name`},
		},
		"server wildcard": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[1].Hostname = "*.example.net" },
			field:  "spec.nameServers[1].hostname",
			want:   []string{`"*.example.net": must be labels of letters`},
		},
		"server twice": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[1].Hostname = "ns1.EXAMPLE.org" },
			field:  "spec.nameServers[1].hostname",
			want:   []string{`"ns1.EXAMPLE.org" is given twice`},
		},
		"glue missing": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[0].IPv4Addresses = nil },
			field:  "spec.nameServers[0]",
			want:   []string{`"NS1.example.org." is in the zone: its addresses must be`},
		},
		"glue outside": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[1].IPv4Addresses = []string{"192.0.2.54"} },
			field:  "spec.nameServers[1]",
			want:   []string{`"ns2.example.net" is outside the zone example.org`},
		},
		"glue of a family": {
			change: func(s *v1alpha1.DNSZoneSpec) { s.NameServers[0].IPv6Addresses = []string{"192.0.2.54"} },
			field:  "spec.nameServers[0].ipv6Addresses",
			want:   []string{`"192.0.2.54" is not an AAAA value`},
		},
	} {
		z := zone()
		c.change(&z.Spec)
		sets, faults := content.Zone(z)
		if len(faults) == 0 || sets != nil {
			t.Errorf("%s: accepted as %v", name, text(sets))
			continue
		}
		if faults[0].Field != c.field || faults[0].Reason != v1alpha1.ReasonInvalid {
			t.Errorf("%s: %s in %s, want it in %s", name, faults[0].Reason, faults[0].Field, c.field)
		}
		contains(t, faults[0].Error(), append(c.want, c.field)...)
	}
}

func TestNamesAreQualifiedAsInZoneFiles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ zone, name, want, fault string }{
		{"example.org", "@", "example.org", ""},
		{"Example.org.", "WWW", "www.example.org", ""},
		{"example.org", "a.b", "a.b.example.org", ""},
		{"example.org", "www.Example.org.", "www.example.org", ""},
		{"example.org", "example.org.", "example.org", ""},
		{"example.org", "*", "*.example.org", ""},
		{"example.org", "*.apps", "*.apps.example.org", ""},
		{"example.org", "*.example.org.", "*.example.org", ""},
		{"example.org", "www.notexample.org", "www.notexample.org.example.org", ""},
		{"0/25.2.0.192.in-addr.arpa", "1", "1.0/25.2.0.192.in-addr.arpa", ""},
		{"example.org", "www.example.org", "", `use "www", or "www.example.org." with a dot at the end`},
		{"example.org", "example.org", "", `use "@", or "example.org." with a dot at the end`},
		{"example.org", "www.example.net.", "", `is outside the zone example.org`},
		{"example.org", "badexample.org.", "", `is outside the zone example.org`},
		{"example.org", "a.*.b", "", "* must be the whole first label (RFC 4592), for example *.apps"},
		{"example.org", "a*", "", "* must be the whole first label (RFC 4592), for example *.apps"},
		{"example.org", "**", "", "* must be the whole first label (RFC 4592), for example *.apps"},
		{"example.org", "*.*", "", "* must be the whole first label (RFC 4592), for example *.apps"},
		{"example.org", "-a", "", "must be labels of letters, digits, underscores"},
		{"example.org", "a-.b", "", "must be labels"},
		{"example.org", "a+b", "", "must be labels"},
		{"example.org", "", "", "is not a domain name"},
		{"example.org", ".", "", "is not a domain name"},
		{"example.org", "a b", "", "is not a domain name"},
		{"example.org", strings.Repeat("a.", 122), "", `is outside`}, // absolute, because it ends with a dot
		{"example.org", strings.Repeat("a.", 121) + "a", "", "is 255 bytes with the zone's name: must be at most 253"},
		{"a..b", "www", "", "is not a domain name"},
	} {
		got, err := content.FQDN(c.zone, c.name)
		switch {
		case c.fault == "" && (err != nil || got != c.want):
			t.Errorf("FQDN(%q, %q) = %q, %v; want %q", c.zone, c.name, got, err, c.want)
		case c.fault != "" && err == nil:
			t.Errorf("FQDN(%q, %q) = %q, want an error", c.zone, c.name, got)
		case c.fault != "":
			contains(t, err.Error(), c.fault)
		}
	}
}

func TestTheLimitsOfAZonesNumbersAndMailbox(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		ttl, negativeTTL    int64
		localLength, faults int
	}{{1, 0, 1, 0}, {2147483647, 2147483647, 63, 0}, {0, -1, 0, 3}, {2147483648, 4294967296, 64, 3}} {
		z := zone()
		z.Spec.TTL, z.Spec.SOA.NegativeTTL = c.ttl, c.negativeTTL
		z.Spec.SOA.AdminEmail = strings.Repeat("a", c.localLength) + "@example.org"
		if _, faults := content.Zone(z); len(faults) != c.faults {
			t.Errorf("%+v: got the faults %v", c, faults)
		}
	}
}
