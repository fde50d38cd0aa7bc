package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

func TestExternalDNSIsSilentIfItPausesLongerThanUsual(t *testing.T) {
	for _, c := range []struct{ interval, quiet, silent time.Duration }{
		{time.Second, 70 * time.Second, 80 * time.Second},
		{time.Minute, 110 * time.Second, 130 * time.Second},
		{10 * time.Minute, 19 * time.Minute, 21 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			var a activity
			protocol := a.observe(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				if time.Sleep(time.Hour); a.problems(time.Now()) != nil {
					t.Error("an open request counts as silence")
				}
			}))
			for range 3 {
				time.Sleep(c.interval)
				protocol.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/records", nil))
			}
			if a.problems(time.Now().Add(c.quiet)) != nil || a.problems(time.Now().Add(c.silent)) == nil {
				t.Errorf("with an interval of %s, the silence must begin between %s and %s", c.interval, c.quiet, c.silent)
			}
		})
	}
}

// With --events, the pauses are shorter than the interval while objects change, and once after the start.
func TestEarlySynchronizationsDoNotShortenTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var changes uint64
		a := activity{objectChanges: func() uint64 { return changes }}
		protocol := a.observe(http.NotFoundHandler())
		for i := range 10 {
			protocol.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/records", nil))
			if a.problems(time.Now().Add(3*time.Minute)) != nil || a.problems(time.Now().Add(6*time.Minute)) == nil {
				t.Errorf("after %d synchronizations, the silence must begin after five minutes", i+1)
			}
			time.Sleep(5 * time.Second)
			changes += uint64(min(i, 1))
		}
	})
}

func TestAStandbyOnlyHasItsOwnProblems(t *testing.T) {
	all := []problem.Problem{
		{Kind: problem.NamesHeld, View: "public"}, {Kind: problem.ChangesFail, View: "local"}, {Kind: problem.EditSelectsNothing},
		{Kind: problem.ExternalDNSSilent}, {Kind: problem.ConfigurationRefused},
	}
	for want, s := range map[string]scope{
		"[NamesHeld ChangesFail EditSelectsNothing ExternalDNSSilent ConfigurationRefused]": {},
		"[ChangesFail SynchronizationFails ConfigurationRefused]":                           {isStandby: true, localViews: []string{"local"}},
		"[ConfigurationRefused]": {isStandby: true},
	} {
		var kinds []problem.Kind
		for _, p := range s.problems(slices.Clone(all)) {
			kinds = append(kinds, p.Kind)
		}
		if got := fmt.Sprint(kinds); got != want {
			t.Errorf("%+v: got %s, want %s", s, got, want)
		}
	}
}

func TestASiteWithoutIPControllerIsQuiet(t *testing.T) {
	address := netip.MustParseAddr("203.0.113.10")
	snapshot := wanip.Snapshot{IPv4: wanip.Reading{Kind: wanip.Known, Addr: address, Origin: wanip.FromFallback}}
	if got := siteProblems("site", wanip.IPv4, snapshot); got != nil {
		t.Errorf("without an ipcontroller, got %v", got)
	}
	snapshot.State.IPv4.Addr = address
	if got := siteProblems("site", wanip.IPv4, snapshot); len(got) != 1 || got[0].Kind != problem.SiteAddressFallback {
		t.Errorf("after the ipcontroller has stopped, got %v", got)
	}
}
