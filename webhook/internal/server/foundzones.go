package server

import (
	"context"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
	"github.com/spokedns/spokedns/webhook/internal/server/zonefinder"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/zonesource"
	"github.com/spokedns/spokedns/webhook/zonesource/follow"
)

// foundZones returns the zones that are not in the configuration, by the name of the view.
type foundZones = func() (map[string][]zonesource.Zone, error)

// foundZonesOf implements Found of view.Config. It returns nil if all zones are in the configuration.
func (s *Server) foundZonesOf(ctx context.Context, f *config.File, backends []backendkind.Opened) (foundZones, error) {
	ofObjects, err := s.zonesFromObjects(f)
	if err != nil || !slices.ContainsFunc(f.Views, config.View.FindsZonesAtService) {
		return ofObjects, err
	}
	ofServices, err := s.zonesAtServices(ctx, f, backends)
	if err != nil || ofObjects == nil {
		return ofServices, err
	}
	return func() (map[string][]zonesource.Zone, error) {
		all, err := ofObjects()
		if err != nil {
			return nil, err
		}
		more, err := ofServices()
		maps.Copy(all, more)
		return all, err
	}, nil
}

// zonesFromObjects returns the zones from DNSZones, or nil if no view uses them. The DNSZones are watched from the first configuration that
// uses them until the program exits.
func (s *Server) zonesFromObjects(f *config.File) (foundZones, error) {
	if !f.FindsZones() {
		return nil, nil
	}
	if s.zoneSource == nil {
		source, err := follow.New(s.cluster, s.log)
		if err != nil {
			return nil, err
		}
		s.zoneSource = source
		go source.Run(s.background)
	}
	source := s.zoneSource
	views := f.ZoneViews()
	return func() (map[string][]zonesource.Zone, error) {
		objects, err := source.Objects()
		if err != nil {
			return nil, err
		}
		return zonesource.Assign(views, objects), nil
	}, nil
}

// zonesAtServices returns the zones that views find at their services.
func (s *Server) zonesAtServices(ctx context.Context, f *config.File, backends []backendkind.Opened) (foundZones, error) {
	if s.copies != nil && s.copies.Empty {
		return func() (map[string][]zonesource.Zone, error) { return s.assumedZones(f), nil }, nil
	}

	finder := zonefinder.New(findingViews(backends))
	if s.copies != nil { // a plan must not omit a view
		finder.Await(ctx)
		found, err := finder.Zones(ctx)
		return func() (map[string][]zonesource.Zone, error) { return found, nil }, err
	}

	ctx, cancel := context.WithTimeout(ctx, zoneListTimeout)
	defer cancel()
	finder.Await(ctx)
	return func() (map[string][]zonesource.Zone, error) {
		found, err := finder.Zones(s.background)
		if err != nil && !othersCanContinue(f, found) {
			return nil, err
		}
		return found, nil
	}, nil
}

// findingViews returns the views that find their zones, after those that have fixed zones with the same kind of backend.
func findingViews(backends []backendkind.Opened) []zonefinder.View {
	var fixed, finding []zonefinder.View
	for _, b := range backends {
		service, canFind := b.Backend.(backend.ZoneFinder)
		v := zonefinder.View{Name: b.View.Name, Kind: b.View.Backend.Kind, Service: service}
		zones := b.View.CanonicalZones()
		findsAtSameKind := func(other backendkind.Opened) bool {
			return other.View.FindsZonesAtService() && other.View.Backend.Kind == v.Kind
		}
		switch {
		case canFind && b.View.FindsZonesAtService():
			v.Selects = b.View.DomainFilter.Zones()
			finding = append(finding, v)
		case canFind && slices.ContainsFunc(backends, findsAtSameKind):
			v.IsFixed = true
			v.Selects = func(zone string) bool { return slices.Contains(zones, zone) }
			fixed = append(fixed, v)
		}
	}
	return append(fixed, finding...)
}

// othersCanContinue reports whether external-dns should synchronize while the zones of some views are unknown.
func othersCanContinue(f *config.File, found map[string][]zonesource.Zone) bool {
	if registry := ownership.New(f.ExternalDNS); registry.Forgets() || registry.IgnoresZones() {
		return false // it would treat the records in those zones as deleted
	}
	isReady := func(z zonesource.Zone) bool { return z.State == zonesource.Ready }
	return slices.ContainsFunc(f.Views, func(v config.View) bool {
		return !v.FindsZonesAtService() || slices.ContainsFunc(found[v.Name], isReady)
	})
}
