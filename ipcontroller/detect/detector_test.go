package detect_test

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// A round queries all providers. The first one starts at once, and rounds that confirm a new address follow every four seconds.
func TestTheFirstAddressTakesTwoRounds(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{}, func(d *detect.Detector) {
		time.Sleep(time.Second)
		first := w.last()
		awaitsConfirmation := first.Status == detect.Holding && !first.Addr.IsValid()
		isFullRound := first.Round && len(first.Answers) == 5
		if !awaitsConfirmation || !isFullRound {
			t.Errorf("after one round: %+v", first)
		}
		time.Sleep(5 * time.Second)
		if r := w.last(); !isVerifiedAs(r, siteIPv4) || !r.Changed || len(r.Voters) != 5 {
			t.Errorf("after two rounds: %+v", r)
		}
		for _, s := range d.States() {
			isHealthy := s.Failed == 0 && !s.Differs && s.Suspended.IsZero()
			if s.Last.Addr != addr(siteIPv4) || !isHealthy {
				t.Errorf("state: %+v", s)
			}
		}
	})
}

func TestOneRoundConfirmsThePublishedAddress(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4), Inherited: true}, func(*detect.Detector) {
		time.Sleep(time.Second)
		if r := w.last(); r.Status != detect.Verified || r.Changed {
			t.Errorf("got %+v", r)
		}
	})
}

func TestChangingAnInheritedAddressNeedsAnExtraRound(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(otherIPv4), Inherited: true}, func(*detect.Detector) {
		time.Sleep(7 * time.Second)
		if r := w.last(); !isHoldingAt(r, otherIPv4) || len(w.allReports()) != 2 {
			t.Errorf("after two rounds: %+v", r)
		}
		time.Sleep(3 * time.Second)
		if r := w.last(); !isVerifiedAs(r, siteIPv4) || r.Previous != addr(otherIPv4) {
			t.Errorf("after three rounds: %+v", r)
		}
	})
}

func TestNoAddressIsReportedWithoutAnswers(t *testing.T) {
	w, fakes := newInternet(5)
	for _, f := range fakes {
		f.respond = func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.NoAnswer} }
	}
	run(t, w, plan(fakes), detect.Start{}, func(*detect.Detector) {
		time.Sleep(time.Minute)
		if r := w.last(); r.Addr.IsValid() {
			t.Errorf("got %+v", r)
		}
	})
	d := detect.New(plan(fakes), nil)
	if got := d.Settle(t.Context()); got.Addr.IsValid() || got.Status != detect.Holding {
		t.Errorf("settled on %+v", got)
	}
}

// On a day without a change, on which every twentieth lookup fails, no hour exceeds the budget.
func TestQuietDayStaysWithinTheBudget(t *testing.T) {
	w, fakes := newInternet(5)
	w.everyNth = 20
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) { time.Sleep(24 * time.Hour) })

	const minHourlyPerProvider, minHourly = 22, 110 // about 80 % of the budget
	all := w.hourlyPeak(allProviders)
	t.Logf("%d queries in a day, at most %d in an hour", w.totalQueries(allProviders), all)
	if all > maxQueries {
		t.Errorf("%d queries in an hour, want at most 140", all)
	}
	for _, f := range fakes {
		if n := w.hourlyPeak(f.id.Operator); n > maxQueriesPerProvider {
			t.Errorf("%d queries to %s in an hour, want at most 28", n, f.id.Operator)
		}
		if n := w.totalQueries(f.id.Operator); n < 24*minHourlyPerProvider {
			t.Errorf("%d queries to %s in a day: the others get its share", n, f.id.Operator)
		}
	}

	audits := 0 // periodic rounds, with answers of all five providers
	for _, r := range w.reports {
		if r.Round && len(r.Answers) == 5 {
			audits++
		}
	}
	if audits < 80 || audits > 97 {
		t.Errorf("%d audits in a day, want about one each quarter of an hour", audits)
	}

	// The Detector must also use the budget: without queries, it would never be exceeded.
	if n := w.totalQueries(allProviders); n < 24*minHourly {
		t.Errorf("%d queries in a day: too few to detect changes quickly", n)
	}

	longest := longestTimeUnconfirmed(w.reports)
	t.Logf("the address was confirmed every %s at least", longest)
	if longest > 3*time.Minute {
		t.Errorf("not confirmed for %s", longest)
	}
}

