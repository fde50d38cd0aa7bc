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

func ttl(r v1alpha1.DNSRecord, n int64) v1alpha1.DNSRecord { r.Spec.TTL = &n; return r }

func answered(r v1alpha1.DNSRecord) v1alpha1.DNSRecord {
	r.Status.Conditions = []metav1.Condition{{Type: v1alpha1.Ready, Status: metav1.ConditionTrue}}
	return r
}

func TestRecordsBecomeCanonicalRRsets(t *testing.T) {
	t.Parallel()
	tlsa := strings.Repeat("0a", 32)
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
				record("e", 1, "_443._tcp", "TLSA", "3 1 1 "+strings.ToUpper(tlsa)), record("f", 1, "host", "SSHFP", "4 2 "+tlsa),
				record("g", 1, "*.apps", "A", "192.0.2.1"), record("h", 1, "_dns", "SVCB", "1 NS1.example.net. port=853"),
				record("i", 1, "enum", "NAPTR", `100 010 u "E2U+sip" "!^.*$!sip:info@example.org!" .`, `1 1 "s" "SIP+D2U" "" _sip._udp.Example.org.`),
			},
			[]string{
				`*.apps.example.org A 300 ["192.0.2.1"]`, `4.example.org PTR 300 ["host.example.org"]`,
				`_443._tcp.example.org TLSA 300 ["3 1 1 ` + tlsa + `"]`, `_dns.example.org SVCB 300 ["1 ns1.example.net. port=\"853\""]`,
				`_sip._tcp.example.org SRV 300 ["0 5 5060 sip.example.net"]`,
				`enum.example.org NAPTR 300 ["1 1 \"s\" \"SIP+D2U\" \"\" _sip._udp.example.org" ` +
					`"100 10 \"u\" \"E2U+sip\" \"!^.*$!sip:info@example.org!\" ."]`,
				`example.org CAA 300 ["0 issue \"ca.example\""]`,
				`example.org HTTPS 300 ["1 . alpn=\"h2\""]`, `host.example.org SSHFP 300 ["4 2 ` + strings.ToUpper(tlsa) + `"]`,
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
				record("ds", 1, "child", "DS", "12345 13 2 "+tlsa, "12345 13 2 "+strings.ToUpper(tlsa)),
				record("ns", 2, "child", "NS", "ns.example.net."),
			},
			[]string{`child.example.org DS 300 ["12345 13 2 ` + strings.ToUpper(tlsa) + `"]`, `child.example.org NS 300 ["ns.example.net"]`},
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
	}{{nil, false}, {[]string{"other"}, false}, {[]string{"other", "team"}, true}, {[]string{"*"}, true}} {
		z := zone()
		z.Spec.RecordNamespaces = c.listed
		wanted, faults := content.Records(z, []v1alpha1.DNSRecord{r})
		if allowed := len(wanted.Sets) == 1; allowed != c.allowed {
			t.Errorf("%q: allowed %v, %v", c.listed, allowed, faults)
		}
		if f, ok := faults[types.NamespacedName{Namespace: "team", Name: "guest"}]; !c.allowed &&
			(!ok || f.Reason != v1alpha1.ReasonNamespaceNotAllowed) {
			t.Errorf("%q: %v", c.listed, faults)
		} else if !c.allowed {
			contains(t, f.Error(), "dns/main", `"team"`, "spec.recordNamespaces")
		}
	}
}

