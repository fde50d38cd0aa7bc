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

// selectServers changes the servers of the DNSZone zone, and waits.
func (w *fixture) selectServers(servers ...string) {
	w.t.Helper()
	change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) {
		z.Spec.ServerSelector = metav1.LabelSelector{
			MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "name", Operator: metav1.LabelSelectorOpIn, Values: servers}},
		}
	})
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

func TestTheLastCopyIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const all = "dhcp A=192.0.2.9; www A=192.0.2.1"
		w, a, c := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		time.Sleep(settled)
		w.selectServers("misspelled")
		time.Sleep(2 * orphanAfter)
		w.want(all, a, c)
		// Each string is the status and the reason of one of the zone's conditions.
		w.wantZone("zone", "False NoServers", "True Accepted", "True ServersFailing")

		w.selectServers("c")
		w.want(all, a, c)
		w.wantZone("zone", "False NoPrimary", "True Accepted", "True ServersFailing")

		b := w.server("b", v1alpha1.Primary)
		b.withLock(func() { b.up = false })
		w.selectServers("b")
		w.start()
		time.Sleep(settled)
		w.want(all, a, c)
		w.wantDegraded("until a selected primary serves it")

		b.withLock(func() { b.up = true })
		time.Sleep(2 * settled)
		w.want(all, b)
		w.want(zoneAbsent, a, c)
		w.wantZone("zone", "True Serving", "True Accepted", "False AsWished")
	})
}

func TestDeselectedPrimaryHandsOverRecordsWhenItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.selectServers("a")
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		a.write(example, "pc."+example, "A", "192.0.2.7")
		a.withLock(func() { a.up = false })
		b := w.server("b", v1alpha1.Primary)
		w.selectServers("b")
		w.want("www A=192.0.2.1", b)

		b.write(example, "pc."+example, "A", "192.0.2.8")
		a.withLock(func() { a.up = true })
		time.Sleep(2 * settled)
		w.want("dhcp A=192.0.2.9; pc A=192.0.2.8; www A=192.0.2.1", b)
		w.wantDegraded("pc.example.org A")

		// A write without values deletes the record.
		b.write(example, "dhcp."+example, "A") // dhcp was already copied to b, and is not copied again
		a.write(example, "pc."+example, "A")
		time.Sleep(2 * settled)
		w.want("pc A=192.0.2.8; www A=192.0.2.1", b)
		w.want(zoneAbsent, a)
	})
}

func TestMoveKeepsAConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		w.create(recordObject("dhcp", "zone", "A", "192.0.2.2"))
		time.Sleep(settled)
		w.selectServers("a")
		b := w.server("b", v1alpha1.Primary)
		w.selectServers("b")
		w.want("dhcp A=192.0.2.9; www A=192.0.2.1", b)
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
		w.want("dhcp A=192.0.2.9; www A=192.0.2.1", a)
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
		w.want("new A=192.0.2.2; www A=192.0.2.1", a)
	})
}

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
				w.start()
				a.withLock(func() { clear(a.zones) })
				time.Sleep(settled)
				w.wantRecord("www-a", "False "+want)
				w.want("dhcp A=192.0.2.9; www A=192.0.2.1", a, c)
				w.delete(www)
				time.Sleep(2 * settled)
				w.want("dhcp A=192.0.2.9", a, c)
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
		for _, value := range []string{"192.0.2.2", "192.0.2"} {
			change(w, recordObject("www", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{value} })
			time.Sleep(settled)
			w.want("www A=192.0.2.2", a)
		}
	})
}

// Release 857c088c had no checkpoints.
func TestInvalidEditKeepsTheRecordWithoutACheckpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		change(w, recordObject("www", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2"} })
		time.Sleep(settled)
		w.process.stop()
		if err := w.stored.DeleteAllOf(t.Context(), &corev1.ConfigMap{}, client.InNamespace("dns")); err != nil {
			t.Fatal(err)
		}
		a.withLock(func() { a.up = false })
		w.start()
		time.Sleep(settled)
		a.withLock(func() { a.up = true })
		time.Sleep(settled)
		w.want("www A=192.0.2.1", a, c)
	})
}

func TestRestoredObjectsStillOwnTheirRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		w.create(recordObject("old", "zone", "A", "192.0.2.2"), zoneObject("duplicate", example))
		time.Sleep(settled)
		w.forceDelete(zoneObject("zone", example), zoneObject("duplicate", example),
			recordObject("www", "zone", "A"), recordObject("old", "zone", "A"))

		w.create(restored(zoneObject("duplicate", example)))
		time.Sleep(time.Second)
		w.create(restored(zoneObject("zone", example)))
		w.start()
		time.Sleep(10 * time.Minute)
		w.start()
		time.Sleep(settled)
		w.want("old A=192.0.2.2; www A=192.0.2.1", a, c)
		w.wantZone("zone", "True Serving", "True Accepted", "True Restoring")
		w.wantFirst("duplicate", v1alpha1.ReasonDuplicateZone)

		w.create(restored(recordObject("www", "zone", "A", "192.0.2.3")))
		time.Sleep(settled)
		w.want("www A=192.0.2.3", a, c)
		w.wantZone("zone", "True Serving", "True Accepted", "False AsWished")

		w.delete(zoneObject("duplicate", example))
		w.delete(zoneObject("zone", example))
		time.Sleep(settled)
		var left corev1.ConfigMapList
		if err := w.stored.List(t.Context(), &left); err != nil || len(left.Items)+len(w.ledger) > 0 {
			t.Errorf("%d checkpoints and %d ledgers are left: %v", len(left.Items), len(w.ledger), err)
		}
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
				serialOfBackup := a.zones[example].serial()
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
				w.start()
				time.Sleep(settled)
				w.want("dhcp A=192.0.2.9; www A=192.0.2.1", a, b)
				w.wantZone("zone", "True Serving", "True Accepted", "False AsWished")
			})
		})
	}
}

func TestTheAdviceEndsADeletionThatWaitsForAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		c.withLock(func() { c.up = false })
		w.delete(zoneObject("zone", example))
		time.Sleep(settled)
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
		w.want("dhcp A=192.0.2.9; www A=192.0.2.1", a)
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
		w.want("www A=192.0.2.1", a)
		w.wantZone("zone", "True Serving", "True Accepted", "True Ledger")
		w.wantDegraded("exceeded quota")
	})
}

func TestSecondaryKeepsTheZoneWhenTheOnlyPrimaryIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, c := newServedFixture(t)
		primaryMeta := zoneObject("a", example).ObjectMeta // only for the name and the namespace
		w.delete(&v1alpha1.DNSServer{ObjectMeta: primaryMeta})
		time.Sleep(settled)
		w.want("www A=192.0.2.1", c)
		w.wantZone("zone", "False NoPrimary", "True Accepted", "True ServersFailing")
	})
}

func TestWrongNewAndMissingDNSSECKeysAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, c := newServedFixture(t)
		c.withLock(func() { c.ds = []string{"2 13 2 CD"} })
		change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
		time.Sleep(settled)
		w.wantZone("zone", "False NotServing", "True Accepted", "True ServersFailing")
		w.wantDegraded("dns/c is Failed: resolvers reject its answers")

		a.withLock(func() { a.ds = c.ds })
		time.Sleep(2 * settled)
		z := w.wantZone("zone", "True Serving", "True Accepted", "False AsWished")
		if z.Status.DSRecords[0] != c.ds[0] || !w.hasEvent(EventNewKeys) {
			t.Errorf("DS records %q, Events %q; want the new key in both", z.Status.DSRecords, w.events)
		}

		a.withLock(func() { a.ds = []string{} })
		a.write(example, "dhcp."+example, "A", "192.0.2.9")
		time.Sleep(settled)
		w.wantDegraded("dns/a is Failed: it does not sign")
	})
}

func TestNewKeysMustBeListedBeforeAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
		w.selectServers("a")
		b := w.server("b", v1alpha1.Primary)
		b.withLock(func() { b.ds = []string{"2 13 2 CD"} })
		w.selectServers("a", "b")
		w.selectServers("b")
		time.Sleep(time.Hour)
		w.want("www A=192.0.2.1", a, b)
		w.wantDegraded("sign with other keys")

		w.selectServers("a", "b")
		time.Sleep(300 * time.Second) // the zone's TTL
		w.selectServers("b")
		w.want(zoneAbsent, a)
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
		w.want("www A=192.0.2.1", a, b)
	})
}

func TestSecondariesAreReplacedInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, c := newServedFixture(t)
		c.withLock(func() { clear(c.zones) }) // without a restart
		time.Sleep(settled)
		w.want("www A=192.0.2.1", c)

		d := w.server("d", v1alpha1.Secondary)
		d.withLock(func() { d.up = false })
		w.selectServers("a", "d")
		w.want("www A=192.0.2.1", c)
		d.withLock(func() { d.up = true })
		time.Sleep(2 * settled)
		w.want(zoneAbsent, c)
	})
}

func TestLossOfARejectedZoneIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newServedFixture(t)
		w.selectServers("not a label")
		a.withLock(func() { clear(a.zones) })
		time.Sleep(settled)
		w.wantRecord("www-a", "False ZoneNotReady")
		if status := w.zone("zone").Status; status.Ready != "1/2" || status.Servers[0].State != v1alpha1.Failed {
			t.Errorf("the status is %+v, want a failed primary", status)
		}
	})
}