// longestTimeUnconfirmed returns the longest time between two reports that verify the address.
func longestTimeUnconfirmed(reports []detect.Report) time.Duration {
	var lastVerified time.Time
	var longest time.Duration
	for _, r := range reports {
		if r.Status == detect.Verified {
			if !lastVerified.IsZero() {
				longest = max(longest, r.At.Sub(lastVerified))
			}
			lastVerified = r.At
		}
	}
	return longest
}

// A router that knows the address replaces the queries to providers between the periodic rounds, and reveals a change within seconds.
func TestWithARouterAChangeIsSeenAtOnce(t *testing.T) {
	w, fakes := newInternet(5)
	p := plan(fakes)
	p.Router = w.router(func() (netip.Addr, error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.addr, nil
	})

	run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(3 * time.Hour)
		from := time.Now()
		time.Sleep(time.Hour)
		if n := w.asked(allProviders, from) - w.asked("router", from); n > 25 {
			t.Errorf("%d external queries in an hour, want the audits only", n)
		}
		lastReport := from
		for _, r := range w.since(from) {
			if r.At.Sub(lastReport) > time.Minute {
				t.Errorf("no report from %s to %s", lastReport, r.At)
			}
			lastReport = r.At
		}

		for _, next := range []string{otherIPv4, siteIPv4, otherIPv4} {
			time.Sleep(10*time.Minute + 300*time.Millisecond)
			w.set(next)
			time.Sleep(2 * time.Second)
			if r := w.last(); !isVerifiedAs(r, next) {
				t.Errorf("two seconds after the change: %+v", r)
			}
		}
	})
}

// A router that has no address or restarts is queried as often as before, and queries to unreachable providers do not delay that.
func TestNewAddressIsDetectedRightAfterARouterOutage(t *testing.T) {
	// The error of a disconnected router is not exported, so the test gets it from a NAT-PMP lookup at a router without an address.
	routerWithoutAddress := router(t, "0.0.0.0")
	natPMP := routers(routerWithoutAddress)["port map"]
	disconnected := detect.Ask(t.Context(), natPMP, detect.IPv4).Err
	silent := &detect.Error{Kind: detect.NoAnswer, Err: context.DeadlineExceeded}
	for name, c := range map[string]struct {
		err       error
		before    time.Duration // from the start to the outage
		reachable bool          // the providers respond during the outage
	}{
		"no address":                        {err: disconnected, before: time.Minute},
		"no address, but providers respond": {err: disconnected, before: time.Minute, reachable: true},
		"no address since the start":        {err: disconnected, before: 0},
		"no response":                       {err: silent, before: time.Minute},
	} {
		// With this uneven step, outages end at different times between two queries.
		for outage := 4 * time.Second; outage < 2*time.Minute; outage += 2300 * time.Millisecond {
			w, fakes := newInternet(5)
			var down atomic.Bool
			p := plan(fakes)
			// The router has its own network, because it responds while the providers do not.
			p.Router = new(internet).router(func() (netip.Addr, error) {
				if down.Load() {
					return netip.Addr{}, c.err
				}
				w.mu.Lock()
				defer w.mu.Unlock()
				return w.addr, nil
			})
			startsDuringOutage := c.before == 0
			down.Store(startsDuringOutage)

			run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
				time.Sleep(c.before)
				down.Store(true)
				w.setOffline(!c.reachable)
				time.Sleep(outage)

				// The site comes back with a new address.
				w.set(otherIPv4)
				w.setOffline(false)
				down.Store(false)
				time.Sleep(2 * time.Second)
				if r := w.last(); !isVerifiedAs(r, otherIPv4) {
					t.Errorf("%s for %s: two seconds later: %s %s, %s", name, outage, r.Status, r.Addr, r.Reason)
				}
			})
		}
	}
}

// A router that has never reported an address may not support the protocol, and is queried less and less often.
func TestUnresponsiveRouterIsQueriedLessOften(t *testing.T) {
	w, fakes := newInternet(5)
	p := plan(fakes)
	p.Router = w.router(func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.NoAnswer} })
	run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		from := time.Now()
		time.Sleep(time.Hour)
		if n := w.asked("router", from); n > 80 {
			t.Errorf("%d queries in an hour, want about one a minute", n)
		}
	})
}

