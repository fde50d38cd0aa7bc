package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// selecting is a selector of servers by their names.
func selecting(names ...string) metav1.LabelSelector {
	return metav1.LabelSelector{
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "name", Operator: metav1.LabelSelectorOpIn, Values: names}},
	}
}

// withoutControl removes the control channel, so that zones must be created outside the controller.
func withoutControl(s *v1alpha1.DNSServer) { s.Spec.Control = nil }

func TestClosingABusyConnectionDoesNotBlock(t *testing.T) {
	busy, done := &fakeConn{}, make(chan struct{})
	c := newConnections(nil, func(nameserver.Config) (Server, error) {
		return Server{Nameserver: busy, DNS: slowToClose{busy, done}}, nil
	})
	s := &v1alpha1.DNSServer{
		ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "a", UID: "1", Generation: 1},
		Spec:       v1alpha1.DNSServerSpec{Address: "192.0.2.1"},
	}
	_ = c.get(t.Context(), s) // opens the first connection
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		next := s.DeepCopy()
		next.Generation++
		_ = c.get(t.Context(), next) // replaces the first connection, and closes it
		c.drop(types.NamespacedName{Namespace: "dns", Name: "a"})
	}()
	select {
	case <-ended:
	case <-time.After(30 * time.Second):
		t.Error("get or drop blocks until the old connection is closed")
	}
	close(done)
	<-ended
}

// slowToClose is busy until done is closed.
type slowToClose struct {
	DNS
	done chan struct{}
}

func (s slowToClose) Close() error {
	<-s.done
	return nil
}

// The ledger keeps our RRsets until they are deleted from a deselected server that was unreachable.
func TestDeselectedServerIsCleanedUpWhenItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary, withoutControl), w.server("b", v1alpha1.Primary, withoutControl)
		const serial = 7
		for _, s := range []*fakeServer{a, b} {
			s.put(example, serial, rrset(example, "NS", "ns1.example.net"))
		}
		z := zoneObject("zone", example)
		www := recordObject("www", "zone", "A", "192.0.2.1")
		w.create(z, www, recordObject("api", "zone", "A", "192.0.2.2"))
		w.start()
		time.Sleep(settled)
		w.wantContent("api A=192.0.2.2; www A=192.0.2.1", a, b)

		b.goDown()
		change(w, z, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting("a") })
		time.Sleep(settled)
		w.delete(www)
		time.Sleep(settled)
		w.wantContent("api A=192.0.2.2", a)

		b.comeUp()
		time.Sleep(time.Minute)
		w.wantContent(zoneEmpty, b)
		if got := w.ledger[z.UID]; got[backend.Key{Name: "www.example.org", Type: "A"}] {
			t.Errorf("the ledger has it still: %v", got)
		}
	})
}

func TestUnreadableKeysKeepTheSettingsOfOtherServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		keyed := func(address string) func(s *v1alpha1.DNSServer) {
			return func(s *v1alpha1.DNSServer) {
				s.Spec.Address = address
				s.Spec.TSIG = &v1alpha1.SecretReference{Name: s.Name}
				w.create(&corev1.Secret{
					ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: s.Name},
					Data:       map[string][]byte{"name": []byte(s.Name), "secret": []byte("c2VjcmV0")},
				})
			}
		}

		w.server("a", v1alpha1.Primary, keyed("192.0.2.1:53"))
		b := w.server("b", v1alpha1.Primary, keyed("192.0.2.2:53"))
		c := w.server("c", v1alpha1.Secondary, keyed("192.0.2.3:53"))
		w.server("d", v1alpha1.Secondary, keyed("192.0.2.4:53"))
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)

		// The keys of the followed primary and of one secondary become unreadable. Both must stay in the settings of b and c.
		for _, name := range []string{"a", "d"} {
			w.delete(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name}})
		}

		for _, phase := range []string{"the same process", "another one"} {
			time.Sleep(resync + time.Minute)
			if got := b.settings(example).AllowTransfer; !slices.Equal(got, []string{"192.0.2.3", "192.0.2.4"}) {
				t.Errorf("%s: %v may transfer", phase, got)
			}
			var from []string
			for _, p := range c.settings(example).Primaries {
				from = append(from, p.Addr+" "+p.Key.Name)
			}
			if !slices.Equal(from, []string{"192.0.2.1:53 a"}) {
				t.Errorf("%s: a secondary fetches from %v", phase, from)
			}
			w.restart()
		}
	})
}

// settings returns the last settings that were written for a zone.
func (s *fakeServer) settings(zone string) nameserver.ZoneConfig {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.given[zone]
}

