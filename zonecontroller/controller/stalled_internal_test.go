package controller

import (
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func TestOnlyAnObjectThatMustBeEditedIsStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		w.server("a", v1alpha1.Primary)
		wrongZone := zoneObject("wrong", "wrong.example")
		wrongZone.Spec.ServerSelector.MatchExpressions = []metav1.LabelSelectorRequirement{{Key: "a", Operator: "Near"}}
		wrongRecord := recordObject("www", "zone", "A", "no address")
		w.create(zoneObject("zone", example), wrongZone, wrongRecord, recordObject("early", "later", "A", "192.0.2.1"))
		w.start()
		expectStalled := func(want bool) {
			t.Helper()
			time.Sleep(settled)
			for _, conditions := range [][]metav1.Condition{w.zone("wrong").Status.Conditions, w.record("www-a").Status.Conditions} {
				if meta.IsStatusConditionTrue(conditions, v1alpha1.Stalled) != want {
					t.Errorf("got %v, want Stalled %t", conditions, want)
				}
			}
			if got := w.record("early-a").Status.Conditions; len(got) != 1 || got[0].Reason != ReasonZoneNotFound {
				t.Errorf("a record that awaits its zone has %v", got)
			}
		}
		expectStalled(true)

		change(w, wrongZone, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector.MatchExpressions = nil })
		change(w, wrongRecord, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.1"} })
		expectStalled(false)
	})
}
