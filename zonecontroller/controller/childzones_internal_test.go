package controller

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// tenant moves an object into the namespace "team".
func tenant[T client.Object](o T) T {
	o.SetNamespace("team")
	return o
}

// wantCondition checks the status, reason and message of a condition of an object in any namespace.
func (w *fixture) wantCondition(o client.Object, kind, want string, substrings ...string) {
	w.t.Helper()
	if err := w.api.Get(w.t.Context(), keyOf(o), o); err != nil {
		w.t.Fatal(err)
	}
	var conditions []metav1.Condition
	switch o := o.(type) {
	case *v1alpha1.DNSZone:
		conditions = o.Status.Conditions
	case *v1alpha1.DNSRecord:
		conditions = o.Status.Conditions
	}
	if got := reason(conditions, kind); got != want {
		w.t.Errorf("%s of %s is %q, want %q: %+v", kind, keyOf(o), got, want, conditions)
	}
	for _, c := range conditions {
		for _, text := range substrings {
			if c.Type == kind && !strings.Contains(c.Message, text) {
				w.t.Errorf("%s of %s has message %q, want %q in it", kind, keyOf(o), c.Message, text)
			}
		}
	}
}

// The order of creation does not matter, and the records are ready again after the child zone is deleted.
func TestRecordsHiddenByAChildZoneAreNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Spec.AllowedNamespaces = []string{"*"} })
		zone := zoneObject("zone", example)
		zone.Spec.ChildNamespaces = []string{"team"}
		www := recordObject("www", "zone", "A", "192.0.2.1")
		w.create(zone, www, recordObject("api", "zone", "A", "192.0.2.2"))
		w.start()
		time.Sleep(settled)
		w.wantCondition(www, v1alpha1.Ready, "True Answered")

		// A tenant's child zone hides the existing record www.
		child := tenant(zoneObject("child", "www.example.org"))
		w.create(child)
		time.Sleep(settled)
		w.wantCondition(child, v1alpha1.Ready, "True Serving")
		w.wantCondition(www, v1alpha1.Ready, "False HiddenByChildZone", "the zone www.example.org of DNSZone team/child", "on the same server")
		w.wantCondition(zone, v1alpha1.Ready, "True Serving") // a tenant must not block what waits for this zone
		w.wantCondition(zone, v1alpha1.Degraded, "True HiddenByChildZone", "www.example.org A", "DNSZone team/child")
		w.wantRecord("api-a", "True Answered")
		w.wantContent("api A=192.0.2.2; www A=192.0.2.1", a) // hidden records stay published

		// A record that is created after the child zone is hidden, too.
		late := recordObject("a.www", "zone", "A", "192.0.2.3")
		w.create(late)
		w.restart()
		time.Sleep(settled)
		w.wantCondition(late, v1alpha1.Ready, "False HiddenByChildZone")

		// Hidden records cause no repeated writes.
		before := len(w.stepsSoFar())
		time.Sleep(2 * resync)
		if len(w.stepsSoFar()) != before {
			t.Errorf("unexpected writes: %v", w.stepsSoFar()[before:])
		}

		w.delete(child)
		time.Sleep(settled)
		w.wantCondition(www, v1alpha1.Ready, "True Answered")
		w.wantCondition(late, v1alpha1.Ready, "True Answered")
		w.wantHealthyZone("zone")

		// A tenant hides its own record with its own child zone.
		change(w, zone, func(z *v1alpha1.DNSZone) { z.Spec.RecordNamespaces = []string{"team"} })
		guest := tenant(recordObject("guest", "zone", "A", "192.0.2.4"))
		guest.Spec.Zone.Namespace = "dns"
		guestZone := tenant(zoneObject("guest", "guest.example.org"))
		w.create(guest, guestZone)
		time.Sleep(settled)
		w.wantCondition(guest, v1alpha1.Ready, "False HiddenByChildZone")
		w.wantCondition(zone, v1alpha1.Ready, "True Serving") // the namespace only hides its own record
		w.delete(guestZone)

		// The status advises a delegation for a child zone that has none.
		w.create(zoneObject("b", "b.example.org"))
		time.Sleep(settled)
		w.wantCondition(zone, v1alpha1.Ready, "True Serving",
			`specify NS records for b.example.org with ["ns1.example.net"] here, as DNSZone dns/b has them`)

		// NS and DS records belong to the parent zone, even if one server has both zones.
		w.create(recordObject("b", "zone", "NS", "ns1.example.net."), recordObject("b", "zone", "DS", "12345 13 2 "+strings.Repeat("ab", 32)))
		time.Sleep(settled)
		w.wantRecord("b-ns", "True Answered")
		w.wantRecord("b-ds", "True Answered")
		if c := w.zone("zone").Status.Conditions[0]; c.Message != "all 1 servers serve it" {
			t.Errorf("%+v", c)
		}
	})
}
