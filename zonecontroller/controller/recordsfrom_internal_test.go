package controller

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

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

// The record is removed from a zone that no longer selects it.
func TestRecordIsPublishedInEveryZoneThatSelectsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		outside, shop := map[string]string{"dns": "outside"}, map[string]string{"app": "shop"}
		first := withRecordsFrom(zoneObject("first", example), outside, shop)
		second := withRecordsFrom(zoneObject("second", "example.com"), shop)
		named := labelled(recordObject("named", "first", "A", "192.0.2.9"), shop)
		both := labelled(recordObject("both", withoutSpecZone, "A", "192.0.2.1"), shop)
		one := labelled(recordObject("one", withoutSpecZone, "A", "192.0.2.2"), outside)
		none := recordObject("none", withoutSpecZone, "A", "192.0.2.3")
		w.create(first, second, named, both, one, none)
		w.start()
		time.Sleep(settled)
		w.wantContent("both A=192.0.2.1; named A=192.0.2.9; one A=192.0.2.2", a)
		if got := a.records("example.com"); got != "both A=192.0.2.1" {
			t.Errorf("example.com has %q", got)
		}
		w.wantIn("both-a", "dns/first both.example.org Answered", "dns/second both.example.com Answered")
		w.wantIn("one-a", "dns/first one.example.org Answered")
		w.wantIn("named-a") // a record with spec.zone lists no zones, and its labels are ignored
		if r := w.wantRecord("both-a", "True Answered"); r.Status.FQDN != "both.example.org" || r.Status.Zone != example {
			t.Errorf("%+v", r.Status)
		}
		w.wantRecord("named-a", "True Answered")
		w.wantRecord("none-a", "False ZoneNotFound")
		if z := w.zone("first"); z.Status.Records != 3 {
			t.Errorf("%d records, want 3", z.Status.Records)
		}

		change(w, one, func(r *v1alpha1.DNSRecord) { r.Labels = nil })
		change(w, second, func(z *v1alpha1.DNSZone) { z.Spec.RecordsFrom = nil })
		change(w, none, func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "second" })
		time.Sleep(settled)
		w.wantContent("both A=192.0.2.1; named A=192.0.2.9", a)
		if got := a.records("example.com"); got != "none A=192.0.2.3" {
			t.Errorf("example.com has %q", got)
		}
		w.wantIn("both-a", "dns/first both.example.org Answered")
		w.wantIn("one-a")
		w.wantRecord("one-a", "False ZoneNotFound")
		w.wantRecord("none-a", "True Answered")

		before, steps := w.record("both-a").ResourceVersion, len(w.steps)
		w.restart() // a restart must change nothing
		time.Sleep(resync + settled)
		if w.record("both-a").ResourceVersion != before || len(w.steps) != steps {
			t.Errorf("unexpected writes: %q", w.steps[steps:])
		}
	})
}

// The status names the zone with the error. A zone selects only records of the namespaces that it allows.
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

		err := w.api.Get(t.Context(), keyOf(guest), guest)
		if err != nil || len(guest.Status.Zones) != 1 || guest.Status.Zones[0].Reason != v1alpha1.ReasonNameNotAllowed {
			t.Errorf("%v, %+v", err, guest.Status)
		}

		w.delete(second)
		time.Sleep(settled)
		w.wantRecord("www-a", "True Answered")
		w.wantIn("www-a", "dns/first www.example.org Answered")

		change(w, first, func(z *v1alpha1.DNSZone) {
			z.Spec.RecordsFrom[0].Selector = v1alpha1.RecordSelector{
				MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "app", Operator: "Like"}},
			}
		})
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a) // an invalid selector deletes nothing
		if got := reason(w.zone("first").Status.Conditions, v1alpha1.Accepted); got != "False Invalid" {
			t.Error(got)
		}
	})
}
