package controller

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// onServer returns the entry for a server in the status of a zone.
func (w *fixture) onServer(zone, server string) v1alpha1.ZoneServer {
	w.t.Helper()
	for _, s := range w.zone(zone).Status.Servers {
		if s.Name == server {
			return s
		}
	}
	w.t.Errorf("%s is not in the status of %s", server, zone)
	return v1alpha1.ZoneServer{}
}

// statusesWritten is how often statuses of DNSZones were written.
func (w *fixture) statusesWritten() (n int) {
	for _, step := range w.stepsSoFar() {
		if strings.HasPrefix(step, "status ") && strings.HasSuffix(step, " zone") {
			n++
		}
	}
	return n
}

func TestStuckSecondaryIsReportedBehindAndRefreshed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		old := w.onServer("zone", "dns/c")
		c.withLock(func() { c.stuck = true })
		w.create(recordObject("new", "zone", "A", "192.0.2.2"))
		changed := time.Now()

		// A short delay is not reported.
		time.Sleep(refreshAfter)
		w.wantContent("www A=192.0.2.1", c)
		w.wantHealthyZone("zone")

		// A longer one is reported, with the time of the change as its start.
		time.Sleep(behindAfter)
		w.wantZone("zone", zoneConditions{ready: "False NotServing", accepted: "True Accepted", degraded: "True ServersFailing"})
		behind := w.onServer("zone", "dns/c")
		late := behind.Since.Sub(changed)
		if behind.State != v1alpha1.Behind || behind.Serial != old.Serial {
			t.Errorf("%+v, want Behind with serial %d", behind, old.Serial)
		}
		if late < -time.Second || late > 10*time.Second {
			t.Errorf("%+v, want serial %d since %s", behind, old.Serial, changed)
		}
		current := a.copyOf(example).serial()
		for _, part := range []string{fmt.Sprintf("at serial %d since", old.Serial), fmt.Sprintf("the zone has %d", current)} {
			if !strings.Contains(behind.Message, part) {
				t.Errorf("%q does not contain %q", behind.Message, part)
			}
		}

		counts := func() (refreshed, checked int) {
			c.withLock(func() { refreshed = c.refreshed })
			return refreshed, a.timesEnsured(example)
		}
		if refreshed, _ := counts(); refreshed == 0 || !w.hasEvent(EventBehind) {
			t.Errorf("it was refreshed %d times; %q", refreshed, w.eventsSoFar())
		}

		w.restart()
		time.Sleep(10 * time.Minute)
		if again := w.onServer("zone", "dns/c"); again != behind {
			t.Errorf("after a restart: %+v, want %+v", again, behind)
		}

		// The backoff has reached its maximum. With each refresh, the primary's settings are checked, too.
		refreshesBefore, checksBefore := counts()
		time.Sleep(10 * maxRefreshInterval)
		refreshesAfter, checksAfter := counts()
		refreshes, checks := refreshesAfter-refreshesBefore, checksAfter-checksBefore
		if refreshes < 9 || refreshes > 10 || checks < refreshes {
			t.Errorf("in ten minutes it was refreshed %d times, and the settings of its primary were checked %d times", refreshes, checks)
		}

		c.withLock(func() { c.stuck = false })
		time.Sleep(settled)
		w.wantContent("new A=192.0.2.2; www A=192.0.2.1", a, c)
		w.wantHealthyZone("zone")
	})
}

// The refresh comes long before the SOA's refresh time. For a secondary without a control channel, the primary repeats its NOTIFY.
func TestSecondaryIsRefreshedAfterAMissedNotify(t *testing.T) {
	for name, catalog := range map[string]string{"by its own control": "", "by its primary": catalogZone} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				a := w.server("a", v1alpha1.Primary)
				c := w.server("c", v1alpha1.Secondary, func(s *v1alpha1.DNSServer) {
					if catalog != "" {
						s.Spec.Control = &v1alpha1.Control{Catalog: &v1alpha1.Catalog{Zone: catalog}}
					}
				})
				if catalog != "" {
					c.catalogPrimaries, c.catalog = []*fakeServer{a}, catalog
				}
				w.create(zoneObject("zone", example))
				w.start()
				time.Sleep(settled)
				c.withLock(func() { c.missedNotify = true })
				w.create(recordObject("www", "zone", "A", "192.0.2.1"))
				time.Sleep(refreshAfter + settled)
				w.wantContent("www A=192.0.2.1", c)
				w.wantHealthyZone("zone")
				if w.hasEvent(EventBehind) {
					t.Errorf("%q", w.eventsSoFar())
				}
			})
		})
	}
}

// The secondary is Serving only when it has the latest serial. This also holds if its primary was down, and may have another address.
func TestReturningSecondaryIsRefreshedAtOnce(t *testing.T) {
	for _, primaryLost := range []bool{false, true} {
		t.Run(fmt.Sprintf("with the primary %t", primaryLost), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, c := newServedFixture(t)
				a.withLock(func() { a.up = !primaryLost })
				c.withLock(func() { c.up, c.missedNotify = false, true })
				time.Sleep(time.Hour)
				w.create(recordObject("new", "zone", "A", "192.0.2.2"))
				time.Sleep(settled)
				a.comeUp()
				c.comeUp()
				for range 50 {
					time.Sleep(100 * time.Millisecond)
					if got := w.onServer("zone", "dns/c"); got.State == v1alpha1.Serving && c.records(example) != a.records(example) {
						t.Fatalf("%+v, and it has %q", got, c.records(example))
					}
				}
				w.wantContent("new A=192.0.2.2; www A=192.0.2.1", a, c)
				w.wantHealthyZone("zone")
			})
		})
	}
}

// The secondary was down when its catalog zone changed.
func TestMissedCatalogNotifyIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		c := w.catalogSecondary("c", a)
		first := zoneObject("first", "first.example")
		w.create(first)
		w.start()
		time.Sleep(settled)
		c.withLock(func() { c.missedNotify = true })
		w.create(zoneObject("zone", example))
		time.Sleep(settled)
		w.wantHealthyZone("zone")
		if c.records(example) == zoneAbsent {
			t.Error("the secondary has not added the zone")
		}
		c.withLock(func() { c.missedNotify = true })
		w.delete(first)
		time.Sleep(settled)
		if got := c.records("first.example"); got != zoneAbsent || len(w.knownZones(t.Context())) != 1 {
			t.Errorf("the secondary still has the zone (%s), and the zones are %v", got, w.knownZones(t.Context()))
		}
	})
}

func TestSlowSecondaryThatMakesProgressIsNotBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		w.server("a", v1alpha1.Primary)
		c := w.server("c", v1alpha1.Secondary)
		c.slow = refreshAfter / 2
		w.create(zoneObject("zone", example))
		w.start()
		time.Sleep(settled)
		written := w.statusesWritten()
		for i := range 100 {
			w.create(recordObject(fmt.Sprintf("r%d", i), "zone", "A", "192.0.2.1"))
			time.Sleep(5 * time.Second)
			if s := w.onServer("zone", "dns/c"); s.State != v1alpha1.Serving {
				t.Fatalf("after %d changes: %+v", i+1, s)
			}
		}
		if w.hasEvent(EventBehind) || c.refreshed > 0 {
			t.Errorf("it was refreshed %d times; %q", c.refreshed, w.eventsSoFar())
		}
		if n := w.statusesWritten() - written; n > 100 {
			t.Errorf("after 100 changes the status of the zone was written %d times", n)
		}
	})
}
