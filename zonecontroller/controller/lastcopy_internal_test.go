package controller

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/edittest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func TestForeignRecordsSurviveAKillDuringDeletion(t *testing.T) {
	killed := true // false once the process finishes before the step
	for step := 1; killed; step++ {
		synctest.Test(t, func(t *testing.T) {
			killed = false // also ends the loop if this run is aborted
			w, a, _ := newServedFixture(t)
			a.write(example, "dhcp."+example, "A", "192.0.2.99")
			w.process.stop()
			zone := zoneObject("zone", example)
			w.delete(zone)
			w.startAndKill(step, afterStep)
			time.Sleep(time.Second)
			killed = w.process.dead()
			w.restart()
			time.Sleep(editSettled)
			w.wantContent(zoneAbsent, a)

			// A new DNSZone with the same name gets the foreign record back from the archive.
			zone.UID = "again"
			w.create(zone)
			time.Sleep(editSettled)
			w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", a)
		})
	}
}

func TestZoneStaysWhileTheArchiveFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.99")
		time.Sleep(editSettled)

		// This is the name of the archive's index. Without data, it cannot be read.
		damaged := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "spokedns-archive"}}
		if err := w.stored.Create(t.Context(), damaged); err != nil {
			t.Fatal(err)
		}
		a.withLock(func() { delete(a.zones, example) }) // a lost zone does not wait for the archive
		w.restart()
		time.Sleep(editSettled)
		w.delete(zoneObject("zone", example)) // the deletion must wait, because dhcp cannot be archived
		time.Sleep(editSettled)
		w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", a)
	})
}

func TestAnArchivedZoneDoesNotWaitForASecondary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.99")
		time.Sleep(editSettled)

		// Deleting the only primary archives dhcp. Its empty replacement gets the record while the secondary is still down.
		b.goDown()
		w.delete(serverNamed("a"))
		time.Sleep(editSettled)
		a = w.server("a", v1alpha1.Primary)
		time.Sleep(settled)
		w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", a)
	})
}

func TestASignedZoneWaitsForThePolicyOfItsNewObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, _ := newServedFixture(t)
		sign := func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" }
		change(w, zoneObject("zone", example), sign)
		time.Sleep(editSettled)
		w.create(zoneObject("renamed", example))
		w.delete(zoneObject("zone", example))
		time.Sleep(editSettled)
		if got := w.zone("zone").Status.Servers[0].Message; !strings.Contains(got, `spec.dnssecPolicy to "default"`) {
			t.Errorf("the status says %q", got)
		}
		change(w, zoneObject("renamed", example), sign)
		time.Sleep(editSettled)
		if status := w.zone("renamed").Status; len(status.DSRecords) == 0 {
			t.Errorf("the new object has no signed zone: %+v", status)
		}
	})
}

func TestFormerMachineIsReadWhenItIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newEditFixture(t, readSchemas(t), readSetup(t))
		// The DNSServer inner moves to the empty machine spare, while its former machine (192.0.2.4) is down.
		inner := w.servers["inner"]
		inner.goDown()
		change(w.fixture, serverNamed("inner"), func(s *v1alpha1.DNSServer) {
			s.Spec.Address, s.Spec.Control.Knot.Socket = "spare:53", "/run/spare"
		})
		time.Sleep(editSettled)
		w.restart()
		time.Sleep(editSettled)
		if got := w.complaints(); !strings.Contains(got, "former spec.address 192.0.2.4 cannot be read") {
			t.Errorf("the statuses say %q", got)
		}
		inner.comeUp()
		time.Sleep(formerRetry + settled)
		w.checkStatus(edittest.Edit{Operation: replaceMachine}) // spare has the foreign record now
		if got := w.complaints(); got != "" {
			t.Errorf("the statuses say %q", got)
		}
	})
}

func TestHeldRecordsCanBeRemovedOnPurpose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newEditFixture(t, readSchemas(t), readSetup(t))
		zone := zoneObject("public", example)
		// A namespace without DNSRecords and a removed policy look like mistakes, so records and signatures are kept.
		change(w.fixture, zone, func(z *v1alpha1.DNSZone) { z.Spec.RecordNamespaces, z.Spec.DNSSECPolicy = []string{"other"}, "" })
		time.Sleep(editSettled)
		w.wantFirstReason("public", ReasonHeld)

		// An empty list and the policy "none" are explicit.
		change(w.fixture, zone, func(z *v1alpha1.DNSZone) { z.Spec.RecordNamespaces, z.Spec.DNSSECPolicy = nil, "none" })
		time.Sleep(editSettled)
		w.wantFirstReason("public", ReasonServing)
		wantRemoved := []string{"first example.org app A=203.0.113.5", "first example.org signatures"} // server, zone and record
		if kept := lacking(wantRemoved, w.lost()); len(kept) > 0 {
			t.Errorf("%q are still answered", kept)
		}
	})
}
