package controller

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// minimalZone returns a DNSZone with only the required fields.
func minimalZone() *v1alpha1.DNSZone {
	z := zoneObject("zone", example)
	z.Spec.NameServers = nil
	z.Spec.SOA = v1alpha1.SOA{PrimaryNS: "ns1.example.net", AdminEmail: "hostmaster@example.net", NegativeTTL: 300, NegativeTTLOmitted: true}
	return z
}

// putWithApex creates a zone without the controller. times are those of its SOA.
func (s *fakeServer) putWithApex(ttl time.Duration, times string, nameServers ...string) {
	s.put(example, 7, backend.RRset{Key: backend.Key{Name: example, Type: "NS"}, TTL: ttl, Values: nameServers})
	s.withLock(func() {
		s.zones[example].soa.TTL = ttl
		s.zones[example].soa.Values = []string{"ns1.example.net. hostmaster.example.net. 7 " + times}
	})
}

func (w *fixture) wantApex(s *fakeServer, want string) {
	w.t.Helper()
	z := s.copyOf(example)
	ns := z.sets[backend.Key{Name: example, Type: "NS"}]
	times := strings.Fields(z.soa.Values[0])[serialField+1:]
	if got := fmt.Sprint(z.soa.TTL, times, ns.TTL, ns.Values); got != want {
		w.t.Errorf("%s has the apex %s, want %s", s.name, got, want)
	}
}

const existingApex = "1h0m0s [7200 900 2419200 60] 1h0m0s [ns1.example.net ns2.example.com]"

func newFixtureWithExistingZone(t *testing.T, zone *v1alpha1.DNSZone) (*fixture, *fakeServer) {
	t.Helper()
	w := newFixture(t)
	a := w.server("a", v1alpha1.Primary)
	a.putWithApex(time.Hour, "7200 900 2419200 60", "ns1.example.net", "ns2.example.com")
	w.create(zone, recordObject("www", "zone", "A", "192.0.2.1"))
	w.start()
	time.Sleep(settled)
	return w, a
}

func TestAnExistingZoneOnlyGetsWhatIsStated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		zone := minimalZone()
		w, a := newFixtureWithExistingZone(t, zone)
		w.wantApex(a, existingApex)
		w.wantFirstReason("zone", ReasonServing)

		change(w, zone, func(z *v1alpha1.DNSZone) {
			z.Spec.SOA.Refresh, z.Spec.SOA.NegativeTTLOmitted = v1alpha1.DefaultRefresh, false
			z.Spec.NameServers = []v1alpha1.NameServer{{Hostname: "ns3.example.net"}}
		})
		time.Sleep(settled)
		const stated = "1h0m0s [3600 900 2419200 300] 5m0s [ns3.example.net]"
		w.wantApex(a, stated)

		change(w, zone, func(z *v1alpha1.DNSZone) { z.Spec = minimalZone().Spec })
		w.restart()
		time.Sleep(settled)
		w.wantApex(a, stated)
	})
}

func TestAHiddenPrimaryOfAnExistingZoneGetsNoPlaceholder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		zone := minimalZone()
		zone.Spec.SOA.PrimaryNS = "hidden." + example
		w, a := newFixtureWithExistingZone(t, zone)
		w.wantApex(a, existingApex)
		if got := a.records(example); got != "www A=192.0.2.1" {
			t.Errorf("the zone has %q", got)
		}
	})
}

func TestAnExistingApexSurvivesAMoveAndALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := newFixtureWithExistingZone(t, minimalZone())
		b := w.server("b", v1alpha1.Primary)
		time.Sleep(settled)
		w.wantApex(b, existingApex)
		w.delete(serverNamed("a"))
		w.server("c", v1alpha1.Secondary)
		time.Sleep(settled)
		b.loseZones()
		time.Sleep(settled)
		w.wantApex(b, existingApex)
	})
}

func TestOurApexFollowsTheSpec(t *testing.T) {
	for name, prepare := range map[string]func(*fakeServer){
		"a new zone":                 func(*fakeServer) {},
		"without a stored ownership": func(s *fakeServer) { s.putWithApex(5*time.Minute, "3600 600 604800 300", "ns1.example.net") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, zone := newFixture(t), minimalZone()
				a := w.server("a", v1alpha1.Primary)
				prepare(a)
				w.create(zone)
				w.start()
				time.Sleep(settled)
				w.wantApex(a, "5m0s [3600 600 604800 300] 5m0s [ns1.example.net]")

				change(w, zone, func(z *v1alpha1.DNSZone) { z.Spec.SOA.Retry = 60 })
				time.Sleep(settled)
				w.process.stop()
				change(w, zone, func(z *v1alpha1.DNSZone) {
					z.Spec.SOA.Retry, z.Spec.SOA.PrimaryNS, z.Spec.TTL = 0, "ns9.example.net", 60
				})
				w.restart()
				time.Sleep(settled)
				w.wantApex(a, "1m0s [3600 600 604800 300] 1m0s [ns9.example.net]")
			})
		})
	}
}
