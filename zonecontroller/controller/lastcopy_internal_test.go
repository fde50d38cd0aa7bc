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

// In a served fixture, the DNSZone "zone" with the record www is on the primary "a" and on a secondary. The tests write the record dhcp
// directly to the primary, as another program would. No object has that foreign record, so its last copy must be archived.

// The controller is killed after step 1 of a deletion, in the next run after step 2, and so on.
func TestForeignRecordsSurviveAKillDuringDeletion(t *testing.T) {
	killed := true // false once the process finishes before the step
	for step := 1; killed; step++ {
		synctest.Test(t, func(t *testing.T) {
			killed = false // also ends the loop if this run is aborted
			w, primary, _ := newServedFixture(t)
			primary.write(example, "dhcp."+example, "A", "192.0.2.99")
			w.process.stop()
			zone := zoneObject("zone", example)
			w.delete(zone)
			w.startAndKill(step, afterStep)
			time.Sleep(time.Second)
			killed = w.process.dead()
			w.restart()
			time.Sleep(editSettled)
			w.wantContent(zoneAbsent, primary)

			// A new DNSZone with the same name gets the foreign record back from the archive.
			zone.UID = "again"
			w.create(zone)
			time.Sleep(editSettled)
			w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", primary)
		})
	}
}

func TestZoneStaysWhileTheArchiveFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, _ := newServedFixture(t)
		primary.write(example, "dhcp."+example, "A", "192.0.2.99")
		time.Sleep(editSettled)

		// This is the name of the archive's index. Without data, it cannot be read.
		damaged := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "spokedns-archive"}}
		if err := w.stored.Create(t.Context(), damaged); err != nil {
			t.Fatal(err)
		}

		// The primary loses the zone. It is restored from the secondary, although the archive cannot be read.
		primary.withLock(func() { delete(primary.zones, example) })
		w.restart()
		time.Sleep(editSettled)

		w.delete(zoneObject("zone", example)) // the deletion must wait, because dhcp cannot be archived
		time.Sleep(editSettled)
		w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", primary)
	})
}

func TestAnArchivedZoneDoesNotWaitForASecondary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, secondary := newServedFixture(t)
		primary.write(example, "dhcp."+example, "A", "192.0.2.99")
		time.Sleep(editSettled)

		// Deleting the only primary archives dhcp. Its empty replacement gets the record while the secondary is still down.
		secondary.goDown()
		w.delete(serverNamed("a"))
		time.Sleep(editSettled)
		primary = w.server("a", v1alpha1.Primary)
		time.Sleep(settled)
		w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", primary)
	})
}

// The DNSZone of a signed zone is replaced by one without a DNSSEC policy. The handover waits until the new object has the policy, too.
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

// If a DNSServer gets another address, the foreign records are copied from its former machine as soon as that can be read.
// The objects of this test and the next are in testdata/edits.yaml.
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
		removed := w.lost()
		if kept := lacking(wantRemoved, removed); len(kept) > 0 {
			t.Errorf("%q are still answered", kept)
		}
	})
}
