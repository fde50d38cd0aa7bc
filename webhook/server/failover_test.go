package server

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/policy"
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
	address string // can be changed; at first oldAddress
	backend *failingBackend
	logged  bytes.Buffer
}

func newSiteServer(t *testing.T) *siteServer {
	t.Helper()
	s := &siteServer{address: oldAddress, backend: &failingBackend{Backend: memoryZone(t)}}
	s.Server = &Server{log: slog.New(slog.NewTextHandler(&s.logged, nil)), sites: newSites(nil, slog.New(slog.DiscardHandler))}
	rules, err := policy.New(policy.Config{
		Views: []policy.View{{
			Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{{Action: policy.Rewrite, Target: "site"}},
		}},
		Targets: map[string]policy.Target{"site": {WANIP: &policy.WANIP{Name: "wan"}}},
	})
	if err != nil {
		t.Fatal(err)
	}

	p, err := providerFor(s.backend, func(c *view.Config) {
		c.Policy, c.Log = rules, s.log
		c.Site = func(string) policy.Site {
			return policy.Site{V4: policy.Reading{Addr: netip.MustParseAddr(s.address)}, V6: policy.Reading{Absent: true}}
		}
		c.Moves = func(string) view.Moves {
			return view.Moves{V4: view.Move{To: netip.MustParseAddr(s.address), From: []netip.Addr{netip.MustParseAddr(oldAddress)}}}
		}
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
	return s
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
		{name: "only errors", failures: 100, attempts: failoverAttempts, address: oldAddress},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSiteServer(t)
				s.backend.failures = c.failures
				s.address = newAddress
				s.moveRecords(t.Context(), rate.NewLimiter(rate.Every(failoverInterval), failoverBurst))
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
		s.address = newAddress
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		done := make(chan struct{})
		go func() {
			s.failOver(ctx)
			close(done)
		}()

		s.sites.signal()
		synctest.Wait()
		s.address = latestAddress
		s.sites.signal()
		synctest.Wait()
		s.expectRecord(t, latestAddress)
		if s.backend.attempts != 2 {
			t.Errorf("%d attempts, want 2", s.backend.attempts)
		}

		cancel()
		<-done
	})
}

func TestFailoverFollowsAWriteThatWasPlannedWithTheFormerAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSiteServer(t)
		go s.failOver(t.Context())
		externalDNS := leaderOnly{s.Server}
		adjusted, err := view.Whole{InParts: externalDNS}.Adjust(t.Context(), []*endpoint.Endpoint{
			endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1"), endpoint.NewEndpoint("zoo.example.org", "A", "10.0.0.1"),
		})
		if err != nil {
			t.Fatal(err)
		}

		s.address = newAddress
		s.sites.signal()
		synctest.Wait()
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
		limit := rate.NewLimiter(rate.Every(failoverInterval), failoverBurst)
		changeAddress := func(times int) {
			for range times {
				// As after a synchronization of external-dns with the old address.
				restore := backend.Change{Old: wwwWith(newAddress), New: wwwWith(oldAddress)}
				_ = s.backend.Backend.Apply(t.Context(), "example.org", []backend.Change{restore}) // the address may already be the old one
				s.address = newAddress
				if _, err := s.Current().Labelled(t.Context()); err != nil {
					t.Fatal(err)
				}
				s.moveRecords(t.Context(), limit)
			}
		}

		changeAddress(failoverBurst + 5)
		if s.backend.attempts != failoverBurst {
			t.Errorf("the record was changed %d times in a row, want %d", s.backend.attempts, failoverBurst)
		}
		if !strings.Contains(s.logged.String(), "changes too often") {
			t.Error("the limit is not logged")
		}

		time.Sleep(failoverInterval)
		changeAddress(2)
		if s.backend.attempts != failoverBurst+1 {
			t.Errorf("the record was changed %d times a minute later, want once", s.backend.attempts-failoverBurst)
		}
	})
}

func wwwWith(address string) *backend.RRset {
	return &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: 5 * time.Minute, Values: []string{address}}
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
