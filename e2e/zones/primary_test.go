package zones

import (
	"testing"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// A DNSZone without nameServers has its primary as its NS record. BIND and Knot serve it before, while and after a DNSRecord specifies
// the address of that name, and after a loss.
func TestZoneWithoutNameServers(t *testing.T) {
	s := newFixture(t)
	bind := s.primary("a")
	knot := s.knot("k", v1alpha1.Primary)
	awaitAnswer := func(name, typ string, values ...string) {
		t.Helper()
		s.awaitAnswerAt(bind.Addr, name, typ, values...)
		s.awaitAnswerAt(knot.Addr, name, typ, values...)
	}
	z := s.dnszone("zone", s.zone)
	z.Spec.NameServers = nil
	primary := "ns1." + s.zone
	s.create(z, s.dnsrecord("www", "zone", "A", "203.0.113.1"))
	s.mentions(s.awaitCondition(z, v1alpha1.Ready, "True Serving"), "specify the address of the name server "+primary)
	awaitAnswer(s.zone, "NS", primary+".")
	awaitAnswer("www."+s.zone, "A", "203.0.113.1")

	s.rndc(bind, "delzone", "-clean", s.zone)
	awaitAnswer("www."+s.zone, "A", "203.0.113.1")

	address := s.dnsrecord("ns1", "zone", "A", "203.0.113.53")
	s.create(address)
	awaitAnswer(primary, "A", "203.0.113.53")
	awaitAnswer(primary, "AAAA")

	s.delete(address)
	s.create(s.dnsrecord("later", "zone", "A", "203.0.113.2"))
	awaitAnswer("later."+s.zone, "A", "203.0.113.2")
	awaitAnswer(primary, "A", "203.0.113.53")
	s.awaitCondition(z, v1alpha1.Degraded, "False AsWished")
}
