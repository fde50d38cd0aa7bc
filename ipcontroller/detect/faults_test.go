package detect_test

import (
	"context"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// traits returns the traits that a report has found and explained.
func traits(r detect.Report) map[detect.Trait]bool {
	m := map[detect.Trait]bool{}
	for _, f := range r.Findings {
		m[f.Trait] = f.Detail != ""
	}
	return m
}

// A source with a rate limit is not queried before the time in Retry-After, but later it is.
func TestABreakerHonoursRetryAfter(t *testing.T) {
	for _, tt := range []struct {
		name               string
		after              time.Duration // Retry-After; 0 if there is none
		minPause, maxPause time.Duration // the range for the length of the pause
	}{
		{name: "ten minutes", after: 10 * time.Minute, minPause: 10 * time.Minute, maxPause: 11*time.Minute + 30*time.Second},
		{name: "an hour and more", after: 100 * time.Hour, minPause: time.Hour, maxPause: time.Hour + 90*time.Second},
		{name: "nothing", after: 0, minPause: time.Minute, maxPause: 5 * time.Minute},
	} {
		w, fakes := newInternet(5)
		var asked []time.Time
		fakes[1].respond = func() (netip.Addr, error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			asked = append(asked, time.Now())
			if len(asked) == 1 { // only the first query is throttled
				return netip.Addr{}, &detect.Error{Kind: detect.Throttled, RetryAfter: tt.after}
			}
			return w.addr, nil
		}

		run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(d *detect.Detector) {
			time.Sleep(30 * time.Second)
			if st := d.States()[1]; st.Suspended.IsZero() || detect.KindOf(st.Last.Err) != detect.Throttled {
				t.Errorf("%s: state %+v", tt.name, st)
			}
			time.Sleep(3 * time.Hour)
			if st := d.States()[1]; !st.Suspended.IsZero() || st.Last.Addr != addr(siteIPv4) {
				t.Errorf("%s: state %+v", tt.name, st)
			}
		})

		if len(asked) < 2 {
			t.Fatalf("%s: never asked again", tt.name)
		}
		// After its pause, a source may have to wait for the next audit, the periodic round that queries all sources.
		const maxAuditInterval = 17 * time.Minute
		if gap := asked[1].Sub(asked[0]); gap < tt.minPause || gap > tt.maxPause+maxAuditInterval {
			t.Errorf("%s: asked again after %s", tt.name, gap)
		}
	}
}

// The pause of a source that always throttles doubles from a minute to an hour. The other sources still verify the address.
func TestABreakerWaitsLongerEachTime(t *testing.T) {
	w, fakes := newInternet(5)
	var asked []time.Time
	fakes[0].respond = func() (netip.Addr, error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		asked = append(asked, time.Now())
		return netip.Addr{}, &detect.Error{Kind: detect.Throttled}
	}

	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) { time.Sleep(24 * time.Hour) })
	if n := len(asked); n < 20 || n > 40 {
		t.Errorf("asked %d times in a day, want once an hour and a few times before that", n)
	}
	for i := 1; i < len(asked); i++ {
		gap := asked[i].Sub(asked[i-1])
		minGap := time.Minute
		if i > 7 { // by now, the pause has doubled up to its maximum
			minGap = time.Hour
		}
		if gap < minGap || gap > 80*time.Minute { // the longest pause, and the wait for the next audit
			t.Errorf("asked again after %s at attempt %d", gap, i)
		}
	}
	if r := w.last(); r.Status != detect.Verified {
		t.Errorf("got %+v", r)
	}
}

// The site is behind another NAT whenever the router's address differs from the one that the providers see.
func TestCarrierGradeNATIsReported(t *testing.T) {
	for _, tt := range []struct {
		router string
		want   bool
	}{
		{router: "100.64.9.9", want: true},
		{router: "192.168.178.2", want: true},
		{router: otherIPv4, want: true},
		{router: siteIPv4, want: false},
	} {
		w, fakes := newInternet(5)
		p := plan(fakes)
		p.Router = w.router(always(tt.router))
		run(t, w, p, detect.Start{}, func(*detect.Detector) {
			time.Sleep(16 * time.Minute) // audits are about 15 minutes apart
			r := w.last()
			if !isVerifiedAs(r, siteIPv4) {
				t.Errorf("%s: %+v", tt.router, r)
			}
			if got := traits(r)[detect.BehindCGNAT]; got != tt.want {
				t.Errorf("%s: found %v", tt.router, r.Findings)
			}

			from := time.Now()
			time.Sleep(time.Hour)
			// A router that always reports another address does not cause rounds.
			if n := w.asked("op0", from); n > maxQueriesPerProvider {
				t.Errorf("%s: %d queries to a provider", tt.router, n)
			}
		})
	}
}

