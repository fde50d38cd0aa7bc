package detect_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// The limits that the documentation promises for the default settings.
const (
	maxQueries            = 140 // in an hour
	maxQueriesPerProvider = 28
	maxP50                = 22 * time.Second // time in which half of the changes are detected
	maxP99                = 40 * time.Second
)

// The test measures the time from an address change to its report, and the number of queries, with two changes an hour and 5 % failed
// lookups.
func TestAChangeIsSeenSoon(t *testing.T) {
	w, fakes := newInternet(5)
	w.failing = 0.05
	const changes = 2000
	var took []time.Duration
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Hour)
		for i := range changes {
			// The prime number spreads the changes over all times between two canaries.
			offset := (time.Duration(i) * 7919 * time.Millisecond) % (5 * time.Minute)
			time.Sleep(20*time.Minute + offset)
			now := time.Now()
			next := otherIPv4
			if i%2 == 1 {
				next = siteIPv4
			}
			w.set(next)
			time.Sleep(10 * time.Minute)
			for _, r := range w.since(now) {
				if r.Changed && r.Addr == addr(next) {
					took = append(took, r.At.Sub(now))
					break
				}
			}
		}
	})

	if len(took) != changes {
		t.Fatalf("%d of %d changes were seen", len(took), changes)
	}
	slices.Sort(took)
	p50, p99 := took[changes/2], took[changes*99/100]
	t.Logf("p50 %s, p90 %s, p99 %s, max %s", p50, took[changes*9/10], p99, took[changes-1])
	if p50 > maxP50 || p99 > maxP99 {
		t.Errorf("p50 %s, p99 %s: want at most %s and %s", p50, p99, maxP50, maxP99)
	}
	w.withinBudget(t, fakes)
}

// budgetReporter is a *testing.T or a *rapid.T.
type budgetReporter interface {
	Helper()
	Logf(string, ...any)
	Errorf(string, ...any)
}

// withinBudget fails the test if there are more queries in any hour than promised.
func (w *internet) withinBudget(t budgetReporter, fakes []*fake) {
	t.Helper()
	all := w.hourlyPeak(allProviders)
	t.Logf("at most %d queries in an hour", all)
	if all > maxQueries {
		t.Errorf("%d queries in an hour, want at most %d", all, maxQueries)
	}
	for _, f := range fakes {
		if n := w.hourlyPeak(f.id.Operator); n > maxQueriesPerProvider {
			t.Errorf("%d queries to %s in an hour, want at most %d", n, f.id.Operator, maxQueriesPerProvider)
		}
	}
}

// With any errors for hours, no provider gets more queries than promised, and afterwards the address is right.
func TestNoHourExceedsTheBudget(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w, fakes := newInternet(5)
		// Lookups fail with error responses instead of timeouts, because the Detector does not count queries without any response.
		w.refusing = true
		type event struct {
			after    time.Duration
			kind     string
			provider int
		}
		kinds := []string{"move", "move back", "cut off", "connect", "answer wrongly", "answer correctly", "fail", "recover", "throttle"}
		events := rapid.Custom(func(t *rapid.T) event {
			return event{
				after:    time.Duration(rapid.Int64Range(int64(time.Second), int64(20*time.Minute)).Draw(t, "after")),
				kind:     rapid.SampledFrom(kinds).Draw(t, "kind"),
				provider: rapid.IntRange(0, 4).Draw(t, "which"),
			}
		})
		script := rapid.SliceOfN(events, 1, 40).Draw(rt, "script")

		run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
			for _, e := range script {
				time.Sleep(e.after)
				w.simulate(e.kind, fakes[e.provider])
			}

			w.recoverAt(otherIPv4, fakes)
			time.Sleep(90 * time.Minute)
			if r := w.last(); !isVerifiedAs(r, otherIPv4) {
				rt.Errorf("90 minutes after the last fault: %+v", r.Decision)
			}
		})
		w.withinBudget(rt, fakes)
	})
}

// simulate makes an event happen to the site, or to the provider f.
func (w *internet) simulate(kind string, f *fake) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch kind {
	case "move":
		w.addr = addr(otherIPv4)
	case "move back":
		w.addr = addr(siteIPv4)
	case "cut off":
		w.offline = true
	case "connect":
		w.offline = false
	case "answer wrongly":
		f.respond = always("1.2.3.4")
	case "throttle":
		f.respond = func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.Throttled} }
	case "answer correctly":
		f.respond = nil
	case "fail":
		w.failing = 0.3 // the fraction of lookups that fail
	case "recover":
		w.failing = 0
	}
}

// recoverAt ends all faults of the site and the providers, and gives the site an address.
func (w *internet) recoverAt(address string, fakes []*fake) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.offline = false
	w.failing = 0
	w.addr = addr(address)
	for _, f := range fakes {
		f.respond = nil
	}
}
