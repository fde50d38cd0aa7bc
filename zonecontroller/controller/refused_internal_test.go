package controller

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// goneAfter waits until a DNSServer is deleted, and returns how long that took. It fails the test after twice orphanAfter.
func (w *fixture) goneAfter(name string) time.Duration {
	w.t.Helper()
	start := time.Now()
	var s v1alpha1.DNSServer
	for time.Since(start) < 2*orphanAfter {
		if err := w.api.Get(w.t.Context(), types.NamespacedName{Namespace: "dns", Name: name}, &s); apierrors.IsNotFound(err) {
			return time.Since(start)
		}
		time.Sleep(time.Second)
	}
	w.t.Errorf("%s was not deleted: %+v", name, s.Status)
	return time.Since(start)
}

// An invalid selector makes the controller reject a zone, and then the DNSServer b is deleted. If b may have the zone, its deletion waits
// for orphanAfter, and published records are kept.
func TestRejectedZoneDoesNotBlockServerDeletion(t *testing.T) {
	for name, c := range map[string]struct {
		atStart, atDeletion func(*fakeServer) // change the server b
		minWait, maxWait    time.Duration
		wantRecords         string
	}{
		"unreachable at first": {
			atStart:     func(s *fakeServer) { s.up = false },
			atDeletion:  func(s *fakeServer) { s.up = true },
			maxWait:     settled,
			wantRecords: zoneAbsent,
		},
		"permanently unreachable": {
			atStart:     func(s *fakeServer) { s.up = false },
			atDeletion:  func(*fakeServer) {},
			minWait:     orphanAfter,
			maxWait:     orphanAfter + time.Minute,
			wantRecords: zoneAbsent,
		},
		"published": {
			atStart:     func(*fakeServer) {},
			atDeletion:  func(*fakeServer) {},
			minWait:     orphanAfter,
			maxWait:     orphanAfter + time.Minute,
			wantRecords: "www A=192.0.2.1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
				b.withLock(func() { c.atStart(b) })
				z := zoneObject("zone", example)
				w.create(z, recordObject("www", "zone", "A", "192.0.2.1"))
				w.start()
				time.Sleep(settled)
				change(w, z, func(z *v1alpha1.DNSZone) {
					z.Spec.ServerSelector = metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "a", Operator: "Like"}}}
				})
				time.Sleep(settled)
				w.wantZone("zone", zoneConditions{ready: "False NotAccepted", accepted: "False InvalidSelector", degraded: "none"})
				b.withLock(func() { c.atDeletion(b) })
				w.delete(serverNamed("b"))
				if took := w.goneAfter("b"); took < c.minWait || took > c.maxWait {
					t.Errorf("the DNSServer was deleted after %s, want from %s to %s", took, c.minWait, c.maxWait)
				}
				w.wantContent("www A=192.0.2.1", a)
				w.wantContent(c.wantRecords, b)
			})
		})
	}
}

// The DNSZone "namesake" has the name of the catalog zone. Whichever of the two is on the primary a first keeps the name, and the other
// one reports the owner.
func TestCatalogAndZoneWithOneNameAreNotMerged(t *testing.T) {
	wantMessage := func(t *testing.T, conditions []metav1.Condition, kind string, parts ...string) {
		t.Helper()
		for _, c := range conditions {
			for _, part := range parts {
				if c.Type == kind && !strings.Contains(c.Message, part) {
					t.Errorf("%s: %s; want %q", kind, c.Message, part)
				}
			}
		}
	}
	namesake := func() *v1alpha1.DNSZone {
		z := zoneObject("namesake", catalogZone)
		z.Spec.ServerSelector = selecting("a")
		return z
	}

	t.Run("the catalog exists first", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t)
			a := w.server("a", v1alpha1.Primary)
			c := w.catalogSecondary("c", a)
			w.create(zoneObject("zone", example))
			w.start()
			time.Sleep(settled)
			before := a.records(catalogZone)
			w.create(namesake(), recordObject("www", "namesake", "A", "192.0.2.1"))
			time.Sleep(settled)
			z := w.wantZone("namesake", zoneConditions{ready: "False NotAccepted", accepted: "False DuplicateZone", degraded: "none"})
			wantMessage(t, z.Status.Conditions, v1alpha1.Accepted, catalogZone, "DNSServer dns/c", "is on dns/a", "spec.control.catalog.zone")
			if got := a.records(catalogZone); got != before {
				t.Errorf("the catalog zone was %q and is %q", before, got)
			}
			w.wantContent(zoneEmpty, a, c)
		})
	})

	t.Run("the zone exists first", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t)
			a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
			z, member := namesake(), zoneObject("zone", example)
			w.create(z, recordObject("www", "namesake", "A", "192.0.2.1"))
			w.start()
			time.Sleep(settled)
			w.catalogSecondary("c", a, b)
			w.create(member)
			time.Sleep(settled)
			w.wantHealthyZone("namesake")
			got := w.wantZone("zone", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "True ServersFailing"})
			wantMessage(t, got.Status.Conditions, v1alpha1.Degraded, "catalog zone "+catalogZone, "dns/a", "DNSZone dns/namesake")

			// The namesake is only on a, so the catalog zone on b can list the member.
			change(w, member, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting("b", "c") })
			time.Sleep(settled)
			if got := a.records(catalogZone); got != "www A=192.0.2.1" || !b.lists(example) {
				t.Errorf("a has %q, b lists it: %t", got, b.lists(example))
			}

			// Without the namesake, a gets the catalog zone, too.
			w.delete(z)
			change(w, member, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting("a", "b", "c") })
			time.Sleep(time.Minute)
			if !a.lists(example) {
				t.Error("the name is free, and the catalog zone is not written")
			}
			w.wantHealthyZone("zone")
		})
	})
}
