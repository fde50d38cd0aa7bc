package controller

import (
	"context"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// Signatures implements the optional method of Nameserver.
func (conn *fakeConn) Signatures(context.Context, string) ([]nameserver.Signature, error) {
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	return conn.server.signatures, nil
}

func newSignedFixture(t *testing.T) (w *fixture, primary, secondary *fakeServer) {
	t.Helper()
	w, primary, secondary = newServedFixture(t)
	change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
	primary.write(example, "dhcp."+example, "A", "192.0.2.99")
	time.Sleep(settled)
	return w, primary, secondary
}

func (s *fakeServer) setKeys(ds ...string) { s.withLock(func() { s.ds = ds }) }

// acceptNewKeys does what the zone's status advises.
func (w *fixture) acceptNewKeys() {
	w.t.Helper()
	message := w.zone("zone").Status.Conditions[0].Message
	command := regexp.MustCompile("`kubectl -n dns annotate --overwrite dnszone zone (.*?)=(.*?)`").FindStringSubmatch(message)
	if command == nil {
		w.t.Fatalf("%q has no command", message)
	}
	change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Annotations = map[string]string{command[1]: command[2]} })
}

const signedNames = "dhcp A=192.0.2.99; www A=192.0.2.1"

func TestSecondariesKeepAZoneWhoseKeysAreLost(t *testing.T) {
	const oldKey, newKey = "1 13 2 AB", "2 13 2 CD"
	for name, c := range map[string]struct {
		remedy func(w *fixture, primary, secondary *fakeServer)
		want   string
	}{
		"restored": {func(_ *fixture, primary, _ *fakeServer) {
			primary.setKeys(oldKey)
			primary.withLock(func() { primary.restarts++ })
		}, oldKey},
		"given up": {func(w *fixture, _, secondary *fakeServer) {
			w.acceptNewKeys()
			secondary.setKeys(newKey)
		}, newKey},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, primary, secondary := newSignedFixture(t)
				serial := secondary.copyOf(example).serial()
				primary.setKeys(newKey)
				primary.loseZones()
				w.create(recordObject("new", "zone", "A", "192.0.2.2"))
				for range 2 {
					time.Sleep(settled)
					steps := len(w.stepsSoFar())
					time.Sleep(2 * resync)
					w.wantContent(zoneAbsent, primary)
					w.wantContent(signedNames, secondary)
					w.wantDegraded("dns/a is Failed: it lacks the zone's DNSSEC keys")
					ds := w.zone("zone").Status.DSRecords
					writes := w.stepsSoFar()[steps:]
					if secondary.copyOf(example).serial() != serial || !slices.Equal(ds, []string{oldKey, newKey}) || len(writes) > 0 {
						t.Errorf("the secondary's copy has changed, the DS records are %q, or the wait causes writes: %q", ds, writes)
					}
					w.restart()
				}

				time.Sleep(settled)
				c.remedy(w, primary, secondary)
				time.Sleep(2 * settled)
				w.wantContent("dhcp A=192.0.2.99; new A=192.0.2.2; www A=192.0.2.1", primary, secondary)
				if ds := w.wantHealthyZone("zone").Status.DSRecords; !slices.Equal(ds, []string{c.want}) {
					t.Errorf("the DS records are %q, want %q", ds, c.want)
				}
			})
		})
	}
}

func TestAKillDuringAKeyTrialChangesNoSecondary(t *testing.T) {
	killed := true
	for step := 1; killed; step++ {
		synctest.Test(t, func(t *testing.T) {
			killed = false
			w, primary, secondary := newSignedFixture(t)
			serial := secondary.copyOf(example).serial()
			w.process.stop()
			primary.setKeys("2 13 2 CD")
			primary.loseZones()
			w.startAndKill(step, afterStep)
			time.Sleep(time.Second)
			killed = w.process.dead()
			w.restart()
			time.Sleep(settled)
			w.wantDegraded("it lacks the zone's DNSSEC keys")
			if got := secondary.copyOf(example).serial(); got != serial {
				t.Errorf("after a kill at step %d, the secondary has serial %d, want %d", step, got, serial)
			}
		})
	}
}

func TestALostZoneWithItsKeysIsRestoredAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, secondary := newSignedFixture(t)
		primary.loseZones()
		w.delete(recordObject("www", "zone", "A"))
		time.Sleep(settled)
		w.wantContent("dhcp A=192.0.2.99", primary, secondary)
		w.wantHealthyZone("zone")
	})
}

func TestTheOnlyServerAnswersWithNewKeysButIsNotServing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, _ := newSignedFixture(t)
		w.selectServers("a")
		for _, key := range []string{"2 13 2 CD", "3 13 2 EF"} { // the first confirmation does not cover the second loss
			primary.setKeys(key)
			primary.loseZones()
			time.Sleep(resync)
			w.restart()
			time.Sleep(resync)
			w.wantContent("www A=192.0.2.1", primary)
			w.wantFirstReason("zone", ReasonNotServing)
			w.acceptNewKeys()
			time.Sleep(settled)
			w.wantHealthyZone("zone")
		}
	})
}

func TestExpiringSignaturesFailAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, secondary := newSignedFixture(t)
		const day = 24 * time.Hour
		for _, s := range []*fakeServer{primary, secondary} {
			for _, left := range []time.Duration{day / 2, -day, day} {
				end := time.Now().Add(left)
				s.withLock(func() { s.signatures = []nameserver.Signature{{Inception: end.Add(-14 * day), Expiration: end}} })
				time.Sleep(resync + settled)
				if left < day {
					w.wantDegraded(s.name + " is Failed: its signatures are only valid until")
				} else {
					w.wantHealthyZone("zone")
				}
			}
		}
	})
}