// If the site alternates between two Internet connections, the findings report that.
func TestSeveralEgressesAreReported(t *testing.T) {
	w, fakes := newInternet(5)
	var mu sync.Mutex
	lookups := 0
	oneConnection := false
	for _, f := range fakes {
		f.respond = func() (netip.Addr, error) {
			mu.Lock()
			defer mu.Unlock()
			lookups++
			if oneConnection || lookups%2 == 0 {
				return addr(otherIPv4), nil
			}
			return addr(siteIPv4), nil
		}
	}

	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(20 * time.Minute)
		if r := w.last(); !traits(r)[detect.SeveralEgresses] || r.Addr != addr(siteIPv4) {
			t.Errorf("got %+v", r)
		}

		mu.Lock()
		oneConnection = true
		mu.Unlock()
		time.Sleep(12 * time.Minute)
		if r := w.last(); len(r.Findings) > 0 || r.Addr != addr(otherIPv4) {
			t.Errorf("twelve minutes after one connection was lost: %+v", r)
		}
	})
}

func TestACleanChangeIsNoSecondEgress(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(20 * time.Minute)
		w.set(otherIPv4)
		time.Sleep(time.Hour)
	})
	for _, r := range w.reports {
		if len(r.Findings) > 0 {
			t.Errorf("%s: found %v", r.At, r.Findings)
		}
	}
}

func TestProxyIsReported(t *testing.T) {
	// The first three providers use HTTPS, and see the address of a proxy. The others use DNS, and see that of the site.
	w, fakes := newInternet(5)
	for _, f := range fakes[:3] {
		f.respond = always(otherIPv4)
	}
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Minute)
		if r := w.last(); !traits(r)[detect.BehindProxy] || r.Status != detect.Ambiguous || r.Addr != addr(siteIPv4) {
			t.Errorf("got %+v", r)
		}
	})

	// One provider reports the proxy itself. The other four still verify the address.
	w, fakes = newInternet(5)
	fakes[0].respond = func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.Proxied} }
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Minute)
		if r := w.last(); !traits(r)[detect.BehindProxy] || r.Status != detect.Verified {
			t.Errorf("got %+v", r)
		}
	})
}

// A source that never responds does not delay a change on which the others agree.
func TestASilentSourceIsNotWaitedFor(t *testing.T) {
	w, fakes := newInternet(5)
	fakes[4].rtt = time.Hour
	run(t, w, plan(fakes), detect.Start{}, func(*detect.Detector) {
		time.Sleep(6 * time.Second)
		const maxConfirmationTime = 5*time.Second + 100*time.Millisecond // from the first round to the one that verifies the address
		if r := w.last(); r.Status != detect.Verified || r.At.Sub(w.reports[0].At) > maxConfirmationTime {
			t.Errorf("got %+v", r)
		}
	})
}

func TestStaticAddressIsPublishedAtOnce(t *testing.T) {
	w, _ := newInternet(0)
	p := detect.Plan{Family: detect.IPv4, Static: true, Need: 1, Sources: []detect.Source{
		&detect.Static{ID: detect.Identity{Name: "static", Operator: "site", Via: detect.ViaLocal}, Addr: addr(siteIPv4)}}}
	run(t, w, p, detect.Start{Addr: addr(otherIPv4), Inherited: true}, func(d *detect.Detector) {
		synctest.Wait()
		if r := w.last(); r.Status != detect.Fixed || r.Addr != addr(siteIPv4) || !r.Changed {
			t.Errorf("got %+v", r)
		}
		if got := d.Settle(context.Background()); got.Status != detect.Fixed || got.Addr != addr(siteIPv4) {
			t.Errorf("settled on %+v", got)
		}

		time.Sleep(time.Hour)
		if n := len(w.allReports()); n < 3 { // an audit is due about every 15 minutes
			t.Errorf("%d reports in an hour", n)
		}
		for range 60 {
			time.Sleep(time.Minute)
			if time.Since(w.last().At) > wanip.Heartbeat {
				t.Fatalf("the last confirmation is %s old, so the address becomes stale for its readers", time.Since(w.last().At))
			}
		}
	})
}

// Addresses from the cluster are read often and confirmed once. They are kept while the cluster does not respond.
func TestAddressFromTheClusterIsFollowed(t *testing.T) {
	w, fakes := newInternet(1)
	fakes[0].id.Via = detect.ViaLocal
	p := plan(fakes)
	p.Need = 1
	run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(time.Hour)
		w.set(otherIPv4)
		time.Sleep(45 * time.Second)
		if r := w.last(); !isVerifiedAs(r, otherIPv4) {
			t.Errorf("got %+v", r)
		}
		w.setOffline(true)
		time.Sleep(time.Hour)
		if r := w.last(); !isHoldingAt(r, otherIPv4) {
			t.Errorf("cut off: %+v", r)
		}
	})
}

