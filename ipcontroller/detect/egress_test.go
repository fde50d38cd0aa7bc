package detect_test

import (
	"net/netip"
	"testing"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// With two Internet connections that are used at random, the published address is kept until its connection is lost.
func TestAddressIsStableWithTwoConnections(t *testing.T) {
	w, fakes := newInternet(5)
	hasBothConnections := true // until the script below removes one
	for _, f := range fakes {
		f.respond = func() (netip.Addr, error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if hasBothConnections && f.random.IntN(2) == 0 {
				return addr(siteIPv4), nil
			}
			return addr(otherIPv4), nil
		}
	}
	changes := func() (n int) {
		for _, r := range w.allReports() {
			if r.Changed {
				n++
			}
		}
		return n
	}

	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(3 * 24 * time.Hour)
		if n := changes(); n > 10 { // some rounds agree by chance
			t.Errorf("%d changes in 3 days, although both addresses were always in use", n)
		}

		w.mu.Lock()
		hasBothConnections = false
		w.mu.Unlock()
		time.Sleep(time.Hour)
		if r := w.last(); !isVerifiedAs(r, otherIPv4) {
			t.Errorf("an hour after one connection was lost: %+v", r.Decision)
		}
	})
}

// If the site uses another connection for three minutes, both changes are detected without delay.
func TestFailoverAndFailbackAreDetected(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		for range 5 {
			time.Sleep(time.Hour)
			for _, address := range []string{otherIPv4, siteIPv4} {
				w.set(address)
				time.Sleep(3 * time.Minute)
				if r := w.last(); r.Addr != addr(address) {
					t.Errorf("three minutes after the change to %s: %+v", address, r.Decision)
				}
			}
		}
	})
}

// A change is also detected if it happens during a round.
func TestChangeDuringARoundIsDetected(t *testing.T) {
	w, fakes := newInternet(5)
	// Two of the five providers still report the old address twice after the change: in the lookup of a single provider between
	// rounds (the canary), and in the round, in which all providers are queried.
	changed := false
	for _, f := range fakes[:2] {
		staleLookups := 2
		f.respond = func() (netip.Addr, error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if changed && staleLookups == 0 {
				return addr(otherIPv4), nil
			}
			if changed {
				staleLookups--
			}
			return addr(siteIPv4), nil
		}
	}

	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Hour)
		w.set(otherIPv4)
		w.mu.Lock()
		changed = true
		w.mu.Unlock()
		time.Sleep(2 * time.Minute)
		if r := w.last(); !isVerifiedAs(r, otherIPv4) {
			t.Errorf("two minutes after the change: %+v", r.Decision)
		}
	})
}
