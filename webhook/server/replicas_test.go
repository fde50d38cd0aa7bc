package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/view"
)

// sharedZone is a zone that two replicas and other programs change.
type sharedZone struct {
	*memory.Backend
	t      *testing.T
	mu     sync.Mutex
	source *rand.Rand
}

// random returns a number below n.
func (z *sharedZone) random(n int) int {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.source.IntN(n)
}

// sleepUpTo sleeps for a random time below limit.
func (z *sharedZone) sleepUpTo(limit time.Duration) {
	time.Sleep(time.Duration(z.random(int(limit.Milliseconds()))) * time.Millisecond)
}

func (z *sharedZone) addresses() map[string]string {
	rrsets, err := z.List(context.Background(), "example.org")
	if err != nil {
		z.t.Error(err)
	}
	out := map[string]string{}
	for _, r := range rrsets {
		out[r.Name] = r.Values[0]
	}
	return out
}

// change sets the address of a host, as another program does.
func (z *sharedZone) change(host, address string) {
	rrset := func(address string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: host, Type: "A"}, TTL: time.Minute, Values: []string{address}}
	}
	change := backend.Change{New: rrset(address)}
	if old, ok := z.addresses()[host]; ok {
		change.Old = rrset(old)
	}
	if err := z.Apply(context.Background(), "example.org", []backend.Change{change}); err != nil {
		z.t.Error(err)
	}
}

// changeRandomNames makes up to four pairs of changes: one to the sources of external-dns, which owns the names that begin with h, and one
// by another program, directly in the zone. It records the addresses of that program in others.
func (z *sharedZone) changeRandomNames(round int, external *externalDNS, others map[string]string) {
	for range z.random(5) {
		host := fmt.Sprintf("h%d.example.org", z.random(15))
		address := fmt.Sprintf("10.0.%d.%d", round%250, z.random(250))
		if z.random(3) == 0 {
			external.remove(host)
		} else {
			external.set(host, address)
		}
		other := fmt.Sprintf("o%d.example.org", z.random(15))
		others[other] = address
		z.change(other, address)
		z.sleepUpTo(3 * time.Second)
	}
}

// podBackend is the slow connection of one pod to the zone.
type podBackend struct {
	*sharedZone
	life context.Context // ends when the pod is killed
}

// Apply reports an error if the pod is killed during the call. The changes can have been made nevertheless.
func (b podBackend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	b.sleepUpTo(300 * time.Millisecond)
	if b.life.Err() != nil && b.random(2) == 0 {
		return b.life.Err()
	}
	existing := b.addresses()
	for _, c := range changes {
		if c.New != nil && existing[c.New.Name] == c.New.Values[0] {
			b.t.Errorf("%s is changed to %s, which it already has", c.New.Name, c.New.Values[0])
		}
	}
	err := b.sharedZone.Apply(context.WithoutCancel(ctx), zone, changes)
	b.sleepUpTo(300 * time.Millisecond)
	return errors.Join(err, b.life.Err())
}

// pod is a webhook with its external-dns. It runs until kill or shutDown is called.
type pod struct {
	*Server
	api            *leaseClient
	kill, shutDown func()
}

func (z *sharedZone) startPod(leases *leaseServer, name string, external *externalDNS) *pod {
	life, endLife := context.WithCancel(z.t.Context())
	synchronizing, stopSynchronizing := context.WithCancel(life)
	p := &pod{
		Server: &Server{metrics: view.NewMetrics(prometheus.NewRegistry())},
		api:    &leaseClient{leaseServer: leases},
	}
	prepareTerm := func(context.Context) error {
		provider, err := providerFor(podBackend{z, life}, func(c *view.Config) { c.Metrics = p.metrics })
		if err != nil {
			return err
		}
		views := new(view.Switch)
		views.Replace(provider)
		p.views.Store(views)
		return nil
	}
	p.leadership.useElection(election.Config{
		Leases: p.api, Name: "external-dns", Identity: name, Log: slog.New(slog.DiscardHandler),
	}, prepareTerm, p.metrics.Forget)

	var synchronizations, candidate sync.WaitGroup
	candidate.Go(func() { p.leadership.election.Run(life) })
	synchronizations.Go(func() {
		for synchronizing.Err() == nil {
			err := external.synchronize(life, leaderOnly{p.Server})
			expected := alreadyLogged(err) || errors.Is(err, errLeaseLost) || errors.Is(err, context.Canceled)
			if err != nil && life.Err() == nil && !expected {
				z.t.Errorf("%s: %v", name, err)
			}
			time.Sleep(3 * time.Second)
		}
	})

	p.kill = func() {
		p.api.disconnected.Store(true) // a crashed pod does not release the Lease
		endLife()
		stopSynchronizing()
	}
	p.shutDown = func() {
		stopSynchronizing()
		synchronizations.Wait()
		endLife()
		candidate.Wait()
	}
	return p
}

// The leader is killed, shut down or disconnected a thousand times while names and other records of the zone change. No record may be lost
// or left over, and no change may be made twice.
func TestZoneIsCorrectAfterManyLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		zone := &sharedZone{Backend: memoryZone(t), t: t, source: rand.New(rand.NewPCG(3, 4))}
		leases := &leaseServer{}
		external := &externalDNS{addresses: map[string]string{}}
		others := map[string]string{} // the addresses that another program has written, by host
		steadyHost := func(i int) string { return fmt.Sprintf("h-steady%d.example.org", i) }
		const steadyHosts = 20 // they never change, so they must exist at every moment
		for i := range steadyHosts {
			external.set(steadyHost(i), "10.0.0.1")
		}
		podNames := []string{"a", "b"}
		pods := []*pod{zone.startPod(leases, podNames[0], external), zone.startPod(leases, podNames[1], external)}
		time.Sleep(time.Minute)

		for round := range sampletest.Size(1000) {
			changeNames := func() { zone.changeRandomNames(round, external, others) }
			changeNames()

			leader := slices.IndexFunc(pods, func(p *pod) bool { return p.leadership.mayWrite() })
			if leader < 0 {
				t.Fatalf("round %d: there is no leader", round)
			}
			switch zone.random(3) {
			case 0: // the leader crashes, and restarts
				pods[leader].kill()
				time.Sleep(time.Second)
				changeNames()
				pods[leader] = zone.startPod(leases, podNames[leader], external)
			case 1: // another pod replaces the leader
				pods[leader].shutDown()
				pods[leader] = zone.startPod(leases, fmt.Sprintf("%s%d", podNames[leader], round), external)
			default: // the leader loses the API server for a while
				pods[leader].api.disconnected.Store(true)
				zone.sleepUpTo(15 * time.Second)
				changeNames()
				pods[leader].api.disconnected.Store(false)
			}

			existing := zone.addresses()
			for i := range steadyHosts {
				if existing[steadyHost(i)] == "" {
					t.Fatalf("round %d: %s was deleted", round, steadyHost(i))
				}
			}

			time.Sleep(20 * time.Second) // enough for an election and a synchronization
			want := maps.Clone(others)
			maps.Copy(want, external.addresses)
			if got := zone.addresses(); !maps.Equal(got, want) {
				t.Fatalf("round %d: the zone has %v, want %v", round, got, want)
			}
		}
		for _, p := range pods {
			p.shutDown()
		}
	})
}
