package controller

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// wantFailing lets a minute pass, and then compares the label values of the series of a gauge that are not 0.
func (w *fixture) wantFailing(gauge, want string) {
	w.t.Helper()
	time.Sleep(time.Minute)
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(w.process.metrics)
	families, err := registry.Gather()
	if err != nil {
		w.t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() != gauge {
			continue
		}
		var got []string
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				if series.GetGauge().GetValue() != 0 {
					got = append(got, label.GetValue())
				}
			}
		}
		if strings.Join(got, " ") != want {
			w.t.Errorf("%s is set for %q, want %q", gauge, got, want)
		}
		return
	}
	w.t.Errorf("%s has no series", gauge)
}

func TestFailingChangesAreReportedWhileTheyLast(t *testing.T) {
	const gauge = "spokedns_zone_failing_changes"
	for name, end := range map[string]func(*fixture, *fakeServer){
		"the server accepts the change": func(_ *fixture, s *fakeServer) { s.withLock(func() { s.refuses = nil }) },
		"the record is deleted":         func(w *fixture, _ *fakeServer) { w.delete(recordObject("new", "zone", "A")) },
		"the zone is deleted":           func(w *fixture, _ *fakeServer) { w.delete(zoneObject("zone", example)) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, primary, _ := newServedFixture(t)
				w.wantFailing(gauge, "")
				primary.withLock(func() { primary.refuses = func(backend.Change) error { return errors.New("REFUSED") } })
				w.create(recordObject("new", "zone", "A", "192.0.2.2"))
				time.Sleep(resync) // the retries reach their longest delay
				w.wantFailing(gauge, "create refused")
				end(w, primary)
				w.wantFailing(gauge, "")
			})
		})
	}
}

func TestFailingServersAreReportedWhileTheyFail(t *testing.T) {
	const gauge = "spokedns_zone_failing_servers"
	faults := map[answer]func(*fakeServer){
		unreachable: (*fakeServer).goDown,
		denied:      func(s *fakeServer) { s.withLock(func() { s.denied = true }) },
	}
	ends := map[string]func(*fixture, *fakeServer){
		"the server is repaired": func(_ *fixture, s *fakeServer) { s.withLock(func() { s.up, s.denied = true, false }) },
		"the server has no zone any more": func(w *fixture, _ *fakeServer) {
			change(w, zoneObject("zone", example), func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting("a") })
			time.Sleep(orphanAfter)
		},
	}
	for response, fault := range faults {
		for name, end := range ends {
			t.Run(string(response)+", "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, _, secondary := newServedFixture(t)
					w.wantFailing(gauge, "")
					fault(secondary)
					w.wantFailing(gauge, string(response))
					end(w, secondary)
					w.wantFailing(gauge, "")
				})
			})
		}
	}
}
