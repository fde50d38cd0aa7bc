package zones

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// A zone and its records are created, changed and deleted on two primaries, and on two secondaries that follow a catalog zone.
func TestChangesReachAllServers(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	c := s.catalogSecondary("c", "c.catalog.life", a, b)
	d := s.catalogSecondary("d", "d.catalog.life", a, b)
	servers := []*stack.BIND{a, b, c, d}
	zone := s.dnszone("zone", s.zone)
	www := s.dnsrecord("www", "zone", "A", "192.0.2.1", "192.0.2.2")
	mail := s.dnsrecord("@", "zone", "MX", "10 mail.example.net.")
	backup := s.dnsrecord("@", "zone", "MX", "20 backup.example.net.")
	backup.Name = "backup-mx"
	s.create(zone, www, mail, backup,
		s.dnsrecord("www", "zone", "AAAA", "2001:db8::1"),
		s.dnsrecord("alias", "zone", "CNAME", "www."+s.zone+"."),
		s.dnsrecord("text", "zone", "TXT", "a text; with \"quotes\""),
		s.dnsrecord("_sip._tcp", "zone", "SRV", "0 5 5060 www."+s.zone+"."),
		s.dnsrecord("@", "zone", "CAA", `0 issue "ca.example.net"`),
		s.dnsrecord("svc", "zone", "HTTPS", "1 . alpn=h2"),
		s.dnsrecord("_443._tcp.www", "zone", "TLSA", "3 1 1 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"),
		s.dnsrecord("*.apps", "zone", "A", "192.0.2.80"),
		s.dnsrecord("sub", "zone", "DS", "12345 13 2 0123456789ABCDEF0123456789ABCDEF0123456789ABCDEF0123456789ABCDEF"),
		s.dnsrecord("sub", "zone", "NS", "ns.example.net."),
		s.dnsrecord("enum", "zone", "NAPTR", `100 10 "u" "E2U+sip" "!^.*$!sip:info@example.net!" .`),
	)

	z := s.zone
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.awaitAnswer("www."+z, "A", []string{"192.0.2.1", "192.0.2.2"}, servers...)
	s.awaitAnswer("www."+z, "AAAA", []string{"2001:db8::1"}, servers...)
	s.awaitAnswer(z, "MX", []string{"10 mail.example.net.", "20 backup.example.net."}, servers...)
	s.awaitAnswer(z, "NS", []string{"ns1." + z + "."}, servers...)
	s.awaitAnswer("ns1."+z, "A", []string{"192.0.2.53"}, servers...)
	s.awaitAnswer("alias."+z, "CNAME", []string{"www." + z + "."}, servers...)
	s.awaitAnswer("text."+z, "TXT", []string{`"a text; with \"quotes\""`}, servers...)
	s.awaitAnswer("_sip._tcp."+z, "SRV", []string{"0 5 5060 www." + z + "."}, servers...)
	s.awaitAnswer(z, "CAA", []string{`0 issue "ca.example.net"`}, servers...)
	s.awaitAnswer("sub."+z, "DS", []string{"12345 13 2 0123456789ABCDEF0123456789ABCDEF0123456789ABCDEF0123456789ABCDEF"}, servers...)
	s.awaitAnswer("enum."+z, "NAPTR", []string{`100 10 "u" "E2U+sip" "!^.*$!sip:info@example.net!" .`}, servers...)
	s.awaitAnswer("anything.apps."+z, "A", []string{"192.0.2.80"}, servers...)
	var all v1alpha1.DNSRecordList
	s.awaitAllRecords(&all, "True Answered")
	if zone.Status.Ready != "4/4" {
		t.Errorf("ready is %q: %+v", zone.Status.Ready, zone.Status)
	}

	t.Log("a record changes its values, its name, its type, and another is deleted")
	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.9"} })
	s.awaitAnswer("www."+z, "A", []string{"192.0.2.9"}, servers...)
	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Name = "web" })
	s.awaitAnswer("web."+z, "A", []string{"192.0.2.9"}, servers...)
	s.awaitAnswer("www."+z, "A", nil, servers...)
	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Type, r.Spec.Values = "TXT", []string{"moved"} })
	s.awaitAnswer("web."+z, "TXT", []string{`"moved"`}, servers...)
	s.awaitAnswer("web."+z, "A", nil, servers...)
	s.delete(backup)
	s.awaitAnswer(z, "MX", []string{"10 mail.example.net."}, servers...)

	t.Log("SOA, NS and glue change")
	change(s, zone, func(z *v1alpha1.DNSZone) {
		z.Spec.SOA.NegativeTTL = 77
		z.Spec.NameServers = append(z.Spec.NameServers, v1alpha1.NameServer{Hostname: "ns2.example.net"})
		z.Spec.NameServers[0].IPv4Addresses = []string{"192.0.2.54"}
	})
	s.awaitAnswer(z, "NS", []string{"ns1." + z + ".", "ns2.example.net."}, servers...)
	s.awaitAnswer("ns1."+z, "A", []string{"192.0.2.54"}, servers...)

	t.Log("a server is deselected, and selected again")
	change(s, zone, func(z *v1alpha1.DNSZone) {
		z.Spec.ServerSelector.MatchExpressions = []metav1.LabelSelectorRequirement{
			{Key: "name", Operator: metav1.LabelSelectorOpNotIn, Values: []string{"b", "d"}},
		}
	})
	s.awaitNotServed(z, b)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.awaitAnswer("web."+z, "TXT", []string{`"moved"`}, a, c)
	change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector.MatchExpressions = nil })
	s.awaitAnswer("web."+z, "TXT", []string{`"moved"`}, servers...)

	t.Log("the zone is deleted")
	s.delete(zone)
	s.awaitNotServed(z, servers...)
	s.awaitCondition(mail, v1alpha1.Ready, "False ZoneNotFound")
}