func TestDetectionRecoversAfterAnOutage(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Hour)
		w.setOffline(true)
		time.Sleep(3 * time.Hour)
		if r := w.last(); !isHoldingAt(r, siteIPv4) || len(r.Silent) != 5 {
			t.Errorf("cut off: %+v", r)
		}

		w.setOffline(false)
		w.set(otherIPv4)
		reconnected := time.Now()
		time.Sleep(time.Minute)
		r := w.last()
		if !isVerifiedAs(r, otherIPv4) {
			t.Fatalf("a minute after the outage: %+v", r)
		}
		for _, r := range w.since(reconnected) {
			if r.Changed && r.At.Sub(reconnected) > 45*time.Second {
				t.Errorf("the change was detected after %s", r.At.Sub(reconnected))
			}
		}
	})
}

// With too few responses, the address is kept, the delay between rounds grows, and detection recovers automatically.
func TestAddressIsKeptWithTooFewAnswers(t *testing.T) {
	w, fakes := newInternet(5)
	down := true
	for _, f := range fakes[:3] {
		f.respond = func() (netip.Addr, error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if down {
				return netip.Addr{}, &detect.Error{Kind: detect.Refused}
			}
			return w.addr, nil
		}
	}

	run(t, w, plan(fakes), detect.Start{Addr: addr(otherIPv4)}, func(*detect.Detector) {
		time.Sleep(2 * time.Hour)
		if r := w.last(); !isHoldingAt(r, otherIPv4) || r.Agreed != 2 {
			t.Errorf("got %+v", r)
		}
		if n := w.hourlyPeak("op4"); n > maxQueriesPerProvider {
			t.Errorf("%d queries to one provider in an hour", n)
		}

		w.mu.Lock()
		down = false
		w.mu.Unlock()
		time.Sleep(6 * time.Minute)
		if r := w.last(); !isVerifiedAs(r, siteIPv4) {
			t.Errorf("recovered: %+v", r)
		}
	})
}

// A provider that always reports a wrong address is outvoted and reported. It is no longer used as a canary, so it does not cause rounds.
func TestOneWrongProviderIsOutvoted(t *testing.T) {
	w, fakes := newInternet(5)
	fakes[2].respond = always(otherIPv4)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(d *detect.Detector) {
		time.Sleep(12 * time.Hour)
		r := w.last()
		onlyOp2Dissents := len(r.Dissenters) == 1 && r.Dissenters[0].Name == "op2"
		if !isVerifiedAs(r, siteIPv4) || !onlyOp2Dissents {
			t.Errorf("got %+v", r)
		}
		if st := d.States()[2]; !st.Differs || st.Last.Addr != addr(otherIPv4) {
			t.Errorf("state: %+v", st)
		}
	})

	if n := w.hourlyPeak("op2"); n > 6 { // about once per audit
		t.Errorf("the wrong provider was queried %d times in an hour", n)
	}
	if n := w.hourlyPeak(allProviders); n > maxQueries {
		t.Errorf("%d queries in an hour", n)
	}
	for _, r := range w.reports {
		if r.Addr != addr(siteIPv4) {
			t.Errorf("%s: published %v", r.At, r.Addr)
		}
	}
}

// Two providers that report the same wrong address can only prevent a quorum.
func TestTwoWrongProvidersOnlyPreventAQuorum(t *testing.T) {
	w, fakes := newInternet(5)
	fakes[1].respond, fakes[4].respond = always(otherIPv4), always(otherIPv4)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(12 * time.Hour)
		if r := w.last(); r.Status != detect.Ambiguous || r.Addr != addr(siteIPv4) {
			t.Errorf("got %+v", r)
		}
	})
	for _, r := range w.reports {
		if r.Addr != addr(siteIPv4) {
			t.Errorf("%s: published %v", r.At, r.Addr)
		}
	}
	if n := w.hourlyPeak("op0"); n > maxQueriesPerProvider {
		t.Errorf("%d queries to a correct provider in an hour", n)
	}
}