// Host names can get other addresses, and users can edit zones on the server.
func TestZoneSettingsAreReappliedRegularly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, c := w.server("a", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
		w.create(zoneObject("zone", example))
		w.start()
		time.Sleep(settled)
		// The controller must write a zone's settings once in each resync interval.
		first := map[*fakeServer]int{a: a.timesEnsured(example), c: c.timesEnsured(example)}
		time.Sleep(3 * resync)
		for s, before := range first {
			if more := s.timesEnsured(example) - before; more < 2 || more > 3 {
				t.Errorf("%s was given its settings %d times in %s, want once in %s", s.name, more, 3*resync, resync)
			}
		}

		// The return of the primary also makes the controller write the settings of the secondary.
		before := c.timesEnsured(example)
		a.goDown()
		time.Sleep(settled)
		a.comeUp()
		time.Sleep(settled)
		if more := c.timesEnsured(example) - before; more == 0 || more > 2 {
			t.Errorf("after another server came back, it was given its settings %d times", more)
		}
	})
}

func TestRecordIsNotReadyWhileAPrimaryLacksTheZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		w.server("a", v1alpha1.Primary)
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		w.wantRecord("www-a", "True Answered")

		b := w.server("b", v1alpha1.Primary)
		b.goDown()
		// An empty edit raises the generation, so that the controller connects again.
		change(w, serverNamed("b"), func(*v1alpha1.DNSServer) {})
		time.Sleep(settled)
		w.wantRecord("www-a", "False ServerUnreachable")

		b.comeUp()
		time.Sleep(time.Minute)
		w.wantRecord("www-a", "True Answered")

		// b loses the zone, and the controller cannot create it again, because the control channel is down.
		b.withLock(func() {
			clear(b.zones)
			b.controlErr = &nameserver.Unreachable{Server: b.name, Err: errIgnored}
		})
		time.Sleep(time.Minute)
		w.wantRecord("www-a", "False ServerUnreachable")

		b.withLock(func() { b.controlErr = nil })
		time.Sleep(time.Minute)
		w.wantRecord("www-a", "True Answered")
	})
}

// A deleted DNSZone does not leave its zone to another DNSZone with the same name if that one is invalid.
// If the zone were kept, nothing would ever remove it from the server.
func TestZoneIsNotKeptForAnInvalidSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		z, successor := zoneObject("zone", example), zoneObject("heir", example)
		successor.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Minute))
		successor.Spec.NameServers[0].Hostname = "192.0.2.1" // invalid: an address instead of a host name
		w.create(z, successor, recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		w.wantZone("heir", zoneConditions{ready: "False NotAccepted", accepted: "False Invalid", degraded: "none"})
		w.delete(z)
		time.Sleep(settled)
		w.wantContent(zoneAbsent, a)
	})
}

// Two DNSZones with one name publish the same record, and one is deleted before the restarted controller has reconciled the other.
func TestDeletingADuplicateZoneKeepsTheSuccessorsRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		young, old := zoneObject("a-young", example), zoneObject("b-old", example)
		young.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Minute))
		young.Spec.ServerSelector, old.Spec.ServerSelector = selecting("a"), selecting("b")
		w.create(young, old, recordObject("www", "a-young", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)

		// The older DNSZone gets the same record, and also selects a, on which the younger one has the name.
		other := recordObject("www", "b-old", "A", "192.0.2.1")
		other.Name, other.UID = "other", "uid-other"
		w.create(other)
		change(w, old, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting("a", "b") })
		time.Sleep(settled)
		w.wantZone("b-old", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "True DuplicateZone"})
		w.wantRecord("other", "True Answered")

		w.process.stop()
		w.delete(young)
		a.withLock(func() {
			// The hook refuses nothing. It fails the test if any record changes during the takeover.
			a.refuses = func(c backend.Change) error {
				t.Errorf("%s was changed", c.Key())
				return nil
			}
		})
		w.restart()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a, b)
		w.wantHealthyZone("b-old")
	})
}

func TestIgnoredDelegationIsReportedAndRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		a.withLock(func() {
			a.refuses = func(c backend.Change) error {
				if c.Key().Name == "child.example.org" {
					return errIgnored // the server reports success, but does not make the change
				}
				return nil
			}
		})
		w.create(zoneObject("zone", example))
		w.start()
		time.Sleep(settled)
		w.create(recordObject("child", "zone", "NS", "ns.example.net"))
		time.Sleep(settled)
		r := w.wantRecord("child-ns", "False NotAnswered")
		// The message must name the record, and must not print a nil error.
		if text := r.Status.Conditions[0].Message; strings.Contains(text, "nil") || !strings.Contains(text, "child.example.org NS") {
			t.Error(text)
		}

		a.withLock(func() { a.refuses = nil })
		time.Sleep(time.Minute)
		w.wantRecord("child-ns", "True Answered")
	})
}

