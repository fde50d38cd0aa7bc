package controller

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Most tests begin with newServedFixture: the primary a and the secondary c serve the DNSZone "zone", with the DNSRecord "www-a" for
// www A=192.0.2.1. The method write of a server adds a record as another program would, so no object can restore that record.

// selectServers changes the servers of the DNSZone "zone", and waits.
func (w *fixture) selectServers(servers ...string) {
	w.t.Helper()
	change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting(servers...) })
	time.Sleep(settled)
}

func (w *fixture) wantDegraded(text string) {
	w.t.Helper()
	c := meta.FindStatusCondition(w.zone("zone").Status.Conditions, v1alpha1.Degraded)
	if c.Status != metav1.ConditionTrue || !strings.Contains(c.Message, text) {
		w.t.Errorf("Degraded is %+v, want %q", c, text)
	}
}

// forceDelete stops the controller, and deletes objects without their finalizers.
func (w *fixture) forceDelete(objects ...client.Object) {
	w.t.Helper()
	w.process.stop()
	for _, o := range objects {
		change(w, o, func(o client.Object) { o.SetFinalizers(nil) })
		w.delete(o)
	}
}

// restored returns an object as it is created from a backup, or from Git.
func restored[T client.Object](o T) T {
	o.SetUID(o.GetUID() + "-restored")
	return o
}

// Deselected servers keep the zone until a selected primary serves it, however long that takes.
func TestTheLastCopyIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const all = "dhcp A=192.0.2.9; www A=192.0.2.1"
		w, a, c := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		time.Sleep(settled)
		w.selectServers("misspelled")
		time.Sleep(2 * orphanAfter)
		w.wantContent(all, a, c)
		w.wantZone("zone", zoneConditions{ready: "False NoServers", accepted: "True Accepted", degraded: "True ServersFailing"})

		w.selectServers("c")
		w.wantContent(all, a, c)
		w.wantZone("zone", zoneConditions{ready: "False NoPrimary", accepted: "True Accepted", degraded: "True ServersFailing"})

		b := w.server("b", v1alpha1.Primary)
		b.goDown()
		w.selectServers("b")
		w.restart()
		time.Sleep(settled)
		w.wantContent(all, a, c)
		w.wantDegraded("until a selected primary serves it")

		b.comeUp()
		time.Sleep(2 * settled)
		w.wantContent(all, b)
		w.wantContent(zoneAbsent, a, c)
		w.wantHealthyZone("zone")
	})
}

func TestDeselectedPrimaryHandsOverRecordsWhenItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.selectServers("a")
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		a.write(example, "pc."+example, "A", "192.0.2.7")
		a.goDown()
		b := w.server("b", v1alpha1.Primary)
		w.selectServers("b")
		w.wantContent("www A=192.0.2.1", b)

		// When a returns, dhcp is copied to b. pc has other values on b, which blocks the move.
		b.write(example, "pc."+example, "A", "192.0.2.8")
		a.comeUp()
		time.Sleep(2 * settled)
		w.wantContent("dhcp A=192.0.2.9; pc A=192.0.2.8; www A=192.0.2.1", b)
		w.wantDegraded("pc.example.org A")

		// Deleting pc on a resolves the conflict, so that the move ends.
		b.deleteRRset(example, "dhcp."+example, "A") // dhcp was already copied to b, and is not copied again
		a.deleteRRset(example, "pc."+example, "A")
		time.Sleep(2 * settled)
		w.wantContent("pc A=192.0.2.8; www A=192.0.2.1", b)
		w.wantContent(zoneAbsent, a)
	})
}

// A DNSRecord that conflicts with another program's record does not replace it when the zone moves to a new primary.
func TestMoveKeepsAConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		w.create(recordObject("dhcp", "zone", "A", "192.0.2.2"))
		time.Sleep(settled)
		w.selectServers("a")
		b := w.server("b", v1alpha1.Primary)
		w.selectServers("b")
		w.wantContent("dhcp A=192.0.2.9; www A=192.0.2.1", b)
		w.wantRecord("dhcp-a", "False Conflict")
	})
}

func TestServerThatIsLoadingKeepsAConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.selectServers("a")
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		w.create(recordObject("dhcp", "zone", "A", "192.0.2.2"))
		time.Sleep(settled)
		a.withLock(func() { a.loading = true })
		time.Sleep(settled)
		w.wantContent("dhcp A=192.0.2.9; www A=192.0.2.1", a)
		w.wantRecord("dhcp-a", "False Conflict")
	})
}

func TestEditDuringOurUpdateIsReverted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.selectServers("a")
		a.withLock(func() {
			a.refuses = func(backend.Change) error { // refuses nothing, but edits the zone once, in the middle of our update
				z, edited := a.zones[example], rrset("www."+example, "A", "192.0.2.66")
				z.sets[edited.Key] = edited
				a.refuses = nil
				z.setSerial(z.serial() + 2) // for both updates
				return nil
			}
		})
		w.create(recordObject("new", "zone", "A", "192.0.2.2"))
		time.Sleep(5 * time.Second)
		w.wantContent("new A=192.0.2.2; www A=192.0.2.1", a)
	})
}

// After a refused edit, the former record stays published until its DNSRecord is deleted, even if the controller restarts and the primary
// loses the zone. The keys of the table are the reasons for the refusal.
func TestRefusedEditsKeepTheRecord(t *testing.T) {
	for want, edit := range map[string]func(*v1alpha1.DNSRecord){
		"Conflict":     func(r *v1alpha1.DNSRecord) { r.Spec.Name = "dhcp" },
		"ZoneNotFound": func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "misspelled" },
		"ZonesOwn": func(r *v1alpha1.DNSRecord) {
			r.Spec.Name = "@"
			r.Spec.Type = "NS"
			r.Spec.Values = []string{"ns.example.net"}
		},
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, c := newServedFixture(t)
				a.write(example, "dhcp."+example, "A", "192.0.2.9")
				www := recordObject("www", "zone", "A")
				change(w, www, edit)
				time.Sleep(settled)
				w.restart()
				a.loseZones()
				time.Sleep(settled)
				w.wantRecord("www-a", "False "+want)
				w.wantContent("dhcp A=192.0.2.9; www A=192.0.2.1", a, c)
				w.delete(www)
				time.Sleep(2 * settled)
				w.wantContent("dhcp A=192.0.2.9", a, c)
			})
		})
	}
}

// BIND responds with SERVFAIL to an RRset with too many records, which does not keep it from accepting the others.
func TestInvalidEditKeepsTheRecordWhileAnotherFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		a.withLock(func() {
			a.refuses = func(c backend.Change) error {
				if c.Key().Type == "TXT" {
					return &backend.Error{Kind: backend.Temporary, Err: errors.New("SERVFAIL")}
				}
				return nil
			}
		})
		w.create(recordObject("many", "zone", "TXT", "text"))
		for _, value := range []string{"192.0.2.2", "192.0.2"} { // a valid edit, then an invalid one
			change(w, recordObject("www", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{value} })
			time.Sleep(settled)
			w.wantContent("www A=192.0.2.2", a)
		}
	})
}

// Release 857c088c had no checkpoints. Deleting their ConfigMaps simulates an upgrade from it.
func TestInvalidEditKeepsTheRecordWithoutACheckpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		change(w, recordObject("www", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2"} })
		time.Sleep(settled)
		w.process.stop()
		if err := w.stored.DeleteAllOf(t.Context(), &corev1.ConfigMap{}, client.InNamespace("dns")); err != nil {
			t.Fatal(err)
		}
		a.goDown()
		w.restart()
		time.Sleep(settled)
		a.comeUp()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a, c)
	})
}

func TestRestoredObjectsStillOwnTheirRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		w.create(recordObject("old", "zone", "A", "192.0.2.2"), zoneObject("duplicate", example))
		time.Sleep(settled)
		w.forceDelete(zoneObject("zone", example), zoneObject("duplicate", example),
			recordObject("www", "zone", "A"), recordObject("old", "zone", "A"))

		// The duplicate is restored first, and so is the older object now. The DNSRecords are still missing.
		w.create(restored(zoneObject("duplicate", example)))
		time.Sleep(time.Second)
		w.create(restored(zoneObject("zone", example)))
		w.restart()
		time.Sleep(10 * time.Minute)
		w.restart()
		time.Sleep(settled)
		w.wantContent("old A=192.0.2.2; www A=192.0.2.1", a, c)
		w.wantZone("zone", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "True Restoring"})
		w.wantFirstReason("duplicate", v1alpha1.ReasonDuplicateZone)

		// One DNSRecord arrives with a new value. The other one stays missing, and counts as deleted an hour later, despite a restart.
		w.create(restored(recordObject("www", "zone", "A", "192.0.2.3")))
		time.Sleep(awaitRecords - time.Minute)
		w.wantContent("old A=192.0.2.2; www A=192.0.2.3", a, c)
		w.restart()
		time.Sleep(time.Minute + settled)
		w.wantContent("www A=192.0.2.3", a, c)
		w.wantHealthyZone("zone")

		w.delete(zoneObject("duplicate", example))
		w.delete(zoneObject("zone", example))
		time.Sleep(settled)
		w.wantNothingStored()
	})
}

// Without the status, only the checkpoint shows that the primary has lost records.
func TestAPrimaryIsRestoredTogetherWithTheObjects(t *testing.T) {
	for _, role := range []v1alpha1.Role{v1alpha1.Primary, v1alpha1.Secondary} {
		t.Run("beside a "+string(role), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				a, b := w.server("a", v1alpha1.Primary), w.server("b", role)
				w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
				w.start()
				time.Sleep(settled)
				serialOfBackup := a.copyOf(example).serial()
				a.write(example, "dhcp."+example, "A", "192.0.2.9")
				if role == v1alpha1.Primary {
					b.write(example, "dhcp."+example, "A", "192.0.2.9")
				}
				time.Sleep(settled)

				w.forceDelete(zoneObject("zone", example))
				a.withLock(func() {
					delete(a.zones[example].sets, backend.Key{Name: "dhcp." + example, Type: "A"})
					a.zones[example].setSerial(serialOfBackup)
				})
				w.create(restored(zoneObject("zone", example)))
				w.restart()
				time.Sleep(settled)
				w.wantContent("dhcp A=192.0.2.9; www A=192.0.2.1", a, b)
				w.wantHealthyZone("zone")
			})
		})
	}
}

// While a deletion waits for a server that is down, the status suggests a patch. It ends the deletion, and no record is lost.
func TestTheAdviceEndsADeletionThatWaitsForAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		c.goDown()
		w.delete(zoneObject("zone", example))
		time.Sleep(settled)
		// Apply the patch from the kubectl command in the status.
		ready := meta.FindStatusCondition(w.zone("zone").Status.Conditions, v1alpha1.Ready)
		_, patch, _ := strings.Cut(ready.Message, "--patch=")
		change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) {
			if err := json.Unmarshal([]byte(strings.Trim(patch, "'`")), z); err != nil {
				t.Fatal(err)
			}
		})
		time.Sleep(settled)
		w.create(restored(zoneObject("zone", example)))
		time.Sleep(settled)
		w.wantContent("dhcp A=192.0.2.9; www A=192.0.2.1", a)
	})
}

func TestCheckpointFailureDoesNotBlockPublishing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		w.stored = interceptor.NewClient(w.stored, interceptor.Funcs{
			Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
				return errors.New("exceeded quota")
			},
		})
		a := w.server("a", v1alpha1.Primary)
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a)
		w.wantZone("zone", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "True Ledger"})
		w.wantDegraded("exceeded quota")
	})
}

