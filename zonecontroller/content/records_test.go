package content_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

func ttl(r v1alpha1.DNSRecord, n int64) v1alpha1.DNSRecord {
	r.Spec.TTL = &n
	return r
}

func answered(r v1alpha1.DNSRecord) v1alpha1.DNSRecord {
	r.Status.Conditions = []metav1.Condition{{Type: v1alpha1.Ready, Status: metav1.ConditionTrue}}
	return r
}

// The arguments of record are the object's name, the second of its creation, and the record's name, type and values. The zone is
// example.org, with the default TTL 300 and the name server ns1.example.org.
func TestRecordsBecomeCanonicalRRsets(t *testing.T) {
	t.Parallel()
	digest := strings.Repeat("0a", 32)
	for name, c := range map[string]struct {
		records []v1alpha1.DNSRecord
		want    []string
	}{
		"nothing": {nil, nil},
		"a primary and a backup MX": {
			[]v1alpha1.DNSRecord{record("b", 2, "@", "MX", "20 Backup.example.net."), ttl(record("a", 1, "@", "MX", "10 mail.example.org"), 60)},
			[]string{`example.org MX 60 ["10 mail.example.org" "20 backup.example.net"]`},
		},
		"a value twice, in two forms": {
			[]v1alpha1.DNSRecord{
				record("a", 1, "www", "AAAA", "2001:DB8::1", "2001:db8:0::1"), record("b", 2, "WWW.example.org.", "AAAA", "2001:db8::1"),
			},
			[]string{`www.example.org AAAA 300 ["2001:db8::1"]`},
		},
		"a CNAME twice": {
			[]v1alpha1.DNSRecord{record("a", 1, "www", "CNAME", "Host.example.net"), ttl(record("b", 2, "www", "CNAME", "host.example.net."), 30)},
			[]string{`www.example.org CNAME 30 ["host.example.net"]`},
		},
		"texts": {
			[]v1alpha1.DNSRecord{record("a", 1, "@", "TXT", "v=spf1 -all", `"quoted \"x\" \200"`, `"in" "two"`, "")},
			[]string{`example.org TXT 300 ["" "intwo" "quoted \"x\" \xc8" "v=spf1 -all"]`},
		},
		"all other types": {
			[]v1alpha1.DNSRecord{
				record("a", 1, "_sip._tcp", "SRV", "0 5 05060 Sip.example.net."), record("b", 1, "@", "CAA", `0 issue "ca.example"`),
				record("c", 1, "4", "PTR", "Host.example.org."), record("d", 1, "@", "HTTPS", "1 . alpn=h2"),
				record("e", 1, "_443._tcp", "TLSA", "3 1 1 "+strings.ToUpper(digest)), record("f", 1, "host", "SSHFP", "4 2 "+digest),
				record("g", 1, "*.apps", "A", "192.0.2.1"), record("h", 1, "_dns", "SVCB", "1 NS1.example.net. port=853"),
				record("i", 1, "enum", "NAPTR", `100 010 u "E2U+sip" "!^.*$!sip:info@example.org!" .`, `1 1 "s" "SIP+D2U" "" _sip._udp.Example.org.`),
			},
			[]string{
				`*.apps.example.org A 300 ["192.0.2.1"]`, `4.example.org PTR 300 ["host.example.org"]`,
				`_443._tcp.example.org TLSA 300 ["3 1 1 ` + digest + `"]`, `_dns.example.org SVCB 300 ["1 ns1.example.net. port=\"853\""]`,
				`_sip._tcp.example.org SRV 300 ["0 5 5060 sip.example.net"]`,
				`enum.example.org NAPTR 300 ["1 1 \"s\" \"SIP+D2U\" \"\" _sip._udp.example.org" ` +
					`"100 10 \"u\" \"E2U+sip\" \"!^.*$!sip:info@example.org!\" ."]`,
				`example.org CAA 300 ["0 issue \"ca.example\""]`,
				`example.org HTTPS 300 ["1 . alpn=\"h2\""]`, `host.example.org SSHFP 300 ["4 2 ` + strings.ToUpper(digest) + `"]`,
			},
		},
		"a name server's other address": {
			[]v1alpha1.DNSRecord{record("a", 1, "ns1", "AAAA", "2001:db8::53"), record("b", 1, "ns1", "TXT", "x")},
			[]string{`ns1.example.org AAAA 300 ["2001:db8::53"]`, `ns1.example.org TXT 300 ["x"]`},
		},
		"a delegation": {
			[]v1alpha1.DNSRecord{
				record("a", 1, "child", "NS", "ns1.child.example.org.", "ns2.example.net."),
				record("b", 2, "ns1.child", "A", "192.0.2.60"),
			},
			[]string{`child.example.org NS 300 ["ns1.child.example.org" "ns2.example.net"]`, `ns1.child.example.org A 300 ["192.0.2.60"]`},
		},
		"a signed child, whose DS records are older": {
			[]v1alpha1.DNSRecord{
				record("ds", 1, "child", "DS", "12345 13 2 "+digest, "12345 13 2 "+strings.ToUpper(digest)),
				record("ns", 2, "child", "NS", "ns.example.net."),
			},
			[]string{`child.example.org DS 300 ["12345 13 2 ` + strings.ToUpper(digest) + `"]`, `child.example.org NS 300 ["ns.example.net"]`},
		},
		"a delegation after its glue": {
			[]v1alpha1.DNSRecord{record("b", 1, "ns1.child", "A", "192.0.2.60"), record("a", 2, "child", "NS", "ns1.child.example.org.")},
			[]string{`child.example.org NS 300 ["ns1.child.example.org"]`, `ns1.child.example.org A 300 ["192.0.2.60"]`},
		},
		"objects of other zones": {
			[]v1alpha1.DNSRecord{
				func() v1alpha1.DNSRecord {
					r := record("other", 1, "www", "A", "192.0.2.1")
					r.Spec.Zone.Name = "another"
					return r
				}(),
				func() v1alpha1.DNSRecord {
					r := record("elsewhere", 1, "www", "A", "192.0.2.1")
					r.Namespace = "team" // which has no DNSZone main
					return r
				}(),
				func() v1alpha1.DNSRecord {
					r := record("leaving", 1, "www", "A", "192.0.2.1")
					now := metav1.Now()
					r.DeletionTimestamp = &now
					return r
				}(),
			}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			wanted, faults := content.Records(zone(), c.records)
			if len(faults) > 0 {
				t.Errorf("%v", faults)
			}
			if diff := cmp.Diff(c.want, text(wanted.Sets)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// Each RRset lists its DNSRecords, the oldest first. RRsets at or below a delegation are marked, even the zone's own glue.
func TestRRsetsListTheirObjects(t *testing.T) {
	t.Parallel()
	z := zone()
	z.Spec.NameServers[0].Hostname = "ns1.child.example.org"
	wanted, _ := content.Records(z, []v1alpha1.DNSRecord{
		record("young", 3, "@", "MX", "20 b.example.net."), record("old", 1, "@", "MX", "10 a.example.net."),
		record("child", 1, "child", "NS", "ns.child.example.org."), record("glue", 2, "ns.child", "A", "192.0.2.1"),
		record("www", 1, "www", "A", "192.0.2.1"),
	})
	want := map[backend.Key][]types.NamespacedName{
		{Name: "example.org", Type: "MX"}: {id("old"), id("young")}, {Name: "child.example.org", Type: "NS"}: {id("child")},
		{Name: "ns.child.example.org", Type: "A"}: {id("glue")}, {Name: "www.example.org", Type: "A"}: {id("www")},
	}
	if diff := cmp.Diff(want, wanted.Of); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	delegated := map[backend.Key]bool{
		{Name: "child.example.org", Type: "NS"}: true, {Name: "ns.child.example.org", Type: "A"}: true,
		{Name: "ns1.child.example.org", Type: "A"}: true,
	}
	if diff := cmp.Diff(delegated, wanted.Delegated); diff != "" {
		t.Errorf("delegated (-want +got):\n%s", diff)
	}
}

func TestOnlyListedNamespacesMayAddRecords(t *testing.T) {
	t.Parallel()
	r := record("guest", 1, "www", "A", "192.0.2.1")
	r.Namespace, r.Spec.Zone.Namespace = "team", "dns"
	for _, c := range []struct {
		listed  []string
		allowed bool
	}{
		{listed: nil, allowed: false},
		{listed: []string{"other"}, allowed: false},
		{listed: []string{"other", "team"}, allowed: true},
		{listed: []string{"*"}, allowed: true},
	} {
		z := zone()
		z.Spec.RecordNamespaces = c.listed
		wanted, faults := content.Records(z, []v1alpha1.DNSRecord{r})
		if allowed := len(wanted.Sets) == 1; allowed != c.allowed {
			t.Errorf("%q: allowed %v, %v", c.listed, allowed, faults)
		}
		if c.allowed {
			continue
		}
		f, ok := faults[types.NamespacedName{Namespace: "team", Name: "guest"}]
		if !ok || f.Reason != v1alpha1.ReasonNamespaceNotAllowed {
			t.Errorf("%q: %v", c.listed, faults)
		} else {
			contains(t, f.Error(), "dns/main", `"team"`, "spec.recordNamespaces")
		}
	}
}

// TestInvalidRecordsAreRefused has one invalid object in each case, with the name "bad". The others must not be affected.
func TestInvalidRecordsAreRefused(t *testing.T) {
	t.Parallel()
	// bad returns the invalid object. It is created at second 5, after the others, so it loses every conflict.
	bad := func(owner, typ string, values ...string) []v1alpha1.DNSRecord {
		return []v1alpha1.DNSRecord{record("bad", 5, owner, typ, values...)}
	}
	with := func(refused []v1alpha1.DNSRecord, others ...v1alpha1.DNSRecord) []v1alpha1.DNSRecord {
		return append(refused, others...)
	}

	const (
		invalid   = v1alpha1.ReasonInvalid
		taken     = v1alpha1.ReasonNameTaken
		alias     = v1alpha1.ReasonTargetIsAlias
		own       = v1alpha1.ReasonZonesOwn
		delegated = v1alpha1.ReasonDelegated
	)

	for name, c := range map[string]struct {
		records       []v1alpha1.DNSRecord
		reason, field string
		want          []string
	}{
		"a name outside": {
			records: bad("www.example.net.", "A", "192.0.2.1"),
			reason:  v1alpha1.ReasonOutsideZone,
			field:   "spec.name",
			want:    []string{`"www.example.net." is outside the zone example.org`},
		},
		"a forgotten dot": {
			records: bad("www.example.org", "A", "192.0.2.1"),
			reason:  invalid,
			field:   "spec.name",
			want:    []string{`use "www"`},
		},
		"an unsupported type": {
			records: bad("www", "LOC", "x"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"LOC" is not a supported record type`, "SSHFP"},
		},
		"a name for shared records": {
			records: bad("_shared.www", "TXT", "x"),
			reason:  invalid,
			field:   "spec.name",
			want:    []string{`"_shared.www": is reserved`},
		},
		"a name for heartbeats": {
			records: bad("_clusters", "CNAME", "a.example.net"),
			reason:  invalid,
			field:   "spec.name",
			want:    []string{"choose another name"},
		},
		"no values": {
			records: bad("www", "A"),
			reason:  invalid,
			field:   "spec.values",
			want:    []string{"at least one"},
		},
		"an invalid TTL": {
			records: []v1alpha1.DNSRecord{ttl(record("bad", 1, "www", "A", "192.0.2.1"), 0)},
			reason:  invalid,
			field:   "spec.ttl",
			want:    []string{"0: must be a TTL from 1"},
		},
		"an invalid address": {
			records: bad("www", "A", "192.0.2.1", "192.0.2.256"),
			reason:  invalid,
			field:   "spec.values[1]",
			want:    []string{`"192.0.2.256" is not an A value`},
		},
		"another address family": {
			records: bad("www", "AAAA", "192.0.2.1"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"192.0.2.1" is not an AAAA value`},
		},
		"MX to an address": {
			records: bad("@", "MX", "10 192.0.2.1"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"10 192.0.2.1": an MX record points to a name, never to an address`, "10 mail.example.org."},
		},
		"MX to a wrong address": {
			records: bad("@", "MX", "10 192.0.2.300"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"never to an address"},
		},
		"CNAME to a range": {
			records: bad("a", "CNAME", "192.0.2.1/32"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"never to an address"},
		},
		"CNAME to a port": {
			records: bad("a", "CNAME", "192.0.2.1:443"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"never to an address"},
		},
		"MX to IPv6": {
			records: bad("@", "MX", "10 2001:db8::1"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"never to an address"},
		},
		"NS to an address": {
			records: bad("child", "NS", "192.0.2.1."),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"never to an address"},
		},
		"SRV to an address": {
			records: bad("_a._tcp", "SRV", "0 0 80 192.0.2.1"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"never to an address", "0 5 5060"},
		},
		"a short target": {
			records: bad("@", "MX", "10 mail"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`names in values must be complete: add the domain to "mail", as in "10 mail.example.org."`},
		},
		"no preference": {
			records: bad("@", "MX", "mail.example.org"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"mail.example.org" is not an MX value`, `as in "10 mail.example.org."`},
		},
		"CAA": {
			records: bad("@", "CAA", "issue"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"issue"`},
		},
		"an odd target": {
			records: bad("www", "CNAME", "a+b.example.net"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"a+b.example.net": must be labels`},
		},
		"two CNAMEs": {
			records: bad("www", "CNAME", "a.example.net", "b.example.net"),
			reason:  invalid,
			field:   "spec.values",
			want:    []string{"2 names: must be one"},
		},
		"NS at a wildcard": {
			records: bad("*.a", "NS", "ns.example.net"),
			reason:  invalid,
			field:   "spec.name",
			want:    []string{"must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)"},
		},
		"DS at a wildcard": {
			records: bad("*.a", "DS", "1 13 2 "+strings.Repeat("0a", 32)),
			reason:  invalid,
			field:   "spec.name",
			want:    []string{"must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)"},
		},
		"DS of the zone itself": {
			records: bad("@", "DS", "1 13 2 "+strings.Repeat("0a", 32)),
			reason:  invalid,
			field:   "spec.name",
			want:    []string{"example.org itself must be in its parent zone"},
		},
		"a short digest": {
			records: bad("child", "DS", "1 13 2 0a0b"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{`"1 13 2 0a0b": the digest has 2 bytes: must be 32`},
		},
		"DS without NS": {
			records: with(bad("child", "DS", "1 13 2 "+strings.Repeat("0a", 32)), record("a", 1, "child", "A", "192.0.2.1")),
			reason:  v1alpha1.ReasonNotDelegated,
			field:   "spec.name",
			want:    []string{"child.example.org has no NS records", "DNSRecord"},
		},
		"DS below a delegation": {
			records: with(bad("x.child", "DS", "1 13 2 "+strings.Repeat("0a", 32)), record("a", 1, "child", "NS", "ns.example.net")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated"},
		},
		"NAPTR to an address": {
			records: bad("@", "NAPTR", `1 1 "a" "x" "" 192.0.2.1`),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"an NAPTR record points to a name, never to an address", "_sip._udp"},
		},
		"half a NAPTR": {
			records: bad("@", "NAPTR", `1 1 "a" "x" .`),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"is not a NAPTR value"},
		},
		"heritage": {
			records: bad("a-www", "TXT", "heritage=external-dns,external-dns/owner=x"),
			reason:  invalid,
			field:   "spec.values[0]",
			want:    []string{"must not be used in a DNSRecord"},
		},
		"CNAME at the apex": {
			records: bad("@", "CNAME", "a.example.net"),
			reason:  own,
			field:   "spec.name",
			want:    []string{"the name of the zone example.org has SOA and NS records", "A and AAAA"},
		},
		"NS at the apex": {
			records: bad("@", "NS", "ns9.example.net"),
			reason:  own,
			field:   "spec.name",
			want:    []string{"spec.nameServers"},
		},
		"glue": {
			records: bad("ns1", "A", "192.0.2.99"),
			reason:  own,
			field:   "spec.name",
			want:    []string{"ns1.example.org A", "spec.nameServers of the DNSZone"},
		},
		"CNAME at glue": {
			records: bad("ns1", "CNAME", "a.example.net"),
			reason:  own,
			field:   "spec.name",
			want:    []string{"ns1.example.org is a name server"},
		},
		"CNAME beside an older record": {
			records: with(bad("www", "CNAME", "a.example.net"), record("a", 1, "www", "A", "192.0.2.1")),
			reason:  taken,
			field:   "spec.name",
			want:    []string{"www.example.org CNAME of dns/bad", "older www.example.org A of dns/a"},
		},
		"beside older CNAME": {
			records: with(bad("www", "TXT", "x"), record("a", 1, "www", "CNAME", "a.example.net")),
			reason:  taken,
			field:   "spec.name",
			want:    []string{"www.example.org TXT of dns/bad", "older www.example.org CNAME of dns/a"},
		},
		"another CNAME": {
			records: with(bad("www", "CNAME", "b.example.net"), record("a", 1, "www", "CNAME", "a.example.net")),
			reason:  taken,
			field:   "spec.values",
			want:    []string{`"a.example.net" of dns/a is older than "b.example.net" of dns/bad`},
		},
		"same age, by name": {
			records: []v1alpha1.DNSRecord{record("bad", 1, "www", "CNAME", "b.example.net"), record("a", 1, "www", "CNAME", "a.example.net")},
			reason:  taken,
			field:   "spec.values",
			want:    []string{"older"},
		},
		"MX to a CNAME": {
			records: with(bad("@", "MX", "10 mail.example.org"), record("a", 1, "mail", "CNAME", "host.example.net")),
			reason:  alias,
			field:   "spec.values",
			want:    []string{`"mail.example.org" is a CNAME by dns/a`, `use its target, "host.example.net"`},
		},
		"SRV to a CNAME": {
			records: with(bad("_s._tcp", "SRV", "0 0 1 mail.example.org"), record("a", 1, "mail", "CNAME", "host.example.net")),
			reason:  alias,
			field:   "spec.values",
			want:    []string{"SRV may not point to one"},
		},
		"CNAME at the target of an MX": {
			records: with(bad("mail", "CNAME", "host.example.net"), record("a", 1, "@", "MX", "10 mail.example.org")),
			reason:  alias,
			field:   "spec.name",
			want:    []string{"older example.org MX of dns/a points to mail.example.org"},
		},
		"below a delegation": {
			records: with(bad("www.child", "A", "192.0.2.1"), record("a", 1, "child", "NS", "ns.example.net")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated by the NS records of dns/a", "into the zone child.example.org"},
		},
		"far below": {
			records: with(bad("a.b.c.child", "TXT", "x"), record("a", 1, "child", "NS", "ns.example.net")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated"},
		},
		"at a delegation": {
			records: with(bad("child", "TXT", "x"), record("a", 1, "child", "NS", "ns.example.net")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated"},
		},
		"NS below a delegation": {
			records: with(bad("x.child", "NS", "ns.example.net"), record("a", 1, "child", "NS", "ns.example.net")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated"},
		},
		"NS above an older record": {
			records: with(bad("child", "NS", "ns.example.net"), record("a", 1, "www.child", "A", "192.0.2.1")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"would delegate the older www.child.example.org A of dns/a"},
		},
		"NS above a published record": {
			records: []v1alpha1.DNSRecord{
				record("bad", 1, "child", "NS", "ns.example.net"),
				answered(record("a", 1, "www.child", "A", "192.0.2.1")),
			},
			reason: delegated,
			field:  "spec.name",
			want:   []string{"would delegate the older www.child.example.org A of dns/a"},
		},
		"NS beside an older record": {
			records: with(bad("child", "NS", "ns.example.net"), record("a", 1, "child", "MX", "10 a.example.net")),
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"would delegate the older child.example.org MX of dns/a"},
		},
		"same age, below a delegation": {
			records: []v1alpha1.DNSRecord{record("bad", 1, "www.child", "A", "192.0.2.1"), record("x", 1, "child", "NS", "ns.example.net")},
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated by the NS records of dns/x"},
		},
		"same age, NS below a delegation": {
			records: []v1alpha1.DNSRecord{record("bad", 1, "x.child", "NS", "ns.example.net"), record("x", 1, "child", "NS", "ns.example.net")},
			reason:  delegated,
			field:   "spec.name",
			want:    []string{"child.example.org is delegated by the NS records of dns/x"},
		},
		"same age, MX to a CNAME": {
			records: []v1alpha1.DNSRecord{record("bad", 1, "@", "MX", "10 mail.example.org"), record("x", 1, "mail", "CNAME", "host.example.net")},
			reason:  alias,
			field:   "spec.values",
			want:    []string{`use its target, "host.example.net"`},
		},
		"an RRset that is too large": {
			records: with(
				bad("@", "TXT", strings.Repeat("x", 20<<10)), record("a", 1, "@", "TXT", strings.Repeat("y", 20<<10)),
				record("b", 2, "@", "TXT", strings.Repeat("z", 8<<10)),
			),
			reason: v1alpha1.ReasonTooLarge,
			field:  "spec.values",
			want:   []string{"example.org TXT would have 49"}, // the first digits of the size: 48 KiB and the headers
		},
	} {
		t.Run(name, func(t *testing.T) {
			wanted, faults := content.Records(zone(), c.records)
			checkFault(t, faults, "bad", c.reason, c.field, c.want...)
			if len(faults) > 1 {
				t.Errorf("others have faults, too: %v", faults)
			}
			others := slices.DeleteFunc(slices.Clone(c.records), func(r v1alpha1.DNSRecord) bool { return r.Name == "bad" })
			without, _ := content.Records(zone(), others)
			if diff := cmp.Diff(without, wanted); diff != "" {
				t.Errorf("the invalid object affects others (-without +with):\n%s", diff)
			}
		})
	}
}

func TestInvalidZoneHasNoRecords(t *testing.T) {
	t.Parallel()
	z := zone()
	z.Spec.NameServers[0].Hostname = "ns1"
	wanted, faults := content.Records(z, []v1alpha1.DNSRecord{record("a", 1, "www", "A", "192.0.2.1")})
	if len(wanted.Sets) > 0 || len(faults) > 0 {
		t.Errorf("%v, %v: want nothing, because only the zone is invalid", wanted, faults)
	}
}