// Settle tolerates one wrong provider of five, and passes each answer to the observer. The fakes answer after 40 ms.
func TestSettle(t *testing.T) {
	for _, tt := range []struct {
		name           string
		wrongProviders int
		want           detect.Status
	}{{"all correct", 0, detect.Verified}, {"one is wrong", 1, detect.Verified}, {"two are wrong", 2, detect.Ambiguous}} {
		synctest.Test(t, func(t *testing.T) {
			w, fakes := newInternet(5)
			for _, f := range fakes[:tt.wrongProviders] {
				f.respond = always(otherIPv4)
			}
			var mu sync.Mutex
			seen := 0
			d := detect.New(plan(fakes), func(family detect.Family, a detect.Answer) {
				mu.Lock()
				defer mu.Unlock()
				seen++
				if family != detect.IPv4 || a.Source.Name == "" || a.RTT != 40*time.Millisecond {
					t.Errorf("observed %s %+v", family, a)
				}
			})

			got := d.Settle(t.Context())
			var wantAddr netip.Addr
			if tt.want == detect.Verified {
				wantAddr = addr(siteIPv4)
			}
			if got.Status != tt.want || got.Addr != wantAddr {
				t.Errorf("%s: %+v", tt.name, got)
			}
			if n := w.totalQueries(allProviders); n != seen || n > 10 { // two rounds of five
				t.Errorf("%s: %d queries, %d observed", tt.name, n, seen)
			}
		})
	}
}

// Settle ends without an address if it is different in each round.
func TestSettleGivesUpIfTheAddressKeepsChanging(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, fakes := newInternet(3)
		p := plan(fakes)
		p.Need = 2
		for _, f := range fakes {
			f.respond = func() (netip.Addr, error) {
				return netip.AddrFrom4([4]byte{8, 26, 56, byte(time.Now().Second())}), nil
			}
		}
		if got := detect.New(p, nil).Settle(t.Context()); got.Status != detect.Holding || got.Addr.IsValid() {
			t.Errorf("got %+v", got)
		}
		if n := w.totalQueries(allProviders); n != 12 {
			t.Errorf("%d queries, want 4 rounds of 3", n)
		}
	})
}

// A round waits for two slow providers that could change its result.
func TestRoundWaitsForSlowDissenters(t *testing.T) {
	w, fakes := newInternet(5)
	for _, f := range fakes[:2] {
		f.respond = always(otherIPv4)
		f.rtt = 2 * time.Second
	}
	run(t, w, plan(fakes), detect.Start{}, func(*detect.Detector) {
		time.Sleep(time.Minute)
		if r := w.last(); r.Status != detect.Ambiguous || r.Addr.IsValid() {
			t.Errorf("got %+v", r)
		}
	})
}

// If the site is offline several times in an hour, the failed queries do not use up the budget, because they have reached no provider.
func TestFlappingLinkDoesNotUseUpTheBudget(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(2 * time.Hour)
		for i := range 5 {
			w.setOffline(true)
			time.Sleep(6 * time.Minute)
			if r := w.last(); !isHoldingAt(r, siteIPv4) {
				t.Errorf("during outage %d: %+v", i, r)
			}
			w.setOffline(false)
			time.Sleep(time.Minute)
			if r := w.last(); r.Status != detect.Verified {
				t.Errorf("after outage %d: %+v", i, r)
			}
		}
	})
}

// Detection continues after several changes have used up the reserve of the budget.
func TestDetectionContinuesAfterSeveralChanges(t *testing.T) {
	w, fakes := newInternet(5)
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		time.Sleep(2 * time.Hour)
		for _, next := range []string{otherIPv4, siteIPv4, otherIPv4} {
			w.set(next)
			time.Sleep(time.Minute)
		}
		from := time.Now()
		time.Sleep(5 * time.Minute)
		if n := len(w.since(from)); n < 8 { // the address is checked about every 30 seconds
			t.Errorf("%d reports in five minutes", n)
		}
	})
}

// Failed canaries, the queries of single sources, are repeated. That must leave enough of the budget for audits, the periodic rounds.
func TestAuditsAreNotStarved(t *testing.T) {
	w, fakes := newInternet(5)
	w.everyNth = 3 // every third lookup fails
	p := plan(fakes)
	p.PerOperator = 8 // a tight budget of queries to each provider in an hour
	run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) { time.Sleep(24 * time.Hour) })

	last := w.reports[0].At
	longest := time.Duration(0)
	for _, r := range w.reports {
		if r.Round {
			longest = max(longest, r.At.Sub(last))
			last = r.At
		}
	}
	t.Logf("at most %s without a round", longest)
	if longest > 75*time.Minute { // the budget is per hour, and the order of the canaries is random
		t.Errorf("%s without a round", longest)
	}
}