func TestSecondaryKeepsTheZoneWhenTheOnlyPrimaryIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, c := newServedFixture(t)
		w.delete(serverNamed("a"))
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", c)
		w.wantZone("zone", zoneConditions{ready: "False NoPrimary", accepted: "True Accepted", degraded: "True ServersFailing"})
	})
}

func TestWrongNewAndMissingDNSSECKeysAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		// Wrong keys: the secondary has other keys than its primary.
		c.withLock(func() { c.ds = []string{"2 13 2 CD"} })
		change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
		time.Sleep(settled)
		w.wantZone("zone", zoneConditions{ready: "False NotServing", accepted: "True Accepted", degraded: "True ServersFailing"})
		w.wantDegraded("dns/c is Failed: resolvers reject its answers")

		// New keys: the primary gets them, too.
		a.withLock(func() { a.ds = c.ds })
		time.Sleep(2 * settled)
		w.wantDegraded("resolvers that validate reject the zone")
		w.acceptNewKeys()
		time.Sleep(settled)
		z := w.wantHealthyZone("zone")
		if z.Status.DSRecords[0] != c.ds[0] || !w.hasEvent(EventNewKeys) {
			t.Errorf("DS records %q, Events %q; want the new key in both", z.Status.DSRecords, w.eventsSoFar())
		}

		// Missing keys. The write changes the serial, so that the controller reads the primary again.
		a.withLock(func() { a.ds = []string{} })
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		time.Sleep(settled)
		w.wantDegraded("dns/a is Failed: it does not sign")
	})
}

// A signed zone only leaves its former primary if the status had listed the keys of the new primary for one TTL before the move.
func TestNewKeysMustBeListedBeforeAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
		w.selectServers("a")
		b := w.server("b", v1alpha1.Primary)
		b.withLock(func() { b.ds = []string{"2 13 2 CD"} })

		// a is deselected before the status has listed the keys of b for one TTL. Waiting afterwards does not help.
		w.selectServers("a", "b")
		w.selectServers("b")
		time.Sleep(time.Hour)
		w.wantContent("www A=192.0.2.1", a, b)
		w.wantDegraded("sign with other keys")

		w.selectServers("a", "b")
		time.Sleep(300 * time.Second) // the zone's TTL
		w.selectServers("b")
		w.wantContent(zoneAbsent, a)
		if ds := w.zone("zone").Status.DSRecords; !slices.Equal(ds, b.ds) {
			t.Errorf("the DS records are %q, want only %q", ds, b.ds)
		}
	})
}

func TestPromotedServerGetsItsOwnKeysLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
		w.selectServers("a")
		b := w.server("b", v1alpha1.Primary)
		// Shortly after its promotion, b reports the DS record of a new key.
		time.AfterFunc(3*time.Second, func() { b.withLock(func() { b.ds = []string{"2 13 2 CD"} }) })
		w.selectServers("b")
		// The former primary a keeps the zone, because b now signs with other keys.
		w.wantContent("www A=192.0.2.1", a, b)
	})
}

// A secondary that loses the zone gets it again. When it is deselected, it keeps the zone until its replacement is up.
func TestSecondariesAreReplacedInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, c := newServedFixture(t)
		c.loseZones() // without a restart
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", c)

		d := w.server("d", v1alpha1.Secondary)
		d.goDown()
		w.selectServers("a", "d")
		w.wantContent("www A=192.0.2.1", c)
		d.comeUp()
		time.Sleep(2 * settled)
		w.wantContent(zoneAbsent, c)
	})
}

func TestLossOfARejectedZoneIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.selectServers("not a label") // makes the selector invalid
		a.loseZones()
		time.Sleep(settled)
		w.wantRecord("www-a", "False ZoneNotReady")
		if status := w.zone("zone").Status; status.Ready != "1/2" || status.Servers[0].State != v1alpha1.Failed {
			t.Errorf("the status is %+v, want a failed primary", status)
		}
	})
}
