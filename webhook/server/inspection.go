package server

import (
	"cmp"
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/server/statelease"
	"github.com/spokedns/spokedns/webhook/stored"
)

// AwaitSites waits until the address of each site is known, the first attempt to get it has failed, or ctx ends.
func (s *Server) AwaitSites(ctx context.Context) {
	const pollInterval = 10 * time.Millisecond
	for ctx.Err() == nil && s.sites.anyNew(func(site wanip.Snapshot) bool { return site.IsStarting }) {
		listwatch.Wait(ctx, pollInterval)
	}
}

// FoundZones returns the zones from DNSZones, by view.
func (s *Server) FoundZones() (map[string][]zonesource.Zone, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	find, err := s.zonesFromObjects(s.Configuration())
	if find == nil { // an error, or no view takes its zones from DNSZones
		return nil, err
	}
	return find()
}

// storedState reads the state in the webhook's Lease, if it has one.
func (s *Server) storedState(ctx context.Context) (stored.Document, error) {
	settings := s.Configuration().Server
	name := cmp.Or(settings.StateLease, settings.Lease)
	if name == "" {
		return nil, nil
	}
	leases, err := leasesIn(s.cluster)
	if err != nil {
		return nil, err
	}
	text, err := (&statelease.Lease{Leases: leases, Name: name}).Read(ctx)
	if err != nil {
		return nil, err
	}
	return stored.Parse(text)
}

// ReadStoredState gives a run on copies what the running webhook has stored for it. The diagnosis reports an error.
func (s *Server) ReadStoredState(ctx context.Context, reader stored.Reader) {
	if state, err := s.storedState(ctx); err == nil {
		s.resume(state, reader)
	}
}

// LeaderAddress returns the address of the running leader's web pages, from its Lease.
func LeaderAddress(ctx context.Context, cluster *rest.Config, name string) (string, error) {
	leases, err := leasesIn(cluster)
	if err != nil {
		return "", err
	}
	lease, err := leases.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	return election.AddressIn(lease, time.Now())
}
