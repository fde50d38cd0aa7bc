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
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// A replacement is a new replica in a rolling update. It makes trials, in which it reads from each DNS service, and stays unready while it
// would work worse than the leader. A provider is a sidecar in its pod that forwards the requests to the service.

// errorOfStoppedProvider returns the error of the real backend if its connections are refused.
func errorOfStoppedProvider(t *testing.T) (err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		peers := chain.Peers{Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}}
		b, configErr := peers.New(chain.Config{Provider: "pdns"}, nil, slog.New(slog.DiscardHandler))
		if configErr != nil {
			t.Fatal(configErr)
		}
		defer b.Close()
		_, err = b.List(t.Context(), "example.org")
	})
	return err
}

// An error blocks a replacement if its own pod is the cause, and not an outage. In unclear cases, the state of the leader decides.
func TestOnlyErrorsOfThePodBlockAReplacement(t *testing.T) {
	anyState := []viewState{viewWorks, viewUnknown, viewFails}
	refused := errorOfStoppedProvider(t)
	denied := &backend.Error{Kind: backend.Denied, Err: errors.New("403")}
	rejected := &backend.Error{Kind: backend.Rejected, Err: errors.New("404")}
	for name, c := range map[string]struct {
		err            error
		sidecar        bool
		blocksIfLeader []viewState // the states of the leader's view in which err blocks; nil: never
	}{
		"the provider has crashed":    {err: refused, sidecar: true, blocksIfLeader: anyState},
		"the provider fails":          {err: errors.New("500"), sidecar: true, blocksIfLeader: []viewState{viewWorks}},
		"the provider is slow":        {err: context.DeadlineExceeded, sidecar: true, blocksIfLeader: nil},
		"the service is unreachable":  {err: refused, blocksIfLeader: nil},
		"the service fails":           {err: errors.New("500"), blocksIfLeader: nil},
		"the zone does not exist":     {err: rejected, blocksIfLeader: []viewState{viewWorks, viewUnknown}},
		"the credentials are refused": {err: denied, blocksIfLeader: []viewState{viewWorks, viewUnknown}},
	} {
		for _, inLeader := range anyState {
			want := slices.Contains(c.blocksIfLeader, inLeader)
			if got := blocksReplacement(c.err, c.sidecar, inLeader); got != want {
				t.Errorf("%s, and the leader's state is %q: blocks: %t", name, inLeader, got)
			}
		}
	}
}

// While its trials fail, a replica is unready, lets others take the Lease first, and reports the failure once. That ends when a trial
// succeeds, or when it becomes the leader nevertheless.
func TestAReplacementWaitsUntilItWorksOrLeads(t *testing.T) {
	const noRequirement = ""
	for _, becomesLeader := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var readyz readyzHandler
			readyz.synchronized.Store(true)
			readyz.replacement.leaderAddress = func() string { return "leader" }
			whyUnready := func() error { return readyz.check(noRequirement) }
			leaseDelay := readyz.extraLeaseDelay
			if whyUnready() == nil {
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
			go readyz.replacement.run(t.Context(), leads.Load, try, func(error) { reports.Add(1) })
			time.Sleep(time.Hour)
			holdsBack := whyUnready() != nil && leaseDelay() != 0
			if !holdsBack || reports.Load() != 1 {
				t.Errorf("while it fails: %v, waits %s for the Lease, %d reports", whyUnready(), leaseDelay(), reports.Load())
			}

			leads.Store(becomesLeader)
			works.Store(!becomesLeader)
			time.Sleep(time.Minute)
			if whyUnready() != nil || leaseDelay() != 0 {
				t.Errorf("afterwards: %v, waits %s for the Lease", whyUnready(), leaseDelay())
			}
		})
	}
}

// A provider that starts slowly refuses connections before its token is rejected. Both errors are reported. The second one has
// another text in each trial, so the reports end after maxReports, which is 3.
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

// An outage is no reason to stay unready. But after a failed trial, or behind a provider, what looks like an outage may hide rejected
// credentials. Then it must last for outageConfirmation before the replica is ready.
func TestOneUnclearTrialDoesNotReplaceTheLeader(t *testing.T) {
	denied := errors.New("denied")
	for name, c := range map[string]struct {
		results              []error // of successive trials; nil is a success, and the last one is repeated
		isReadySoon, isReady bool    // before outageConfirmation has passed, and long after it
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

// A view of the leader only counts as working if it can be read, and the leader's external-dns has synchronized.
func TestAReplacementReadsTheViewsOfTheLeader(t *testing.T) {
	readyz := &readyzHandler{
		ready:    func() ([]string, error) { return nil, nil },
		readable: func() map[string]bool { return map[string]bool{"public": true, "internal": false} },
	}
	leader := httptest.NewServer(readyz)
	defer leader.Close()
	for synchronized, wantPublic := range map[bool]viewState{true: viewWorks, false: viewFails} {
		readyz.synchronized.Store(synchronized)
		got := viewsOfLeader(t.Context(), leader.Listener.Addr().String()+"/replicas/x")
		if !maps.Equal(got, map[string]viewState{"public": wantPublic, "internal": viewFails}) {
			t.Errorf("synchronized %t: %v", synchronized, got)
		}
	}
}

// refusingBackend is a backend that can only list one zone.
type refusingBackend struct {
	backend.Backend
	readable string
}

func (b refusingBackend) List(_ context.Context, zone string) ([]backend.RRset, error) {
	if zone == b.readable {
		return nil, nil
	}
	return nil, &backend.Error{Kind: backend.Rejected, Zone: zone, Err: errors.New("refused")}
}

func TestAReplacementMayOnlyLackTheZonesThatTheLeaderLacks(t *testing.T) {
	readyz := &readyzHandler{
		ready:    func() ([]string, error) { return nil, nil },
		readable: func() map[string]bool { return map[string]bool{"public": true, "public/gone.example": false} },
	}
	readyz.synchronized.Store(true)
	leader := httptest.NewServer(readyz)
	defer leader.Close()
	for _, c := range []struct {
		zones, readable string
		isBlocked       bool
	}{
		{"gone.example example.org", "example.org", false},
		{"gone.example", "", false},
		{"gone.example example.org", "", true},
		{"gone.example example.org exmaple.com", "example.org", true},
		{"example.org", "", true},
	} {
		b := backendkind.Opened{Backend: refusingBackend{readable: c.readable}}
		b.View.Name, b.View.Zones = "public", strings.Fields(c.zones)
		if blocking, outage := tryView(t.Context(), b, nil, leader.Listener.Addr().String()); (blocking != nil) != c.isBlocked || outage != nil {
			t.Errorf("%+v: got %v and %v", c, blocking, outage)
		}
	}
}
