package controller

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// The zone moves from a to b, which both have the record of another program, pc. If pc disappears from a running server, it was deleted
// on purpose, and the move deletes it. If it disappears while the server is down, it was lost, and the move keeps it.
func TestMoveDistinguishesDeletionsFromLosses(t *testing.T) {
	const kept, deleted = "pc A=192.0.2.7; www A=192.0.2.1", "www A=192.0.2.1"
	const changed = "pc A=192.0.2.8; www A=192.0.2.1"
	write := func(s *fakeServer, values ...string) {
		s.write(example, "pc."+example, "A", values...)
		time.Sleep(editSettled)
	}
	remove := func(s *fakeServer) { write(s) } // without values, write deletes the RRset
	lose := func(s *fakeServer) {
		s.goDown()
		remove(s)
		s.comeUp()
		time.Sleep(editSettled)
	}

	differ := func(a, b *fakeServer) { // after its outage, it is unknown whether b has the older value
		b.goDown()
		write(a, "192.0.2.8")
		b.comeUp()
		time.Sleep(editSettled)
	}

	for name, c := range map[string]struct {
		event func(a, b *fakeServer)
		want  string
	}{
		"deleted on the old primary": {func(a, _ *fakeServer) { remove(a) }, deleted},
		"deleted on the new primary": {func(_, b *fakeServer) { remove(b) }, deleted},
		"lost on the old primary":    {func(a, _ *fakeServer) { lose(a) }, kept},
		"lost on the new primary":    {func(_, b *fakeServer) { lose(b) }, kept},
		"added again":                {func(a, b *fakeServer) { remove(a); remove(b); write(b, "192.0.2.7") }, kept},
		"a conflict is resolved":     {func(a, b *fakeServer) { differ(a, b); remove(a) }, kept},
		"changed on the new primary": {func(a, b *fakeServer) { remove(a); write(b, "192.0.2.8") }, changed},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, _ := newServedFixture(t)
				write(a, "192.0.2.7")
				b := w.server("b", v1alpha1.Primary)
				time.Sleep(editSettled)
				c.event(a, b)
				w.selectServers("b")
				w.wantContent(c.want, b)
				w.wantContent(zoneAbsent, a)
			})
		})
	}
}

// If the copy of another program's record is missing on a primary, the original stays, and the status warns that a move would delete it.
func TestAMoveAnnouncesDeletions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		a.write(example, "pc."+example, "A", "192.0.2.7")
		b := w.server("b", v1alpha1.Primary)
		time.Sleep(editSettled)
		b.deleteRRset(example, "pc."+example, "A")
		time.Sleep(editSettled)
		w.wantContent("pc A=192.0.2.7; www A=192.0.2.1", a)
		w.wantDegraded("pc.example.org A")
		w.wantDegraded("a move deletes")
	})
}

// Another program writes to one primary at a time. The other primary and the secondary get each update, and the zone has no problem.
func TestUpdatesOfOtherProgramsReachAllServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		b := w.server("b", v1alpha1.Primary)
		time.Sleep(editSettled)
		for _, step := range []struct {
			on     *fakeServer
			values []string
			want   string
		}{
			{a, []string{"192.0.2.7"}, "pc A=192.0.2.7; "},
			{b, []string{"192.0.2.8"}, "pc A=192.0.2.8; "},
			{a, []string{"192.0.2.6"}, "pc A=192.0.2.6; "},
		} {
			step.on.write(example, "pc."+example, "A", step.values...)
			time.Sleep(editSettled)
			w.wantContent(step.want+"www A=192.0.2.1", a, b, c)
		}
		w.wantHealthyZone("zone")
		if followed := c.settings(example).Primaries; len(followed) != 1 || w.hasEvent(EventDiffer) {
			t.Errorf("the secondary follows %v, and the Events are %q", followed, w.eventsSoFar())
		}

		// Nothing shows which of two concurrent updates is meant to last.
		a.write(example, "pc."+example, "A", "192.0.2.7")
		b.write(example, "pc."+example, "A", "192.0.2.8")
		time.Sleep(editSettled)
		w.wantDegraded("pc.example.org A")
		w.wantContent("pc A=192.0.2.7; www A=192.0.2.1", a)
		w.wantContent("pc A=192.0.2.8; www A=192.0.2.1", b)

		// The old servers stay until the next update has decided.
		w.selectServers("b")
		w.wantContent("pc A=192.0.2.7; www A=192.0.2.1", a, c)
		w.selectServers("a", "b", "c")
		b.write(example, "pc."+example, "A", "192.0.2.9")
		time.Sleep(editSettled)
		w.wantContent("pc A=192.0.2.9; www A=192.0.2.1", a, b, c)
	})
}