// TestInvalidRecordsAreRefused has one invalid object in each case, with the name "bad". The others must not be affected.
func TestInvalidRecordsAreRefused(t *testing.T) {
	t.Parallel()
	one := func(owner, typ string, values ...string) []v1alpha1.DNSRecord {
		return []v1alpha1.DNSRecord{record("bad", 5, owner, typ, values...)}
	}
	with := func(bad []v1alpha1.DNSRecord, others ...v1alpha1.DNSRecord) []v1alpha1.DNSRecord {
		return append(bad, others...)
	}
	const invalid, taken, alias, own, delegated = v1alpha1.ReasonInvalid, v1alpha1.ReasonNameTaken, v1alpha1.ReasonTargetIsAlias,
		v1alpha1.ReasonZonesOwn, v1alpha1.ReasonDelegated
	for name, c := range map[string]struct {
		records       []v1alpha1.DNSRecord
		reason, field string
		want          []string
	}{
		"a name outside": {one("www.example.net.", "A", "192.0.2.1"), v1alpha1.ReasonOutsideZone, "spec.name",
			[]string{`"www.example.net." is outside the zone example.org`}},
		"a forgotten dot": {one("www.example.org", "A", "192.0.2.1"), invalid, "spec.name", []string{`use "www"`}},
		"an unsupported type": {one("www", "LOC", "x"), invalid, "spec.values[0]",
			[]string{`"LOC" is not a supported record type`, "SSHFP"}},
		"a name for shared records": {one("_shared.www", "TXT", "x"), invalid, "spec.name", []string{`"_shared.www": is reserved`}},
		"a name for heartbeats":     {one("_clusters", "CNAME", "a.example.net"), invalid, "spec.name", []string{"choose another name"}},
		"no values":                 {one("www", "A"), invalid, "spec.values", []string{"at least one"}},
		"an invalid TTL": {[]v1alpha1.DNSRecord{ttl(record("bad", 1, "www", "A", "192.0.2.1"), 0)}, invalid,
			"spec.ttl", []string{"0: must be a TTL from 1"}},
		"an invalid address": {one("www", "A", "192.0.2.1", "192.0.2.256"), invalid, "spec.values[1]",
			[]string{`"192.0.2.256" is not an A value`}},
		"another address family": {one("www", "AAAA", "192.0.2.1"), invalid, "spec.values[0]",
			[]string{`"192.0.2.1" is not an AAAA value`}},
		"MX to an address": {one("@", "MX", "10 192.0.2.1"), invalid, "spec.values[0]",
			[]string{`"10 192.0.2.1": an MX record points to a name, never to an address`, "10 mail.example.org."}},
		"MX to a wrong address": {one("@", "MX", "10 192.0.2.300"), invalid, "spec.values[0]", []string{"never to an address"}},
		"CNAME to a range":      {one("a", "CNAME", "192.0.2.1/32"), invalid, "spec.values[0]", []string{"never to an address"}},
		"CNAME to a port":       {one("a", "CNAME", "192.0.2.1:443"), invalid, "spec.values[0]", []string{"never to an address"}},
		"MX to IPv6":            {one("@", "MX", "10 2001:db8::1"), invalid, "spec.values[0]", []string{"never to an address"}},
		"NS to an address":      {one("child", "NS", "192.0.2.1."), invalid, "spec.values[0]", []string{"never to an address"}},
		"SRV to an address": {one("_a._tcp", "SRV", "0 0 80 192.0.2.1"), invalid, "spec.values[0]",
			[]string{"never to an address", "0 5 5060"}},
		"a short target": {one("@", "MX", "10 mail"), invalid, "spec.values[0]",
			[]string{`names in values must be complete: add the domain to "mail", as in "10 mail.example.org."`}},
		"no preference": {one("@", "MX", "mail.example.org"), invalid, "spec.values[0]",
			[]string{`"mail.example.org" is not an MX value`, `as in "10 mail.example.org."`}},
		"CAA": {one("@", "CAA", "issue"), invalid, "spec.values[0]", []string{`"issue"`}},
		"an odd target": {one("www", "CNAME", "a+b.example.net"), invalid, "spec.values[0]",
			[]string{`"a+b.example.net": must be labels`}},
		"two CNAMEs": {one("www", "CNAME", "a.example.net", "b.example.net"), invalid, "spec.values",
			[]string{"2 names: must be one"}},
		"NS at a wildcard": {one("*.a", "NS", "ns.example.net"), invalid, "spec.name",
			[]string{"must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)"}},
		"DS at a wildcard": {one("*.a", "DS", "1 13 2 "+strings.Repeat("0a", 32)), invalid, "spec.name",
			[]string{"must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)"}},
		"DS of the zone itself": {one("@", "DS", "1 13 2 "+strings.Repeat("0a", 32)), invalid, "spec.name",
			[]string{"example.org itself must be in its parent zone"}},
		"a short digest": {one("child", "DS", "1 13 2 0a0b"), invalid, "spec.values[0]",
			[]string{`"1 13 2 0a0b": the digest has 2 bytes: must be 32`}},
		"DS without NS": {
			with(one("child", "DS", "1 13 2 "+strings.Repeat("0a", 32)), record("a", 1, "child", "A", "192.0.2.1")), v1alpha1.ReasonNotDelegated,
			"spec.name", []string{"child.example.org has no NS records", "DNSRecord"},
		},
		"DS below a delegation": {
			with(one("x.child", "DS", "1 13 2 "+strings.Repeat("0a", 32)), record("a", 1, "child", "NS", "ns.example.net")), delegated, "spec.name",
			[]string{"child.example.org is delegated"},
		},
		"NAPTR to an address": {one("@", "NAPTR", `1 1 "a" "x" "" 192.0.2.1`), invalid, "spec.values[0]",
			[]string{"an NAPTR record points to a name, never to an address", "_sip._udp"}},
		"half a NAPTR": {one("@", "NAPTR", `1 1 "a" "x" .`), invalid, "spec.values[0]", []string{"is not a NAPTR value"}},
		"heritage": {one("a-www", "TXT", "heritage=external-dns,external-dns/owner=x"), invalid, "spec.values[0]",
			[]string{"must not be used in a DNSRecord"}},
		"CNAME at the apex": {one("@", "CNAME", "a.example.net"), own, "spec.name",
			[]string{"the name of the zone example.org has SOA and NS records", "A and AAAA"}},
		"NS at the apex": {one("@", "NS", "ns9.example.net"), own, "spec.name", []string{"spec.nameServers"}},
		"glue": {one("ns1", "A", "192.0.2.99"), own, "spec.name",
			[]string{"ns1.example.org A", "spec.nameServers of the DNSZone"}},
		"CNAME at glue": {one("ns1", "CNAME", "a.example.net"), own, "spec.name",
			[]string{"ns1.example.org is a name server"}},
		"CNAME beside an older record": {with(one("www", "CNAME", "a.example.net"), record("a", 1, "www", "A", "192.0.2.1")), taken,
			"spec.name", []string{"www.example.org CNAME of dns/bad", "older www.example.org A of dns/a"}},
		"beside older CNAME": {with(one("www", "TXT", "x"), record("a", 1, "www", "CNAME", "a.example.net")), taken,
			"spec.name", []string{"www.example.org TXT of dns/bad", "older www.example.org CNAME of dns/a"}},
		"another CNAME": {with(one("www", "CNAME", "b.example.net"), record("a", 1, "www", "CNAME", "a.example.net")),
			taken, "spec.values", []string{`"a.example.net" of dns/a is older than "b.example.net" of dns/bad`}},
		"same age, by name": {
			[]v1alpha1.DNSRecord{record("bad", 1, "www", "CNAME", "b.example.net"), record("a", 1, "www", "CNAME", "a.example.net")}, taken,
			"spec.values", []string{"older"},
		},
		"MX to a CNAME": {
			with(one("@", "MX", "10 mail.example.org"), record("a", 1, "mail", "CNAME", "host.example.net")), alias, "spec.values",
			[]string{`"mail.example.org" is a CNAME by dns/a`, `use its target, "host.example.net"`},
		},
		"SRV to a CNAME": {
			with(one("_s._tcp", "SRV", "0 0 1 mail.example.org"), record("a", 1, "mail", "CNAME", "host.example.net")), alias, "spec.values",
			[]string{"SRV may not point to one"},
		},
		"CNAME at the target of an MX": {
			with(one("mail", "CNAME", "host.example.net"), record("a", 1, "@", "MX", "10 mail.example.org")), alias, "spec.name",
			[]string{"older example.org MX of dns/a points to mail.example.org"},
		},
		"below a delegation": {with(one("www.child", "A", "192.0.2.1"), record("a", 1, "child", "NS", "ns.example.net")), delegated,
			"spec.name", []string{"child.example.org is delegated by the NS records of dns/a", "into the zone child.example.org"}},
		"far below": {with(one("a.b.c.child", "TXT", "x"), record("a", 1, "child", "NS", "ns.example.net")), delegated,
			"spec.name", []string{"child.example.org is delegated"}},
		"at a delegation": {with(one("child", "TXT", "x"), record("a", 1, "child", "NS", "ns.example.net")), delegated,
			"spec.name", []string{"child.example.org is delegated"}},
		"NS below a delegation": {with(one("x.child", "NS", "ns.example.net"), record("a", 1, "child", "NS", "ns.example.net")),
			delegated, "spec.name", []string{"child.example.org is delegated"}},
		"NS above an older record": {with(one("child", "NS", "ns.example.net"), record("a", 1, "www.child", "A", "192.0.2.1")), delegated,
			"spec.name", []string{"would delegate the older www.child.example.org A of dns/a"}},
		"NS above a published record": {
			[]v1alpha1.DNSRecord{record("bad", 1, "child", "NS", "ns.example.net"), answered(record("a", 1, "www.child", "A", "192.0.2.1"))},
			delegated, "spec.name", []string{"would delegate the older www.child.example.org A of dns/a"},
		},
		"NS beside an older record": {with(one("child", "NS", "ns.example.net"), record("a", 1, "child", "MX", "10 a.example.net")),
			delegated, "spec.name", []string{"would delegate the older child.example.org MX of dns/a"}},
		"same age, below a delegation": {
			[]v1alpha1.DNSRecord{record("bad", 1, "www.child", "A", "192.0.2.1"), record("x", 1, "child", "NS", "ns.example.net")}, delegated,
			"spec.name", []string{"child.example.org is delegated by the NS records of dns/x"},
		},
		"same age, NS below a delegation": {
			[]v1alpha1.DNSRecord{record("bad", 1, "x.child", "NS", "ns.example.net"), record("x", 1, "child", "NS", "ns.example.net")}, delegated,
			"spec.name", []string{"child.example.org is delegated by the NS records of dns/x"},
		},
		"same age, MX to a CNAME": {
			[]v1alpha1.DNSRecord{record("bad", 1, "@", "MX", "10 mail.example.org"), record("x", 1, "mail", "CNAME", "host.example.net")}, alias,
			"spec.values", []string{`use its target, "host.example.net"`},
		},
		"an RRset that is too large": {
			with(
				one("@", "TXT", strings.Repeat("x", 20<<10)), record("a", 1, "@", "TXT", strings.Repeat("y", 20<<10)),
				record("b", 2, "@", "TXT", strings.Repeat("z", 8<<10)),
			),
			v1alpha1.ReasonTooLarge, "spec.values", []string{"example.org TXT would have 49"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			wanted, faults := content.Records(zone(), c.records)
			checkFault(t, faults, "bad", c.reason, c.field, c.want...)
			if len(faults) > 1 {
				t.Errorf("others have faults, too: %v", faults)
			}
			without, _ := content.Records(
				zone(), slices.DeleteFunc(slices.Clone(c.records), func(r v1alpha1.DNSRecord) bool { return r.Name == "bad" }),
			)
			if diff := cmp.Diff(without, wanted); diff != "" {
				t.Errorf("the invalid object affects others (-without +with):\n%s", diff)
			}
		})
	}
}

func TestInvalidZoneHasNoRecords(t *testing.T) {
	t.Parallel()
	z := zone()
	z.Spec.NameServers = nil
	wanted, faults := content.Records(z, []v1alpha1.DNSRecord{record("a", 1, "www", "A", "192.0.2.1")})
	if len(wanted.Sets) > 0 || len(faults) > 0 {
		t.Errorf("%v, %v: want nothing, because only the zone is invalid", wanted, faults)
	}
}
