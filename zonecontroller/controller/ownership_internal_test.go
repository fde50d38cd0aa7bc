package controller

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// newRetainedFixture has a zone with www, vpn and another program's record on a server, and no objects but the DNSServer.
func newRetainedFixture(t *testing.T) (*fixture, *fakeServer) {
	t.Helper()
	w := newFixture(t)
	a := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Spec.AllowedNamespaces = []string{"*"} })
	zone := zoneObject("zone", example)
	zone.Spec.DeletionPolicy = v1alpha1.Retain
	objects := []client.Object{zone, recordObject("www", "zone", "A", "192.0.2.1"), recordObject("vpn", "zone", "A", "192.0.2.2")}
	w.create(objects...)
	w.start()
	time.Sleep(editSettled)
	a.write(example, "pc."+example, "A", "192.0.2.7")
	for _, o := range objects {
		w.delete(o)
		time.Sleep(editSettled)
	}
	return w, a
}

// Whatever its name and namespace are, the next DNSZone replaces what it requests at once, and deletes the rest after the wait.
func TestTheNextDNSZoneContinuesARetainedZone(t *testing.T) {
	for name, next := range map[string]func() (zone, www client.Object){
		"the same name": func() (_, _ client.Object) {
			return restored(zoneObject("zone", example)), restored(recordObject("www", "zone", "A", "192.0.2.3"))
		},
		"another name": func() (_, _ client.Object) {
			return zoneObject("next", example), recordObject("www", "next", "A", "192.0.2.3")
		},
		"another namespace": func() (_, _ client.Object) {
			return tenant(zoneObject("next", example)), tenant(recordObject("www", "next", "A", "192.0.2.3"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a := newRetainedFixture(t)
				zone, www := next()
				w.create(zone, www)
				time.Sleep(awaitRecords - time.Minute)
				w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.3", a)
				w.wantCondition(zone, v1alpha1.Degraded, "True Restoring", "dns/vpn-a")
				time.Sleep(2 * time.Minute)
				w.wantContent("pc A=192.0.2.7; www A=192.0.2.3", a)
				w.wantCondition(zone, v1alpha1.Degraded, "False AsWished")

				a.deleteRRset(example, "pc."+example, "A") // it would be archived
				w.delete(zone)
				time.Sleep(editSettled)
				w.wantNothingStored()
			})
		})
	}
}

// A DNSRecord that returns with a misspelled zone keeps its record, and the zone does not wait for it.
func TestADNSRecordWithAnotherZoneIsNotMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a := newRetainedFixture(t)
		w.create(restored(zoneObject("zone", example)),
			restored(recordObject("www", "zone", "A", "192.0.2.1")), restored(recordObject("vpn", "znoe", "A", "192.0.2.2")))
		time.Sleep(settled)
		w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.1", a)
		w.wantHealthyZone("zone")
	})
}

func TestARetainedZoneIsContinuedDespiteACrash(t *testing.T) {
	const steps = 10 // more than the first reconciliation needs
	for step := 1; step <= steps; step += sampletest.Stride() {
		t.Run(fmt.Sprint("after step ", step), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a := newRetainedFixture(t)
				w.process.stop()
				w.create(zoneObject("next", example), recordObject("www", "next", "A", "192.0.2.3"))
				w.startAndKill(step, afterStep)
				time.Sleep(editSettled)
				w.restart()
				time.Sleep(editSettled)
				w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.3", a)
			})
		})
	}
}

func TestARetainedZoneOnAnotherServerIsLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a := newRetainedFixture(t)
		b := w.server("b", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Spec.Address = "192.0.2.2" })
		next := zoneObject("next", example)
		next.Spec.ServerSelector.MatchLabels = map[string]string{"name": "b"}
		w.create(next)
		time.Sleep(editSettled)
		w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.1", a)
		w.wantContent("", b)
		w.wantHealthyZone("next")
	})
}

func (w *fixture) wantNothingStored() {
	w.t.Helper()
	var left corev1.ConfigMapList
	if err := w.stored.List(w.t.Context(), &left); err != nil || len(left.Items)+len(w.ledger) > 0 {
		w.t.Errorf("%d ConfigMaps and %d ledgers are left: %v", len(left.Items), len(w.ledger), err)
	}
}
