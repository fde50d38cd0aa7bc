package detect_test

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Package wanip accepts every report of a day with many errors, and its State has the same address as the Detector.
func TestPackageWanipAcceptsEveryReport(t *testing.T) {
	w, fakes := newInternet(5)
	w.failing = 0.05                     // the fraction of lookups that fail
	fakes[3].respond = always(otherIPv4) // one provider is always wrong
	p := plan(fakes)
	p.Router = w.router(always("100.64.1.1")) // an address of carrier-grade NAT
	run(t, w, p, detect.Start{}, func(*detect.Detector) {
		time.Sleep(time.Hour)
		w.setOffline(true)
		time.Sleep(time.Hour)
		w.setOffline(false)
		w.set("5.9.10.11")
		time.Sleep(30 * time.Minute)
		w.mu.Lock()
		w.failing = 0 // so that the last report, which is checked below, does not depend on chance
		w.mu.Unlock()
		time.Sleep(30 * time.Minute)
	})

	// Apply the reports one by one, as the writer of the ConfigMap does.
	var stored wanip.Finding
	quorums := 0
	for _, r := range w.reports {
		converted := r.WAN()
		next, err := stored.After(converted)
		if err != nil {
			t.Fatalf("%s: %v: %+v", r.At, err, converted)
		}
		stored = next
		if stored.Addr != r.Addr || stored.Status != r.Status {
			t.Fatalf("%s: the Finding has %v (%s), but the report has %v (%s)", r.At, stored.Addr, stored.Status, r.Addr, r.Status)
		}
		if converted.Quorum {
			quorums++
			const need = 3
			moreAskedThanNeeded := len(converted.Votes.Sources) > need && converted.Votes.Asked > need
			if !moreAskedThanNeeded || converted.Votes.Agree < need {
				t.Errorf("%s: votes %+v", r.At, converted.Votes)
			}
		}
	}
	onlyBehindCGNAT := w.last().Behind(detect.BehindCGNAT) && !w.last().Behind(detect.BehindProxy)
	if stored.Addr != addr("5.9.10.11") || quorums < 5 || !onlyBehindCGNAT {
		t.Errorf("in the end %+v after %d quorums, %v", stored, quorums, w.last().Findings)
	}
}

func TestFallbackRequiresAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, fakes := newInternet(5)
		ask := detect.Fallback(detect.New(plan(fakes), nil))
		if a, err := ask(t.Context(), detect.IPv4); err != nil || a != addr(siteIPv4) {
			t.Errorf("got %v, %v", a, err)
		}
		if a, err := ask(t.Context(), detect.IPv6); err == nil || a.IsValid() {
			t.Errorf("a family without a Detector: %v, %v", a, err)
		}
		for _, f := range fakes[:2] {
			f.respond = always(otherIPv4)
		}
		if a, err := ask(t.Context(), detect.IPv4); err == nil || a.IsValid() {
			t.Errorf("two providers report the same wrong address: %v, %v", a, err)
		}
	})
}

func TestThePrefixIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := detect.Config{}
		c.IPv4.Mode = detect.ModeOff
		c.IPv6 = detect.FamilyConfig{Mode: detect.ModePrefix, HostID: "::53", PrefixBits: 60}
		plans, err := c.Plans(nil)
		if err != nil || len(plans) != 1 || len(plans[0].Sources) != 5 {
			t.Fatal(plans, err)
		}
		p := plans[0]
		// The providers see different temporary addresses with the same prefix, and agree.
		for i, s := range p.Sources {
			seen := netip.MustParsePrefix("2606:2800:21f:cb00::/60").Addr().As16()
			seen[len(seen)-1] = byte(i + 1)
			p.Sources[i] = &detect.HostID{Source: &detect.Static{ID: s.Identity(), Addr: netip.AddrFrom16(seen)}, Bits: 60, Host: addr("::53")}
		}

		ctx, cancel := context.WithCancel(t.Context())
		var last wanip.Report
		go detect.New(p, nil).Run(ctx, detect.Start{}, func(r detect.Report) { last = r.WAN() })
		time.Sleep(6 * time.Second) // two rounds
		cancel()
		synctest.Wait()
		hasAddress := last.Status == wanip.Verified && last.Addr == addr("2606:2800:21f:cb00::53")
		hasPrefix := last.Mode == wanip.ModePrefixHostID && last.Prefix.String() == "2606:2800:21f:cb00::/60"
		if !hasAddress || !hasPrefix {
			t.Errorf("got %+v", last)
		}
	})
}
