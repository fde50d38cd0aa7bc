package detect_test

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// In these tests, time is simulated, and five fake providers, op0 to op4, report siteIPv4. A round queries all providers. An audit is a
// periodic round, about every 15 minutes. Between rounds, the Detector queries single providers as canaries, to notice a change.

// The first round starts at once, and rounds that confirm a new address follow every four seconds.
func TestTheFirstAddressTakesTwoRounds(t *testing.T) {
	network, providers := newInternet(5)
	run(t, network, plan(providers), detect.Start{}, func(d *detect.Detector) {
		time.Sleep(time.Second)
		first := network.last()
		awaitsConfirmation := first.Status == detect.Holding && !first.Addr.IsValid()
		isFullRound := first.Round && len(first.Answers) == 5
		if !awaitsConfirmation || !isFullRound {
			t.Errorf("after one round: %+v", first)
		}
		time.Sleep(5 * time.Second)
		if r := network.last(); !isVerifiedAs(r, siteIPv4) || !r.Changed || len(r.Voters) != 5 {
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
	network, providers := newInternet(5)
	run(t, network, plan(providers), detect.Start{Addr: addr(siteIPv4), Inherited: true}, func(*detect.Detector) {
		time.Sleep(time.Second)
		if r := network.last(); r.Status != detect.Verified || r.Changed {
			t.Errorf("got %+v", r)
		}
	})
}

// An address is inherited if another leader or node has detected it.
func TestChangingAnInheritedAddressNeedsAnExtraRound(t *testing.T) {
	network, providers := newInternet(5)
	run(t, network, plan(providers), detect.Start{Addr: addr(otherIPv4), Inherited: true}, func(*detect.Detector) {
		time.Sleep(7 * time.Second) // the rounds begin after 0, 4 and 8 seconds
		if r := network.last(); !isHoldingAt(r, otherIPv4) || len(network.allReports()) != 2 {
			t.Errorf("after two rounds: %+v", r)
		}
		time.Sleep(3 * time.Second)
		if r := network.last(); !isVerifiedAs(r, siteIPv4) || r.Previous != addr(otherIPv4) {
			t.Errorf("after three rounds: %+v", r)
		}
	})
}

func TestNoAddressIsReportedWithoutAnswers(t *testing.T) {
	network, providers := newInternet(5)
	for _, f := range providers {
		f.respond = func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.NoAnswer} }
	}
	run(t, network, plan(providers), detect.Start{}, func(*detect.Detector) {
		time.Sleep(time.Minute)
		if r := network.last(); r.Addr.IsValid() {
			t.Errorf("got %+v", r)
		}
	})
	d := detect.New(plan(providers), nil)
	if got := d.Settle(t.Context()); got.Addr.IsValid() || got.Status != detect.Holding {
		t.Errorf("settled on %+v", got)
	}
}

// On a day without a change, on which every twentieth lookup fails, no hour exceeds the budget of queries.
func TestQuietDayStaysWithinTheBudget(t *testing.T) {
	network, providers := newInternet(5)
	network.everyNth = 20
	run(t, network, plan(providers), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) { time.Sleep(24 * time.Hour) })

	const minHourlyPerProvider, minHourly = 22, 110 // about 80 % of the budget
	all := network.hourlyPeak(allProviders)
	t.Logf("%d queries in a day, at most %d in an hour", network.totalQueries(allProviders), all)
	if all > maxQueries {
		t.Errorf("%d queries in an hour, want at most 140", all)
	}
	for _, f := range providers {
		if n := network.hourlyPeak(f.id.Operator); n > maxQueriesPerProvider {
			t.Errorf("%d queries to %s in an hour, want at most 28", n, f.id.Operator)
		}
		if n := network.totalQueries(f.id.Operator); n < 24*minHourlyPerProvider {
			t.Errorf("%d queries to %s in a day: the others get its share", n, f.id.Operator)
		}
	}

	audits := 0 // periodic rounds, with answers of all five providers
	for _, r := range network.reports {
		if r.Round && len(r.Answers) == 5 {
			audits++
		}
	}
	if audits < 80 || audits > 97 {
		t.Errorf("%d audits in a day, want about one each quarter of an hour", audits)
	}

	// The Detector must also use the budget: without queries, it would never be exceeded.
	if n := network.totalQueries(allProviders); n < 24*minHourly {
		t.Errorf("%d queries in a day: too few to detect changes quickly", n)
	}

	longest := longestTimeUnconfirmed(network.reports)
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
	network, providers := newInternet(5)
	p := plan(providers)
	p.Router = network.router(func() (netip.Addr, error) {
		network.mu.Lock()
		defer network.mu.Unlock()
		return network.addr, nil
	})

	run(t, network, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(3 * time.Hour)
		from := time.Now()
		time.Sleep(time.Hour)
		if n := network.asked(allProviders, from) - network.asked("router", from); n > 25 { // five audits of five providers
			t.Errorf("%d external queries in an hour, want the audits only", n)
		}
		lastReport := from
		for _, r := range network.since(from) {
			if r.At.Sub(lastReport) > time.Minute {
				t.Errorf("no report from %s to %s", lastReport, r.At)
			}
			lastReport = r.At
		}

		for _, next := range []string{otherIPv4, siteIPv4, otherIPv4} {
			time.Sleep(10*time.Minute + 300*time.Millisecond)
			network.set(next)
			time.Sleep(2 * time.Second)
			if r := network.last(); !isVerifiedAs(r, next) {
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
			network, providers := newInternet(5)
			var down atomic.Bool
			p := plan(providers)
			// The router has its own network, because it responds while the providers do not.
			p.Router = new(internet).router(func() (netip.Addr, error) {
				if down.Load() {
					return netip.Addr{}, c.err
				}
				network.mu.Lock()
				defer network.mu.Unlock()
				return network.addr, nil
			})
			startsDuringOutage := c.before == 0
			down.Store(startsDuringOutage)

			run(t, network, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
				time.Sleep(c.before)
				down.Store(true)
				network.setOffline(!c.reachable)
				time.Sleep(outage)

				// The site comes back with a new address.
				network.set(otherIPv4)
				network.setOffline(false)
				down.Store(false)
				time.Sleep(2 * time.Second)
				if r := network.last(); !isVerifiedAs(r, otherIPv4) {
					t.Errorf("%s for %s: two seconds later: %s %s, %s", name, outage, r.Status, r.Addr, r.Reason)
				}
			})
		}
	}
}

