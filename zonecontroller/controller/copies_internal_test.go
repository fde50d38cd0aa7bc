package controller

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

const (
	withoutCopies = "vpn A=192.0.2.2; www A=192.0.2.1"
	withCopies    = "acme TXT=token; pc A=192.0.2.7; " + withoutCopies
)

// newCopiedFixture has two originals on the primary a. The primaries b and d have got pc with the zone, and acme as an update.
func newCopiedFixture(t *testing.T) (w *fixture, a, b, d *fakeServer) {
	t.Helper()
	w, a, b = newInternalFixture(t, v1alpha1.Delete)
	d = w.server("d", v1alpha1.Primary)
	w.selectServers("a", "b", "d")
	a.write(example, "acme."+example, "TXT", "token")
	time.Sleep(editSettled + clockOffset)
	w.wantContent(withCopies, a, b, d)
	return w, a, b, d
}

func (s *fakeServer) deleteCopied() {
	s.deleteRRset(example, "acme."+example, "TXT")
	s.deleteRRset(example, "pc."+example, "A")
}

func TestCopiesAreDeletedWithTheirOriginal(t *testing.T) {
	for name, before := range map[string]func(w *fixture, a, b *fakeServer){
		"nothing":                   func(*fixture, *fakeServer, *fakeServer) {},
		"the controller restarts":   func(w *fixture, _, _ *fakeServer) { w.restart() },
		"the source restarts":       func(_ *fixture, a, _ *fakeServer) { a.withLock(func() { a.restarts++ }) },
		"the source loses the zone": func(_ *fixture, a, _ *fakeServer) { a.loseZones() },
		"the target loses the zone": func(_ *fixture, _, b *fakeServer) { b.loseZones() },
		"the target goes down":      func(_ *fixture, _, b *fakeServer) { b.goDown() },
		"the original changes":      func(_ *fixture, a, _ *fakeServer) { a.write(example, "acme."+example, "TXT", "other", "token") },
		"the DNSZone is renamed": func(w *fixture, _, _ *fakeServer) {
			change(w, recordObject("vpn", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "next" })
			w.rename(zoneOn("next", "a", "b", "d"), "192.0.2.1")
			w.deleteZone("zone")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, b, d := newCopiedFixture(t)
				before(w, a, b)
				time.Sleep(editSettled)
				a.deleteCopied()
				time.Sleep(editSettled)
				b.comeUp()
				time.Sleep(editSettled)
				w.wantContent(withoutCopies, a, b, d)
				w.wantLedger()
				if w.hasEvent(EventDiffer) {
					t.Errorf("the Events are %q", w.eventsSoFar())
				}
			})
		})
	}
}

func TestADeletedCopyDeletesNothingElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b, d := newCopiedFixture(t)
		b.deleteCopied()
		time.Sleep(editSettled)
		w.wantContent(withCopies, a, d)
	})
}

// The backup lacks one original, and has an old value of the other. An event can cause a transfer before a poll has noticed the restart.
func TestARestoredPrimaryCostsTheOthersNothing(t *testing.T) {
	for name, event := range map[string]func(*fixture){"poll": func(*fixture) {}, "event": (*fixture).wake, "restart": (*fixture).restart} {
		for _, step := range sampletest.Of([]int{1, 0, -1, 1000}) {
			t.Run(fmt.Sprintf("%s, serial %+d", name, step), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, a, b, d := newCopiedFixture(t)
					a.withLock(func() {
						z, old := a.zones[example], rrset("pc."+example, "A", "192.0.2.6")
						delete(z.sets, rrset("acme."+example, "TXT").Key)
						z.sets[old.Key] = old
						z.setSerial(uint32(int(z.serial()) + step))
						a.restarts++
					})
					event(w)
					time.Sleep(resync + settled)
					w.wantContent(withCopies, b, d)
				})
			})
		}
	}
}
