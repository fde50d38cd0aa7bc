package server

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/zonesource"
)

// assumedZones returns the zones that a run on copies assumes for views that find theirs, if it does not ask the services.
func (s *Server) assumedZones(f *config.File) map[string][]zonesource.Zone {
	found := map[string][]zonesource.Zone{}
	for i, v := range f.Views {
		if !v.FindsZonesAtService() {
			continue
		}
		names := s.probableZones(*v.DomainFilter)
		if s.copies.Earlier != nil { // the planned change may delete the last name of a zone
			earlier := s.copies.Earlier.ZoneCopy(i).Names()
			isInEarlier := func(name string) bool {
				return slices.ContainsFunc(earlier, func(zone string) bool { return backend.InZone(name, zone) })
			}
			names = append(slices.DeleteFunc(names, isInEarlier), earlier...)
		}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			found[v.Name] = append(found[v.Name], zonesource.Zone{Name: name, State: zonesource.Ready})
		}
	}
	return found
}

// probableZones returns the domains of a filter, or the second-level domains of the requested names that it selects.
func (s *Server) probableZones(filter zonesource.DomainFilter) (names []string) {
	listsZones := len(filter.Include) > 0 && !filter.ParentZones
	if s.watcher == nil || listsZones {
		return filter.Domains()
	}
	selected := filter.Names()
	for host := range claim.Hosts(s.watcher.Snapshot()) {
		if selected.Match(host) {
			labels := strings.Split(strings.TrimPrefix(host, "*."), ".")
			lastTwo := labels[max(0, len(labels)-2):]
			names = append(names, strings.Join(lastTwo, "."))
		}
	}
	return names
}
