package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
)

// errorOfStoppedProvider returns the error of the real backend if its connections are refused.
func errorOfStoppedProvider(t *testing.T) (err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		peers := chain.Peers{Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}}
		b, invalid := peers.New(chain.Config{Provider: "pdns"}, nil, slog.New(slog.DiscardHandler))
		if invalid != nil {
			t.Fatal(invalid)
		}
		defer b.Close()
		_, err = b.List(t.Context(), "example.org")
	})
	return err
}

func TestOnlyErrorsOfThePodBlockAReplacement(t *testing.T) {
	states := []viewState{viewWorks, viewUnknown, viewFails}
	refused := errorOfStoppedProvider(t)
	denied := &backend.Error{Kind: backend.Denied, Err: errors.New("403")}
	for name, c := range map[string]struct {
		err      error
		sidecar  bool
		blocking []viewState
	}{
		"the provider has crashed":    {err: refused, sidecar: true, blocking: states},
		"the provider fails":          {err: errors.New("500"), sidecar: true, blocking: []viewState{viewWorks}},
		"the provider is slow":        {err: context.DeadlineExceeded, sidecar: true, blocking: nil},
		"the service is unreachable":  {err: refused, blocking: nil},
		"the service fails":           {err: errors.New("500"), blocking: nil},
		"the credentials are refused": {err: denied, blocking: []viewState{viewWorks, viewUnknown}},
	} {
		for _, inLeader := range states {
			want := slices.Contains(c.blocking, inLeader)
			if got := blocksReplacement(c.err, c.sidecar, inLeader); got != want {
				t.Errorf("%s, and the leader's state is %q: blocks: %t", name, inLeader, got)
			}
		}
	}
}

func TestAReplacementWaitsUntilItWorksOrLeads(t *testing.T) {
	const noRequirement = ""
	for _, becomesLeader := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var z readyzHandler
			z.synchronized.Store(true)
			z.replacement.leaderAddress = func() string { return "leader" }
			if z.check(noRequirement) == nil {
				t.Error("the replica is ready before its first trial")
			}

			var leads, works atomic.Bool
			var reports atomic.Int32
			try := func(string) error {
				if works.Load() {
					return nil
				}
				return errors.New("denied")
			}
			go z.replacement.run(t.Context(), leads.Load, try, func(error) { reports.Add(1) })
			time.Sleep(time.Hour)
			holdsBack := z.check(noRequirement) != nil && z.hesitate() != 0
			if !holdsBack || reports.Load() != 1 {
				t.Errorf("while it fails: %v, waits %s for the Lease, %d reports", z.check(noRequirement), z.hesitate(), reports.Load())
			}

			leads.Store(becomesLeader)
			works.Store(!becomesLeader)
			time.Sleep(time.Minute)
			if z.check(noRequirement) != nil || z.hesitate() != 0 {
				t.Errorf("afterwards: %v, waits %s for the Lease", z.check(noRequirement), z.hesitate())
			}
		})
	}
}

// A provider that starts slowly refuses connections before its token is rejected.
func TestAReplacementReportsAFewDifferentFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := replacementCheck{leaderAddress: func() string { return "leader" }}
		trials := 0
		try := func(string) error {
			trials++
			if trials <= 5 {
				return errors.New("refused")
			}
			return fmt.Errorf("denied %d", trials)
		}
		var reports []string
		leads := func() bool { return trials == 20 } // ends the run
		check.run(t.Context(), leads, try, func(err error) {
			reports = append(reports, errors.Unwrap(err).Error())
		})
		if want := []string{"refused", "denied 6", "denied 7"}; !slices.Equal(reports, want) {
			t.Errorf("reports %q, want %q", reports, want)
		}
	})
}

func TestOneUnclearTrialDoesNotReplaceTheLeader(t *testing.T) {
	denied := errors.New("denied")
	for name, c := range map[string]struct {
		results              []error // the last one is repeated
		isReadySoon, isReady bool
	}{
		"a timeout between rejections": {
			results:     []error{denied, denied, errServiceOutage, denied},
			isReadySoon: false,
			isReady:     false,
		},
		"a provider is slow to be rejected": {
			results:     []error{errProviderOutage, denied, errProviderOutage, denied},
			isReadySoon: false,
			isReady:     false,
		},
		"a provider is slow once":              {results: []error{errProviderOutage, nil}, isReadySoon: true, isReady: true},
		"the service is unreachable":           {results: []error{errServiceOutage}, isReadySoon: true, isReady: true},
		"a provider starts during an outage":   {results: []error{denied, errProviderOutage}, isReadySoon: false, isReady: true},
		"the service behind a provider is off": {results: []error{errProviderOutage}, isReadySoon: false, isReady: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			check := replacementCheck{leaderAddress: func() string { return "leader" }}
			trials := 0
			try := func(string) error {
				last := len(c.results) - 1
				result := c.results[min(trials, last)]
				trials++
				return result
			}
			neverLeads := func() bool { return false }
			go check.run(t.Context(), neverLeads, try, func(error) {})
			time.Sleep(outageConfirmation / 2)
			isReadySoon := check.err() == nil
			time.Sleep(time.Hour)
			isReady := check.err() == nil
			if isReadySoon != c.isReadySoon || isReady != c.isReady {
				t.Errorf("%s: ready soon: %t, and in the end: %t", name, isReadySoon, isReady)
			}
		})
	}
}

func TestAReplacementReadsTheViewsOfTheLeader(t *testing.T) {
	z := &readyzHandler{
		ready:    func() ([]string, error) { return nil, nil },
		readable: func() map[string]bool { return map[string]bool{"public": true, "internal": false} },
	}
	leader := httptest.NewServer(z)
	defer leader.Close()
	for synchronized, public := range map[bool]viewState{true: viewWorks, false: viewFails} {
		z.synchronized.Store(synchronized)
		got := viewsOfLeader(t.Context(), leader.Listener.Addr().String()+"/replicas/x")
		if !maps.Equal(got, map[string]viewState{"public": public, "internal": viewFails}) {
			t.Errorf("synchronized %t: %v", synchronized, got)
		}
	}
}
