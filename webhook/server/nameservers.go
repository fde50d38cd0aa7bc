package server

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/server/delegation"
	"github.com/spokedns/spokedns/webhook/status"
)

// AskNameServers adds an answer for each name server that lacks a name which its primary has. names has one host, once for each view.
func (s pageSource) AskNameServers(ctx context.Context, names []status.Name) {
	const ofThisMachine = ""
	resolver, err := delegation.NewResolver(ofThisMachine)
	if err != nil {
		return
	}
	var running sync.WaitGroup
	for i := range names {
		n := &names[i]
		zone := s.server.zoneOf(n, names)
		canQueryPrimary := zone.Primary != nil
		if !canQueryPrimary || n.State != status.Published {
			continue
		}
		var published []backend.RRset
		for _, r := range n.Records {
			published = append(published, backend.RRset{Key: backend.Key{Name: n.Host, Type: r.Type}, Values: r.Values})
		}
		running.Go(func() {
			reasons := resolver.Outdated(ctx, zone, published)
			for _, server := range slices.Sorted(maps.Keys(reasons)) {
				n.Answers = append(n.Answers, status.Answer{Server: server, Problem: reasons[server]})
			}
		})
	}
	running.Wait()
}

// zoneOf returns the zone of a name, with its primary server, and those of other views that have the same zone. inAllViews has the same
// host, once for each view.
func (s *Server) zoneOf(n *status.Name, inAllViews []status.Name) delegation.Zone {
	viewHasZone := map[string]bool{}
	for i := range inAllViews {
		viewHasZone[inAllViews[i].View] = inAllViews[i].Zone == n.Zone
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	zone := delegation.Zone{Name: n.Zone}
	for _, b := range s.backends {
		primary, answersQueries := b.Backend.(backend.Asker)
		if b.View.Name == n.View {
			zone.Primary = primary
			zone.IsPublic = b.IsForInternet()
		} else if answersQueries && viewHasZone[b.View.Name] {
			zone.OtherViews = append(zone.OtherViews, primary)
		}
	}
	return zone
}