const catalogZone = "catalog.example"

// catalogSecondary adds a secondary that uses the catalog zone.
func (w *fixture) catalogSecondary(name string, primaries ...*fakeServer) *fakeServer {
	s := w.server(name, v1alpha1.Secondary, func(s *v1alpha1.DNSServer) {
		s.Spec.Control = &v1alpha1.Control{Catalog: &v1alpha1.Catalog{Zone: catalogZone}}
	})
	s.catalogPrimaries, s.catalog = primaries, catalogZone
	return s
}

// lists reports whether a zone is a member of the server's catalog zone.
func (s *fakeServer) lists(zone string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.zones[catalogZone]
	if c == nil {
		return false
	}
	_, in := c.sets[nameserver.CatalogMember(catalogZone, zone).Key]
	return in
}

func TestFailedCatalogWriteIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		c := w.catalogSecondary("c", a, b)
		w.create(zoneObject("zone", example))
		w.start()
		time.Sleep(settled)

		// a loses all zones. The controller can restore example.org, but not the catalog zone.
		a.withLock(func() {
			clear(a.zones)
			a.fails = map[string]error{catalogZone: &nameserver.Unfetched{Server: a.name, Zone: catalogZone, Err: errIgnored}}
		})
		time.Sleep(settled)
		w.wantContent(zoneEmpty, a, b, c)
		w.wantZone("zone", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "True ServersFailing"})
		a.withLock(func() { a.fails = nil })
		time.Sleep(time.Minute)
		if !a.lists(example) {
			t.Error("the catalog zone was never written again")
		}
		w.wantHealthyZone("zone")
	})
}

// The secondaries keep following the primary, even if the controller has restarted and does not know their serial.
func TestRestoredCatalogDropsNoMembers(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t)
			a := w.server("a", v1alpha1.Primary)
			c := w.catalogSecondary("c", a)
			w.create(zoneObject("first", "first.example"))
			w.start()
			time.Sleep(settled)

			// The backup of the catalog zone lists only first.example. Three later changes raise the serial on the secondary.
			backup := a.copyOf(catalogZone)
			second := zoneObject("second", "second.example")
			w.create(second)
			time.Sleep(settled)
			w.delete(second)
			w.create(zoneObject("third", "third.example"))
			time.Sleep(settled)

			// The primary returns to the backup, and a new zone makes the controller write the catalog zone.
			dropped := c.dropped
			if restarts {
				w.process.stop()
			}
			a.withLock(func() { a.zones[catalogZone] = backup })
			w.create(zoneObject("zone", example))
			if restarts {
				w.restart()
			}
			time.Sleep(settled)
			for _, zone := range []string{example, "first.example", "third.example"} {
				if c.records(zone) == zoneAbsent {
					t.Errorf("restarted %t: the secondary does not have %s", restarts, zone)
				}
			}
			if c.dropped != dropped {
				t.Errorf("restarted %t: the secondary dropped a zone that the backup lacked", restarts)
			}
		})
	}
}

// With an outdated catalog, secondaries would delete the zone that was added while the primary was down.
func TestPrimaryGetsCatalogMembersThatItMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		w.catalogSecondary("c", a, b)
		z := zoneObject("zone", example)
		z.Spec.ServerSelector = selecting("a", "b")
		w.create(z, zoneObject("first", "first.example"))
		w.start()
		time.Sleep(settled)

		// While b is down, the zone selects the secondary, and so becomes a member of the catalog.
		b.goDown()
		time.Sleep(settled)
		change(w, z, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting("a", "b", "c") })
		time.Sleep(settled)
		if !a.lists(example) || b.lists(example) {
			t.Fatal("want the zone only in the catalog of the reachable primary")
		}

		// b returns. Then only b gets a further member, so that its catalog zone is the newest one.
		b.comeUp()
		time.Sleep(time.Minute)
		a.goDown()
		time.Sleep(settled)
		w.create(zoneObject("second", "second.example"))
		time.Sleep(time.Minute)
		for _, zone := range []string{"first.example", "second.example", example} {
			if !b.lists(zone) {
				t.Errorf("%s is not in the newest catalog zone", zone)
			}
		}
	})
}
