package server

import (
	"context"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/claim/zonesource/follow"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/zonefinder"
)

// foundZones returns the zones that are not in the configuration, by the name of the view.
type foundZones = func() (map[string][]zonesource.Zone, error)

// foundZonesOf implements Found and RenewZones of view.Config. Both are nil if all zones are in the configuration.
func (s *Server) foundZonesOf(
	ctx context.Context, f *config.File, backends []backendkind.Opened,
) (_ foundZones, renew func(context.Context), _ error) {
	ofObjects, err := s.zonesFromObjects(f)
	if err != nil || !slices.ContainsFunc(f.Views, config.View.FindsZonesAtService) {
		return ofObjects, nil, err
	}
	finder := zonefinder.New(viewsForFinder(backends))
	ofServices, err := s.zonesAtServices(ctx, f, finder)
	if err != nil {
		return nil, nil, err
	}
	if s.copies == nil { // a run on copies keeps the zones of its start
		renew = finder.Renew
	}
	if ofObjects == nil { // no view uses DNSZones
		return ofServices, renew, nil
	}
	return zonesOfBoth(ofObjects, ofServices), renew, nil
}

// zonesOfBoth merges the zones from DNSZones with those found at services.
func zonesOfBoth(ofObjects, ofServices foundZones) foundZones {
	return func() (map[string][]zonesource.Zone, error) {
		all, err := ofObjects()
		if err != nil {
			return nil, err
		}
		more, err := ofServices()
		maps.Copy(all, more)
		return all, err
	}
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
func (s *Server) zonesAtServices(ctx context.Context, f *config.File, finder *zonefinder.Finder) (foundZones, error) {
	isOnCopies := s.copies != nil     // as for the command plan
	if isOnCopies && s.copies.Empty { // the services must not be contacted
		return func() (map[string][]zonesource.Zone, error) { return s.assumedZones(f), nil }, nil
	}

	if isOnCopies { // a plan must not omit a view, so it waits for all services, and fails if one of them does
		finder.Await(ctx)
		found, err := finder.Zones(ctx)
		return func() (map[string][]zonesource.Zone, error) { return found, nil }, err
	}

	// The running webhook waits only briefly. The finder continues in the background, and later calls get its latest result.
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

// viewsForFinder returns the views that find their zones at a service. They must not take a zone that is configured for another view with
// the same kind of backend. So such views are included, too, and come first, which gives them precedence.
func viewsForFinder(backends []backendkind.Opened) []zonefinder.View {
	var fixed, finding []zonefinder.View
	for _, b := range backends {
		service, canFind := b.Backend.(backend.ZoneFinder)
		if !canFind {
			continue
		}
		v := zonefinder.View{Name: b.View.Name, Kind: b.View.Backend.Kind, Service: service}
		zones := b.View.CanonicalZones()
		findsAtSameKind := func(other backendkind.Opened) bool {
			return other.View.FindsZonesAtService() && other.View.Backend.Kind == v.Kind
		}
		switch {
		case b.View.FindsZonesAtService():
			v.Selects = b.View.DomainFilter.Zones()
			finding = append(finding, v)
		case slices.ContainsFunc(backends, findsAtSameKind):
			v.IsFixed = true
			v.Selects = func(zone string) bool { return slices.Contains(zones, zone) }
			fixed = append(fixed, v)
		}
	}
	return append(fixed, finding...)
}

// othersCanContinue reports whether external-dns should synchronize while the zones of some views are unknown.
func othersCanContinue(f *config.File, found map[string][]zonesource.Zone) bool {
	registry := ownership.New(f.ExternalDNS)
	needsAllZones := registry.Forgets() || registry.IgnoresZones() // --registry=dynamodb or crd
	if needsAllZones {
		return false // it would treat the records in those zones as deleted
	}
	isReady := func(z zonesource.Zone) bool { return z.State == zonesource.Ready }
	return slices.ContainsFunc(f.Views, func(v config.View) bool {
		return !v.FindsZonesAtService() || slices.ContainsFunc(found[v.Name], isReady)
	})
}
