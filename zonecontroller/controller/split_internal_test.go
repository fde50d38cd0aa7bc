package controller

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

const labZone, labPC = "lab." + example, "pc.lab." + example

// newSplitFixture has a child zone that has got another program's record from its parent zone.
func newSplitFixture(t *testing.T) (*fixture, *fakeServer) {
	t.Helper()
	w := newFixture(t)
	a := w.server("a", v1alpha1.Primary)
	w.create(zoneObject("zone", example))
	w.start()
	time.Sleep(editSettled)
	a.write(example, labPC, "A", "192.0.2.7")
	w.create(zoneObject("lab", labZone))
	time.Sleep(editSettled)
	return w, a
}

func TestUndoingASplitKeepsTheLatestRecords(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*fakeServer)
		want  string
	}{
		"the split is completed": {func(a *fakeServer) { a.deleteRRset(example, labPC, "A") }, "pc.lab A=192.0.2.7"},
		"changed in the child":   {func(a *fakeServer) { a.write(labZone, labPC, "A", "192.0.2.8") }, "pc.lab A=192.0.2.8"},
		"changed in the parent":  {func(a *fakeServer) { a.write(example, labPC, "A", "192.0.2.9") }, "pc.lab A=192.0.2.9"},
		"lost in the child":      {func(a *fakeServer) { a.withLock(func() { delete(a.zones, labZone) }) }, "pc.lab A=192.0.2.7"},
		"a CNAME in the child": {func(a *fakeServer) {
			a.deleteRRset(labZone, labPC, "A")
			a.write(labZone, labPC, "CNAME", "host.example.net")
		}, "pc.lab CNAME=host.example.net"},
	} {
		for _, child := range []string{"lab", "renamed"} {
			t.Run(name+", "+child, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, a := newSplitFixture(t)
					c.event(a)
					w.restart()
					time.Sleep(editSettled)
					if child != "lab" {
						w.create(zoneObject(child, labZone))
						w.deleteZone("lab")
					}
					w.deleteZone(child)
					w.wantContent(c.want, a)
					w.wantHealthyZone("zone")
				})
			})
		}
	}
}

func TestASecondSplitGetsNoOutdatedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a := newSplitFixture(t)
		a.write(labZone, "released."+labZone, "A", "192.0.2.6")
		w.deleteZone("lab")
		a.deleteRRset(example, "released."+labZone, "A")
		a.write(example, labPC, "A", "192.0.2.8")
		w.create(restored(zoneObject("lab", labZone)))
		time.Sleep(editSettled)
		if got := a.records(labZone); got != "pc A=192.0.2.8" {
			t.Errorf("the child zone has %q", got)
		}
	})
}

func TestARenamedChildZoneKeepsTheDNSRecordsOfItsParent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.create(recordObject("app.lab", "zone", "A", "192.0.2.5"))
		time.Sleep(editSettled)
		w.create(zoneObject("lab", labZone))
		time.Sleep(editSettled)
		w.create(zoneObject("renamed", labZone))
		w.deleteZone("lab")
		if got := a.records(labZone); got != "app A=192.0.2.5" {
			t.Errorf("the child zone has %q", got)
		}
		w.wantHealthyZone("renamed")
	})
}
