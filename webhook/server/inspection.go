package server

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/server/statelease"
)

// TargetAddresses returns the current addresses or ranges of a target, and why some are unknown or may be outdated.
func (s *Server) TargetAddresses(name string) (addresses []string, problem string) {
	if s.objectTargets.Has(name) {
		current := s.objectTargets.Addresses(name)
		return current.Values, current.Problem
	}
	t, _, site, isSite := s.sites.lookUp(name)
	if !isSite {
		target := s.Configuration().Targets[name]
		translated := slices.DeleteFunc(slices.Sorted(maps.Values(target.NAT)), func(to string) bool { return to == "" })
		return slices.Concat(target.Static, slices.Compact(translated)), ""
	}

	var readings []wanip.Reading
	if t.v4 {
		readings = append(readings, site.IPv4)
	}
	if t.v6 {
		readings = append(readings, site.IPv6)
	}
	for _, r := range readings {
		switch r.Kind {
		case wanip.Absent:
			continue
		case wanip.Known:
			addresses = append(addresses, r.Addr.String())
		default:
			problem = cmp.Or(problem, r.Why)
		}
	}
	return addresses, problem
}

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

// ZoneObjects returns the DNSZones that have been read. FoundZones reports errors.
func (s *Server) ZoneObjects() (objects []zonesource.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.zoneSource != nil {
		objects, _ = s.zoneSource.Objects()
	}
	return objects
}

// ReadEdits reads what the running webhook has stored about earlier configurations. It does nothing if there is no Lease.
func (s *Server) ReadEdits(ctx context.Context) error {
	settings := s.Configuration().Server
	name := cmp.Or(settings.StateLease, settings.Lease)
	if name == "" {
		return nil
	}

	leases, err := leasesIn(s.cluster)
	if err != nil {
		return err
	}
	lease := &statelease.Lease{Leases: leases, Name: name}
	text, err := lease.Read(ctx)
	if err != nil || text == "" {
		return err
	}

	var stored savedState
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		return err
	}
	s.resume(savedState{Edits: stored.Edits})
	return nil
}

// UnmatchedValues returns values in the configuration that select no object: those that an edit of a rule has introduced (dangling), and
// those that are probably misspelled.
func (s *Server) UnmatchedValues() (dangling, misspelled []ruleedit.Dangling) {
	claims := s.watcher.Snapshot()
	return s.Current().Provider().DanglingEdits(claims), s.Configuration().Policy().Misspelled(claims)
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
