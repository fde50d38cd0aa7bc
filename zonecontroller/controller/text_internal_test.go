package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
	for name, fail := range map[string]func(w *fixture, a, c *fakeServer){
		"down":      func(_ *fixture, a, _ *fakeServer) { a.goDown() },
		"secondary": func(_ *fixture, _, c *fakeServer) { c.goDown() },
		"wrong key": func(_ *fixture, a, _ *fakeServer) { a.withLock(func() { a.denied = true }) },
		"no control": func(_ *fixture, a, _ *fakeServer) {
			a.withLock(func() { a.controlErr = &nameserver.Unreachable{Server: a.name, Err: errIgnored} })
		},
		"skewed": func(_ *fixture, a, _ *fakeServer) {
			a.withLock(func() {
				a.skew = 6 * time.Minute
				a.controlErr = &nameserver.ClockSkew{Server: a.name, Skew: 6 * time.Minute}
			})
		},
		"leaving": func(w *fixture, a, _ *fakeServer) {
			a.goDown()
			w.delete(serverNamed("a"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				a, c := w.server("a", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
				w.server("b", v1alpha1.Primary)
				w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
				w.start()
				time.Sleep(settled)
				fail(w, a, c)
				time.Sleep(time.Minute)
				w.create(recordObject("new", "zone", "A", "192.0.2.2"))
				time.Sleep(2 * time.Minute)
				steps, events := len(w.steps), len(w.events)
				time.Sleep(resync + time.Minute)
				again := slices.DeleteFunc(slices.Clone(w.steps[steps:]), func(s string) bool { return !strings.HasPrefix(s, "status") })
				if len(again) > 0 {
					t.Errorf("%d statuses were written: %q; %+v", len(again), again[0], w.zone("zone").Status)
				}
				if again := w.events[events:]; len(again) > 0 {
					t.Errorf("repeated Events: %q", again)
				}
			})
		})
	}
}
