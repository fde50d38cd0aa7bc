package controller

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// In these tests, recordObject("www", zone, "A", …) is the DNSRecord www-a, and wantContent checks example.org, the zone of the DNSZone
// "first".

// withoutSpecZone is the zone of a DNSRecord that only labels can add to zones.
const withoutSpecZone = ""

// withRecordsFrom adds label selectors to spec.recordsFrom of a zone.
func withRecordsFrom(z *v1alpha1.DNSZone, labels ...map[string]string) *v1alpha1.DNSZone {
	for _, l := range labels {
		z.Spec.RecordsFrom = append(z.Spec.RecordsFrom, v1alpha1.RecordSource{Selector: v1alpha1.RecordSelector{MatchLabels: l}})
	}
	return z
}

func labelled(r *v1alpha1.DNSRecord, labels map[string]string) *v1alpha1.DNSRecord {
	r.Labels = labels
	return r
}

// wantIn checks in which zones a record is, and whether it is answered there. Each item of want is "DNSZone FQDN reason".
func (w *fixture) wantIn(name string, want ...string) {
	w.t.Helper()
	var got []string
	for _, in := range w.record(name).Status.Zones {
		got = append(got, in.Name+" "+in.FQDN+" "+in.Reason)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("%s is in %q, want %q", name, got, want)
	}
}

// A record without spec.zone is published in each zone whose recordsFrom matches its labels, and removed from a zone that no longer does.
func TestRecordIsPublishedInEveryZoneThatSelectsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		outside, shop := map[string]string{"dns": "outside"}, map[string]string{"app": "shop"}
		first := withRecordsFrom(zoneObject("first", example), outside, shop)
		second := withRecordsFrom(zoneObject("second", "example.com"), shop)
		withSpecZone := labelled(recordObject("named", "first", "A", "192.0.2.9"), shop)
		inBoth := labelled(recordObject("both", withoutSpecZone, "A", "192.0.2.1"), shop)
		inFirst := labelled(recordObject("one", withoutSpecZone, "A", "192.0.2.2"), outside)
		unlabeled := recordObject("none", withoutSpecZone, "A", "192.0.2.3")
		w.create(first, second, withSpecZone, inBoth, inFirst, unlabeled)
		w.start()
		time.Sleep(settled)
		w.wantContent("both A=192.0.2.1; named A=192.0.2.9; one A=192.0.2.2", a)
		if got := a.records("example.com"); got != "both A=192.0.2.1" {
			t.Errorf("example.com has %q", got)
		}
		w.wantIn("both-a", "dns/first both.example.org Answered", "dns/second both.example.com Answered")
		w.wantIn("one-a", "dns/first one.example.org Answered")
		w.wantIn("named-a") // a record with spec.zone lists no zones, and its labels are ignored
		// The top-level status of a record in several zones shows the first of them.
		if r := w.wantRecord("both-a", "True Answered"); r.Status.FQDN != "both.example.org" || r.Status.Zone != example {
			t.Errorf("%+v", r.Status)
		}
		w.wantRecord("named-a", "True Answered")
		w.wantRecord("none-a", "False ZoneNotFound")
		if z := w.zone("first"); z.Status.Records != 3 {
			t.Errorf("%d records, want 3", z.Status.Records)
		}

		// "one" loses its label, the second zone stops selecting "both", and "none" names the second zone in its spec.
		change(w, inFirst, func(r *v1alpha1.DNSRecord) { r.Labels = nil })
		change(w, second, func(z *v1alpha1.DNSZone) { z.Spec.RecordsFrom = nil })
		change(w, unlabeled, func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "second" })
		time.Sleep(settled)
		w.wantContent("both A=192.0.2.1; named A=192.0.2.9", a)
		if got := a.records("example.com"); got != "none A=192.0.2.3" {
			t.Errorf("example.com has %q", got)
		}
		w.wantIn("both-a", "dns/first both.example.org Answered")
		w.wantIn("one-a") // in no zone
		w.wantRecord("one-a", "False ZoneNotFound")
		w.wantRecord("none-a", "True Answered")

		// Neither a restart nor the periodic reconciliation after it writes anything. The steps are the controller's side effects.
		versionBefore, stepsBefore := w.record("both-a").ResourceVersion, len(w.stepsSoFar())
		w.restart()
		time.Sleep(resync + settled)
		if w.record("both-a").ResourceVersion != versionBefore || len(w.stepsSoFar()) != stepsBefore {
			t.Errorf("unexpected writes: %q", w.stepsSoFar()[stepsBefore:])
		}
	})
}

// A record that one of its zones rejects is still published in the other. It is not ready, and its status names the zone with the error.
func TestRecordRejectedByOneZoneStaysInTheOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		shop := map[string]string{"app": "shop"}
		first := withRecordsFrom(zoneObject("first", example), shop)
		second := withRecordsFrom(zoneObject("second", "example.com"), shop)
		second.Spec.RecordNamespaces = []string{"team"}
		second.Spec.RecordNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}"}}}
		// In the second zone, an older CNAME blocks the A record www, and the name rule rejects guest.
		alias := recordObject("www", "second", "CNAME", "host.example.net")
		alias.CreationTimestamp = metav1.NewTime(alias.CreationTimestamp.Add(-time.Hour))
		guest := labelled(recordObject("guest", withoutSpecZone, "A", "192.0.2.2"), shop)
		guest.Namespace = "team"
		w.create(first, second, alias, labelled(recordObject("www", withoutSpecZone, "A", "192.0.2.1"), shop), guest)
		w.start()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a)
		if got := a.records("example.com"); got != "www CNAME=host.example.net" {
			t.Errorf("example.com has %q", got)
		}
		w.wantIn("www-a", "dns/first www.example.org Answered", "dns/second  NameTaken") // a rejected record has no FQDN
		w.wantRecord("www-a", "False NameTaken")

		// The status of guest lists only the second zone, because the first selects no records of the namespace "team".
		err := w.api.Get(t.Context(), keyOf(guest), guest)
		if err != nil || len(guest.Status.Zones) != 1 || guest.Status.Zones[0].Reason != v1alpha1.ReasonNameNotAllowed {
			t.Errorf("%v, %+v", err, guest.Status)
		}

		// Without the zone that rejects it, www is ready.
		w.delete(second)
		time.Sleep(settled)
		w.wantRecord("www-a", "True Answered")
		w.wantIn("www-a", "dns/first www.example.org Answered")

		// There is no operator Like. An invalid selector is reported, and deletes nothing.
		change(w, first, func(z *v1alpha1.DNSZone) {
			z.Spec.RecordsFrom[0].Selector = v1alpha1.RecordSelector{
				MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "app", Operator: "Like"}},
			}
		})
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a)
		if got := reason(w.zone("first").Status.Conditions, v1alpha1.Accepted); got != "False Invalid" {
			t.Error(got)
		}
	})
}