// A DNSRecord of the parent zone is answered by a new child zone until it is moved there, replaced there, or deleted.
func TestASplitKeepsTheDNSRecordsOfTheParent(t *testing.T) {
	const lab = "lab." + example
	app := func() *v1alpha1.DNSRecord { return recordObject("app.lab", "zone", "A", "192.0.2.5") }
	move := func(r *v1alpha1.DNSRecord) { r.Spec = recordObject("app", "lab", "A", "192.0.2.6").Spec }
	for name, c := range map[string]struct {
		end            func(*fixture)
		want, degraded string
	}{
		"moved": {func(w *fixture) { change(w, app(), move) }, "app A=192.0.2.6", "False AsWished"},
		"replaced": {
			func(w *fixture) { w.create(recordObject("app", "lab", "A", "192.0.2.6")) }, "app A=192.0.2.6", "True HiddenByChildZone",
		},
		"deleted": {func(w *fixture) { w.delete(app()) }, "", "False AsWished"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, _ := newServedFixture(t)
				w.create(app())
				time.Sleep(editSettled)
				w.create(zoneObject("lab", lab))
				time.Sleep(editSettled)
				w.restart()
				time.Sleep(editSettled)
				if got := a.records(lab); got != "app A=192.0.2.5" {
					t.Errorf("after the split, the child zone has %q", got)
				}
				c.end(w)
				time.Sleep(editSettled)
				if got := a.records(lab); got != c.want {
					t.Errorf("the child zone has %q, want %q", got, c.want)
				}
				w.wantCondition(zoneObject("zone", example), v1alpha1.Degraded, c.degraded)
			})
		})
	}
}

// A new child zone gets a copy of the records from its parent. shop is not created, because it is in another namespace, which
// the parent does not list in childNamespaces.
func TestChildZoneStartsWithForeignRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lab, shop = "lab." + example, "shop." + example
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Spec.AllowedNamespaces = []string{"*"} })
		w.create(zoneObject("zone", example), recordObject("ours.lab", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(editSettled)
		a.write(example, lab, "CNAME", "host.example.net") // not copied: the apex of a zone cannot have a CNAME
		a.write(example, "pc."+lab, "A", "192.0.2.7")
		a.write(example, "pc."+shop, "A", "192.0.2.8")
		w.create(zoneObject("lab", lab), tenant(zoneObject("shop", shop)))
		time.Sleep(editSettled)
		if got := a.records(lab); got != "ours A=192.0.2.1; pc A=192.0.2.7" {
			t.Errorf("the child zone has %q", got)
		}
		if got := a.records(shop); got != zoneAbsent {
			t.Errorf("a zone outside of childNamespaces has %q", got)
		}
		w.wantDegraded("lab.example.org CNAME, pc.lab.example.org A") // the child zone hides these records of the parent

		// The records are only copied once, and not again when the server loses the child zone.
		a.deleteRRset(lab, "pc."+lab, "A")
		a.withLock(func() { delete(a.zones, lab) })
		time.Sleep(editSettled)
		if got := a.records(lab); got != "ours A=192.0.2.1" {
			t.Errorf("a deleted record is back after a loss: %q", got)
		}
	})
}

// A child zone is deleted and created again. It gets both its archived records and those that were added to the parent in between.
func TestSecondSplitHidesNoName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lab = "lab." + example
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		w.create(zoneObject("zone", example), zoneObject("lab", lab))
		w.start()
		time.Sleep(editSettled)
		a.write(lab, "archived."+lab, "A", "192.0.2.7")
		w.delete(zoneObject("lab", lab))
		time.Sleep(time.Hour)
		a.write(example, "new."+lab, "A", "192.0.2.8")
		w.create(zoneObject("lab", lab))
		time.Sleep(editSettled)
		if got := a.records(lab); got != "archived A=192.0.2.7; new A=192.0.2.8" {
			t.Errorf("the child zone has %q", got)
		}
	})
}

func TestWrongKeyIsNotReportedAsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		a.withLock(func() { a.denied = true })
		c.withLock(func() { c.denied = true })
		time.Sleep(editSettled)
		w.wantCondition(zoneObject("zone", example), v1alpha1.Ready, "False NotServing", "2 of 2 servers refuse", "may still answer clients")
	})
}

func TestUnreachableServerReportsItsDeletion(t *testing.T) {
	server := &v1alpha1.DNSServer{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: new(metav1.Now())}}
	const zones = 1
	status := describe(server, nameserver.Health{}, errors.New("no route"), zones, time.Now())
	if c := meta.FindStatusCondition(status.Conditions, v1alpha1.Ready); c.Reason != ReasonInUse || !strings.Contains(c.Message, "no route") {
		t.Errorf("Ready is %+v", c)
	}
}
