package detect_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/detect/detecttest"
)

// answersOf returns one provider's answer for each kind of error. The empty kind is an address.
func answersOf(kinds ...detect.Kind) (answers []detect.Answer) {
	for i, kind := range kinds {
		name := fmt.Sprint("op", i)
		a := detect.Answer{Source: detect.Identity{Name: name, Operator: name, Via: detect.ViaHTTPS}, Addr: addr(siteIPv4)}
		if kind != "" {
			a.Addr, a.Err = netip.Addr{}, &detect.Error{Kind: kind}
		}
		answers = append(answers, a)
	}
	return answers
}

// disconnected returns the answer of a router without an address.
func disconnected(t *testing.T) detect.Answer {
	t.Helper()
	router, err := detecttest.StartRouter()
	if err != nil {
		t.Fatal(err)
	}
	defer router.Close()
	router.Say(netip.IPv4Unspecified())
	return detect.Ask(t.Context(), &detect.PortMap{ID: detect.Identity{Via: detect.ViaRouter}, Server: router.PortMap()}, detect.IPv4)
}

func TestWhatShowsThatALineIsDown(t *testing.T) {
	const silent, paused = detect.NoAnswer, detect.Suspended
	local := detect.Identity{Via: detect.ViaLocal}
	ask := func(s detect.Source) []detect.Answer { return []detect.Answer{detect.Ask(t.Context(), s, detect.IPv4)} }
	service := func(err error, addrs ...netip.Addr) []detect.Answer {
		return ask(&detect.Addresses{ID: local, List: func(context.Context) ([]netip.Addr, error) { return addrs, err }})
	}
	silentRouter := detect.Answer{Source: detect.Identity{Via: detect.ViaRouter}, Err: &detect.Error{Kind: silent}}
	for name, tt := range map[string]struct {
		answers []detect.Answer
		want    string
	}{
		"all are silent":           {answersOf(silent, silent, silent, silent, silent), "none of 5 address providers"},
		"the queried are silent":   {answersOf(silent, silent, silent, paused, paused), "none of 3 address providers"},
		"most are paused":          {answersOf(silent, silent, paused, paused, paused), ""},
		"one is silent":            {answersOf(silent), ""},
		"no quorum":                {answersOf(silent, silent, silent, silent, ""), ""},
		"a rate limit":             {answersOf(silent, silent, silent, silent, detect.Throttled), ""},
		"a router has no address":  {append(answersOf("", "", ""), disconnected(t)), "the router has no external address"},
		"a router is silent":       {append(answersOf("", "", ""), silentRouter), ""},
		"a Service has an address": {service(nil, addr(siteIPv4)), ""},
		"a Service has two":        {service(nil, addr(siteIPv4), addr(otherIPv4)), ""},
		"a Service has none":       {service(nil), "no ipv4 address"},
		"a Service is behind NAT":  {service(nil, addr("100.64.0.7")), "carrier-grade NAT"},
		"a Service is gone":        {service(fmt.Errorf("%w: not found", detect.ErrGone)), "not found"},
		"the API server is down":   {service(errors.New("connection refused")), ""},
		"an interface has none":    {ask(&detect.Interface{ID: local, Name: "lo"}), "has no stable public ipv4 address"},
		"an interface is gone":     {ask(&detect.Interface{ID: local, Name: "missing0"}), "there is no interface missing0"},
	} {
		once := detect.Outage{}.Next(tt.answers, false)
		got := once.Next(tt.answers, false).Reason
		if once.Reason != "" || (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: %+v and then %q, want %q", name, once, got, tt.want)
		}
	}
}

func TestALineIsDownOnlyWithoutAnyResponse(t *testing.T) {
	kinds := []detect.Kind{detect.NoAnswer, detect.NoAnswer, detect.NoAnswer, detect.Suspended, detect.Throttled, detect.Refused, ""}
	responded := func(k detect.Kind) bool { return k != detect.NoAnswer && k != detect.Suspended }
	rapid.Check(t, func(t *rapid.T) {
		var o detect.Outage
		silentRounds := 0
		for _, round := range rapid.SliceOf(rapid.SliceOfN(rapid.SampledFrom(kinds), 3, 5)).Draw(t, "rounds") {
			before := o
			o = o.Next(answersOf(round...), false)
			silentRounds++
			if slices.ContainsFunc(round, responded) {
				silentRounds = 0
			}
			if silentRounds < 2 && o.Reason != "" || silentRounds > 0 && before.Reason != "" && o.Reason == "" {
				t.Fatalf("%+v after %+v and %d rounds without a response", o, before, silentRounds)
			}
		}
	})
}

// await returns how long it takes until the last report says, or no longer says, that the line is down.
func (w *internet) await(down bool) time.Duration {
	start := time.Now()
	for (w.last().Down != "") != down && time.Since(start) < time.Hour {
		time.Sleep(250 * time.Millisecond)
	}
	return time.Since(start)
}

