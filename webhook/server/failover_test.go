package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/targetwatch"
	"github.com/spokedns/spokedns/webhook/view"
)

const (
	oldAddress    = "8.8.8.8"
	newAddress    = "9.9.9.9"
	latestAddress = "1.1.1.1"
)

// failingBackend is a backend whose first changes fail.
type failingBackend struct {
	*memory.Backend
	failures, attempts int
}

func (b *failingBackend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	b.attempts++
	if b.attempts <= b.failures {
		return &backend.Error{Kind: backend.Temporary, Op: "memory: update", Zone: zone, Err: errors.New("no route to host")}
	}
	return b.Backend.Apply(ctx, zone, changes)
}

// siteServer is a Server with one published name, www.example.org, that has the address of a site.
type siteServer struct {
	*Server
	address atomic.Value // at first oldAddress
	backend *failingBackend
	logged  bytes.Buffer
}

func newSiteServer(t *testing.T) *siteServer {
	t.Helper()
	s := &siteServer{backend: &failingBackend{Backend: memoryZone(t)}}
	s.address.Store(oldAddress)
	s.Server = &Server{log: slog.New(slog.NewTextHandler(&s.logged, nil)), targetChanged: make(chan struct{}, 1)}
	s.targets = targetwatch.New(nil, s.log, func() { sleep.Wake(s.targetChanged) })
	s.targets.Sources = []targetwatch.Source{siteSource{address: &s.address}}
	targets := tree.Targets{"site": {WANIP: &tree.WANIP{Name: "wan"}}}
	if err := s.targets.Use(t.Context(), targets); err != nil {
		t.Fatal(err)
	}
	rules, err := policy.New(policy.Config{
		Views: []policy.View{{
			Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{{Action: policy.Rewrite, Target: "site"}},
		}},
		Targets: targets,
	})
	if err != nil {
		t.Fatal(err)
	}

	p, err := providerFor(s.backend, func(c *view.Config) {
		c.Policy, c.Log, c.Targets, c.Failover = rules, s.log, s.targets.Tree, true
	})
	if err != nil {
		t.Fatal(err)
	}
	s.views.Store(new(view.Switch))
	s.Current().Replace(p)

	requested := &endpoint.Endpoint{DNSName: "www.example.org", RecordType: "A", Targets: endpoint.Targets{"10.0.0.1"}}
	adjusted, err := view.Whole{InParts: p}.Adjust(t.Context(), []*endpoint.Endpoint{requested})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.ApplyParts(t.Context(), extdns.OnePart(&plan.Changes{Create: adjusted})); err != nil {
		t.Fatal(err)
	}
	s.backend.attempts = 0
	go s.failOver(t.Context())
	synctest.Wait()
	return s
}

// siteSource is a source whose targets have one address.
type siteSource struct{ address *atomic.Value }

func (siteSource) Use(context.Context, tree.Targets) error { return nil }

func (s siteSource) Read(string) (tree.Reading, bool) {
	return tree.Reading{Value: tree.ValueOf([]string{s.address.Load().(string)})}, true
}

// moveTo gives the site another address, and waits for the first attempt to publish it.
func (s *siteServer) moveTo(address string) {
	s.address.Store(address)
	s.targets.Changed()
	synctest.Wait()
}

// expectRecord requires that the published name has an address.
func (s *siteServer) expectRecord(t *testing.T, address string) {
	t.Helper()
	rrsets, err := s.backend.List(t.Context(), "example.org")
	if err != nil || len(rrsets) != 1 || rrsets[0].Values[0] != address {
		t.Errorf("the zone has %v (%v), want %s", rrsets, err, address)
	}
}

func TestFailoverIsRepeatedAfterErrors(t *testing.T) {
	for _, c := range []struct {
		name               string
		failures, attempts int
		address            string
	}{
		{name: "no error", failures: 0, attempts: 1, address: newAddress},
		{name: "two errors", failures: 2, attempts: 3, address: newAddress},
		{name: "a long outage without external-dns", failures: 12, attempts: 13, address: newAddress},
		{name: "only errors", failures: 100, attempts: 15, address: oldAddress}, // after the first minute, one each minute
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSiteServer(t)
				s.backend.failures = c.failures
				s.moveTo(newAddress)
				time.Sleep(10 * time.Minute)
				synctest.Wait()
				if s.backend.attempts != c.attempts {
					t.Errorf("%d attempts, want %d", s.backend.attempts, c.attempts)
				}
				s.expectRecord(t, c.address)
				logged := strings.Contains(s.logged.String(), "no route to host")
				wantLogged := c.failures > 0
				if logged != wantLogged {
					t.Errorf("the error is logged: %t, want %t; the log is:\n%s", logged, wantLogged, s.logged.String())
				}
			})
		})
	}
}

// If the address changes again after an error, the next attempt uses the latest address.
func TestFailoverUsesLatestAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSiteServer(t)
		s.backend.failures = 1
		s.moveTo(newAddress)
		s.moveTo(latestAddress)
		s.expectRecord(t, latestAddress)
		if s.backend.attempts != 2 {
			t.Errorf("%d attempts, want 2", s.backend.attempts)
		}
	})
}

func TestFailoverFollowsAWriteThatWasPlannedWithTheFormerAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSiteServer(t)
		externalDNS := leaderOnly{s.Server}
		adjusted, err := view.Whole{InParts: externalDNS}.Adjust(t.Context(), []*endpoint.Endpoint{
			endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1"), endpoint.NewEndpoint("zoo.example.org", "A", "10.0.0.1"),
		})
		if err != nil {
			t.Fatal(err)
		}

		s.moveTo(newAddress)
		if err := externalDNS.ApplyParts(t.Context(), extdns.OnePart(&plan.Changes{Create: adjusted[1:]})); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		rrsets, err := s.backend.List(t.Context(), "example.org")
		if err != nil || len(rrsets) != 2 || rrsets[0].Values[0] != newAddress || rrsets[1].Values[0] != newAddress {
			t.Errorf("the zone has %v (%v), want two names at %s", rrsets, err, newAddress)
		}
	})
}

// If a site's address changes all the time, the records are changed a few times, and then once a minute.
func TestFailoverIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSiteServer(t)
		const burst = 3
		for i := range burst + 5 {
			s.moveTo(fmt.Sprint("9.9.9.", i))
		}
		if s.backend.attempts != burst {
			t.Errorf("the record was changed %d times in a row, want %d", s.backend.attempts, burst)
		}
		if !strings.Contains(s.logged.String(), "changes too often") {
			t.Error("the limit is not logged")
		}

		time.Sleep(time.Minute + updateInterval)
		synctest.Wait()
		s.expectRecord(t, "9.9.9.7")
		if s.moveTo(newAddress); s.backend.attempts != burst+1 {
			t.Errorf("the record was changed %d times a minute later, want once", s.backend.attempts-burst)
		}
	})
}

func TestTheLimitAlsoAppliesWhileChangesFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSiteServer(t)
		s.backend.failures = 100
		for i := range 9 {
			s.moveTo(fmt.Sprint("9.9.9.", i))
		}
		if s.backend.attempts != 3 {
			t.Errorf("got %d attempts, want 3", s.backend.attempts)
		}
	})
}

// A panic in background work does not end the program.
func TestPanicBecomesError(t *testing.T) {
	var log bytes.Buffer
	s := &Server{log: slog.New(slog.NewTextHandler(&log, nil))}
	err := s.whileLeading(t.Context(), func(context.Context) error { panic("no such record") })
	if err == nil || !strings.Contains(log.String(), "no such record") {
		t.Errorf("got %v and the log %q, want both to have the panic", err, log.String())
	}
}
