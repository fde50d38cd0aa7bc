package zones

import (
	"testing"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Two zones select the same DNSRecord. It is removed from a zone that no longer selects it.
func TestZonesSelectRecordsByLabel(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	first := s.dnszone("first", "first."+s.zone)
	second := s.dnszone("second", "second."+s.zone)
	for _, z := range []*v1alpha1.DNSZone{first, second} {
		z.Spec.RecordsFrom = []v1alpha1.RecordSource{{Selector: v1alpha1.RecordSelector{MatchLabels: map[string]string{"dns": "public"}}}}
	}
	www := s.dnsrecord("www", "", "A", "192.0.2.1")
	s.create(www, first, second)
	s.awaitCondition(www, v1alpha1.Ready, "False ZoneNotFound")

	change(s, www, func(r *v1alpha1.DNSRecord) { r.Labels = map[string]string{"dns": "public"} })
	for _, z := range []*v1alpha1.DNSZone{first, second} {
		s.awaitAnswer("www."+z.Spec.ZoneName, "A", []string{"192.0.2.1"}, a)
	}
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")
	if len(www.Status.Zones) != 2 {
		t.Errorf("the record is in %+v, want two zones", www.Status.Zones)
	}

	change(s, second, func(z *v1alpha1.DNSZone) { z.Spec.RecordsFrom = nil })
	s.awaitAnswer("www.second."+s.zone, "A", nil, a)
	s.awaitAnswer("www.first."+s.zone, "A", []string{"192.0.2.1"}, a)

	s.delete(www)
	s.awaitAnswer("www.first."+s.zone, "A", nil, a)
}