// A router that has never reported an address may not support the protocol, and is queried less and less often.
func TestUnresponsiveRouterIsQueriedLessOften(t *testing.T) {
	network, providers := newInternet(5)
	p := plan(providers)
	p.Router = network.router(func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.NoAnswer} })
	run(t, network, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		from := time.Now()
		time.Sleep(time.Hour)
		if n := network.asked("router", from); n > 80 {
			t.Errorf("%d queries in an hour, want about one a minute", n)
		}
	})
}

func TestDetectionRecoversAfterAnOutage(t *testing.T) {
	network, providers := newInternet(5)
	run(t, network, plan(providers), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Hour)
		network.setOffline(true)
		time.Sleep(3 * time.Hour)
		if r := network.last(); !isHoldingAt(r, siteIPv4) || len(r.Silent) != 5 {
			t.Errorf("cut off: %+v", r)
		}

		network.setOffline(false)
		network.set(otherIPv4)
		reconnected := time.Now()
		time.Sleep(time.Minute)
		r := network.last()
		if !isVerifiedAs(r, otherIPv4) {
			t.Fatalf("a minute after the outage: %+v", r)
		}
		for _, r := range network.since(reconnected) {
			if r.Changed && r.At.Sub(reconnected) > 45*time.Second {
				t.Errorf("the change was detected after %s", r.At.Sub(reconnected))
			}
		}
	})
}

// With too few responses, the address is kept, the delay between rounds grows, and detection recovers automatically.
func TestAddressIsKeptWithTooFewAnswers(t *testing.T) {
	network, providers := newInternet(5)
	down := true
	for _, f := range providers[:3] {
		f.respond = func() (netip.Addr, error) {
			network.mu.Lock()
			defer network.mu.Unlock()
			if down {
				return netip.Addr{}, &detect.Error{Kind: detect.Refused}
			}
			return network.addr, nil
		}
	}

	run(t, network, plan(providers), detect.Start{Addr: addr(otherIPv4)}, func(*detect.Detector) {
		time.Sleep(2 * time.Hour)
		if r := network.last(); !isHoldingAt(r, otherIPv4) || r.Agreed != 2 {
			t.Errorf("got %+v", r)
		}
		if n := network.hourlyPeak("op4"); n > maxQueriesPerProvider {
			t.Errorf("%d queries to one provider in an hour", n)
		}

		network.mu.Lock()
		down = false
		network.mu.Unlock()
		time.Sleep(6 * time.Minute)
		if r := network.last(); !isVerifiedAs(r, siteIPv4) {
			t.Errorf("recovered: %+v", r)
		}
	})
}

// A provider that always reports a wrong address is outvoted and reported. It is no longer used as a canary, so it does not cause rounds.
func TestOneWrongProviderIsOutvoted(t *testing.T) {
	network, providers := newInternet(5)
	providers[2].respond = always(otherIPv4)
	run(t, network, plan(providers), detect.Start{Addr: addr(siteIPv4)}, func(d *detect.Detector) {
		time.Sleep(12 * time.Hour)
		r := network.last()
		onlyOp2Dissents := len(r.Dissenters) == 1 && r.Dissenters[0].Name == "op2"
		if !isVerifiedAs(r, siteIPv4) || !onlyOp2Dissents {
			t.Errorf("got %+v", r)
		}
		if st := d.States()[2]; !st.Differs || st.Last.Addr != addr(otherIPv4) {
			t.Errorf("state: %+v", st)
		}
	})

	if n := network.hourlyPeak("op2"); n > 6 { // about once per audit
		t.Errorf("the wrong provider was queried %d times in an hour", n)
	}
	if n := network.hourlyPeak(allProviders); n > maxQueries {
		t.Errorf("%d queries in an hour", n)
	}
	for _, r := range network.reports {
		if r.Addr != addr(siteIPv4) {
			t.Errorf("%s: published %v", r.At, r.Addr)
		}
	}
}

// Two providers that report the same wrong address can only prevent a quorum.
func TestTwoWrongProvidersOnlyPreventAQuorum(t *testing.T) {
	network, providers := newInternet(5)
	providers[1].respond, providers[4].respond = always(otherIPv4), always(otherIPv4)
	run(t, network, plan(providers), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(12 * time.Hour)
		if r := network.last(); r.Status != detect.Ambiguous || r.Addr != addr(siteIPv4) {
			t.Errorf("got %+v", r)
		}
	})
	for _, r := range network.reports {
		if r.Addr != addr(siteIPv4) {
			t.Errorf("%s: published %v", r.At, r.Addr)
		}
	}
	if n := network.hourlyPeak("op0"); n > maxQueriesPerProvider {
		t.Errorf("%d queries to a correct provider in an hour", n)
	}
}
