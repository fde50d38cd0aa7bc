package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

func TestLocalAddressesAreRemovedFromMessages(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "",
		"connection refused":           "connection refused",
		"dial tcp 10.0.0.53:53: reset": "dial tcp 10.0.0.53:53: reset",
		"read tcp 10.0.0.7:43210->10.0.0.53:53: i/o timeout": "read tcp 10.0.0.53:53: i/o timeout",
		"a: write udp [fd00::7]:1->[fd00::53]:53: x; b: read tcp 10.0.0.7:2->10.0.0.53:53: y": "a: write udp [fd00::53]:53: x; " +
			"b: read tcp 10.0.0.53:53: y",
		`lookup ns1 on 10.0.0.10:53 (read udp 10.0.0.7:39842->10.0.0.10:53: i/o timeout)`: `lookup ns1 on 10.0.0.10:53 ` +
			`(read udp 10.0.0.10:53: i/o timeout)`,
		"a -> b, www->x, ->, 1.2.3.4->x and the end->": "a -> b, www->x, ->, 1.2.3.4->x and the end->",
	} {
		if got := withoutLocalAddress(text); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}

// While a problem persists unchanged, the controller writes no status and creates no Event.
func TestFaultsAreWrittenOnce(t *testing.T) {
	for name, fail := range sampletest.Variants(map[string]func(w *fixture, primary, secondary *fakeServer){
		"down":      func(_ *fixture, primary, _ *fakeServer) { primary.goDown() },
		"secondary": func(_ *fixture, _, secondary *fakeServer) { secondary.goDown() },
		"wrong key": func(_ *fixture, primary, _ *fakeServer) { primary.withLock(func() { primary.denied = true }) },
		"no control": func(_ *fixture, primary, _ *fakeServer) {
			primary.withLock(func() { primary.controlErr = &nameserver.Unreachable{Server: primary.name, Err: errIgnored} })
		},
		"skewed": func(_ *fixture, primary, _ *fakeServer) {
			primary.withLock(func() {
				primary.skew = 6 * time.Minute
				primary.controlErr = &nameserver.ClockSkew{Server: primary.name, Skew: 6 * time.Minute}
			})
		},
		"leaving": func(w *fixture, primary, _ *fakeServer) {
			primary.goDown()
			w.delete(serverNamed("a"))
		},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				primary, secondary := w.server("a", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
				w.server("b", v1alpha1.Primary)
				w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
				w.start()
				time.Sleep(settled)

				// The problem begins, and also affects a new record. The controller gets time to report both.
				fail(w, primary, secondary)
				time.Sleep(time.Minute)
				w.create(recordObject("new", "zone", "A", "192.0.2.2"))
				time.Sleep(2 * time.Minute)

				// From now on nothing is reported, not even by the periodic reconciliation.
				steps, events := len(w.stepsSoFar()), len(w.eventsSoFar())
				time.Sleep(resync + time.Minute)
				again := slices.DeleteFunc(w.stepsSoFar()[steps:], func(s string) bool { return !strings.HasPrefix(s, "status") })
				if len(again) > 0 {
					t.Errorf("%d statuses were written: %q; %+v", len(again), again[0], w.zone("zone").Status)
				}
				if again := w.eventsSoFar()[events:]; len(again) > 0 {
					t.Errorf("repeated Events: %q", again)
				}
			})
		})
	}
}