func TestAnOutageAndItsEndAreSeenSoon(t *testing.T) {
	for _, hasRouter := range []bool{false, true} {
		w, fakes := newInternet(5)
		p := plan(fakes)
		if hasRouter { // which keeps its address
			p.Probe = true
			p.Router = &detect.Static{ID: detect.Identity{Name: "router", Via: detect.ViaRouter}, Addr: addr(siteIPv4)}
		}
		var down, up []time.Duration
		run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
			for i := range 100 {
				offset := time.Duration(i) * 7919 * time.Millisecond % time.Minute
				time.Sleep(20*time.Minute + offset)
				w.setOffline(true)
				down = append(down, w.await(true))
				time.Sleep(10*time.Minute + offset)
				w.setOffline(false)
				up = append(up, w.await(false))
			}
		})
		slices.Sort(down)
		slices.Sort(up)
		t.Logf("down: median %s, at most %s; up: median %s, at most %s", down[50], down[99], up[50], up[99])
		if down[99] > 55*time.Second || up[99] > 45*time.Second {
			t.Errorf("router %v: down after %s, up after %s", hasRouter, down[99], up[99])
		}
		w.withinBudget(t, fakes)
	}
}

func TestFailingProvidersAndShortGapsAreNoOutage(t *testing.T) {
	w, fakes := newInternet(5)
	w.failing = 0.05
	fakes[0].rtt = time.Hour
	run(t, w, plan(fakes), detect.Start{}, func(*detect.Detector) {
		for range 500 {
			w.setOffline(true)
			time.Sleep(3 * time.Second)
			w.setOffline(false)
			time.Sleep(97 * time.Second)
		}
	})
	if i := slices.IndexFunc(w.reports, func(r detect.Report) bool { return r.Down != "" }); i >= 0 {
		t.Errorf("got %+v", w.reports[i])
	}
}

func TestAnOutageLastsUntilTheNewAddressIsConfirmed(t *testing.T) {
	w, fakes := newInternet(5)
	w.offline = true
	run(t, w, plan(fakes), detect.Start{Addr: addr(siteIPv4), Inherited: true, Down: "as before"}, func(*detect.Detector) {
		time.Sleep(5 * time.Minute)
		w.set(otherIPv4)
		w.setOffline(false)
		time.Sleep(time.Minute)
	})
	for _, r := range w.reports {
		if (r.WAN().Down == "") != (r.Addr == addr(otherIPv4)) {
			t.Errorf("%s: %s with %q", r.At, r.Addr, r.Down)
		}
	}
	if !isVerifiedAs(w.last(), otherIPv4) {
		t.Errorf("got %+v", w.last())
	}
}

// The providers still respond, because the queries leave by another line.
func TestARouterReportsAnOutageWithinSeconds(t *testing.T) {
	lost := disconnected(t).Err
	var isLost atomic.Bool
	w, fakes := newInternet(5)
	p := plan(fakes)
	p.Router = w.router(func() (netip.Addr, error) {
		if isLost.Load() {
			return netip.Addr{}, lost
		}
		return addr(siteIPv4), nil
	})
	run(t, w, p, detect.Start{Addr: addr(siteIPv4)}, func(*detect.Detector) {
		for _, down := range []bool{true, false} {
			time.Sleep(10 * time.Minute)
			isLost.Store(down)
			if took := w.await(down); took > 6*time.Second {
				t.Errorf("down = %v after %s", down, took)
			}
		}
	})
}

func TestALocalAddressIsSeenSoonAfterALongOutage(t *testing.T) {
	var isBack atomic.Bool
	w, _ := newInternet(0)
	source := &detect.Addresses{ID: detect.Identity{Via: detect.ViaLocal}, List: func(context.Context) ([]netip.Addr, error) {
		if isBack.Load() {
			return []netip.Addr{addr(siteIPv4)}, nil
		}
		return nil, nil
	}}
	run(t, w, detect.Plan{Family: detect.IPv4, Need: 1, Sources: []detect.Source{source}}, detect.Start{}, func(*detect.Detector) {
		down := w.await(true)
		time.Sleep(time.Hour)
		isBack.Store(true)
		if up := w.await(false); down > 5*time.Second || up > 40*time.Second {
			t.Errorf("down after %s, up after %s", down, up)
		}
	})
}

func TestCarrierGradeNATOutlastsARestartAndASilentRouter(t *testing.T) {
	w, fakes := newInternet(5)
	p := plan(fakes)
	p.Router = w.router(func() (netip.Addr, error) { return netip.Addr{}, &detect.Error{Kind: detect.NoAnswer} })
	run(t, w, p, detect.Start{Addr: addr(siteIPv4), BehindCGNAT: true}, func(*detect.Detector) { time.Sleep(time.Hour) })
	if slices.ContainsFunc(w.reports, func(r detect.Report) bool { return !r.Behind(detect.BehindCGNAT) }) {
		t.Error("the finding was lost")
	}
}
