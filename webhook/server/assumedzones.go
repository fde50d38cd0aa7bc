package server

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
)

// assumedZones guesses the zones of the views that usually find them at their DNS service. It is for a run on copies that must not contact
// the services. The result is keyed by the name of the view.
func (s *Server) assumedZones(f *config.File) map[string][]zonesource.Zone {
	found := map[string][]zonesource.Zone{}
	for i, v := range f.Views {
		if !v.FindsZonesAtService() {
			continue
		}
		names := s.probableZones(*v.DomainFilter, f.Policy())
		// A plan compares two runs. If the planned change deletes the last name of a zone, only the earlier run can have guessed that zone.
		if earlierRun := s.copies.Earlier; earlierRun != nil {
			names = withEarlierZones(names, earlierRun.ZoneCopy(i).Names())
		}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			found[v.Name] = append(found[v.Name], zonesource.Zone{Name: name, State: zonesource.Ready})
		}
	}
	return found
}

// withEarlierZones returns the zones of an earlier run, and the guessed zones that are not inside one of them. It modifies guessed.
func withEarlierZones(guessed, earlier []string) []string {
	isInEarlierZone := func(name string) bool {
		return slices.ContainsFunc(earlier, func(zone string) bool { return backend.InZone(name, zone) })
	}
	return append(slices.DeleteFunc(guessed, isInEarlierZone), earlier...)
}

// probableZones returns the domains of a filter, or the second-level domains of the requested names that it selects.
func (s *Server) probableZones(filter zonesource.DomainFilter, rules policy.Config) (names []string) {
	domainsAreZones := len(filter.Include) > 0 && !filter.ParentZones
	knowsRequestedNames := s.watcher != nil
	if !knowsRequestedNames || domainsAreZones {
		return filter.Domains()
	}
	selected := filter.Names()
	for host := range rules.RequestedHosts(s.watcher.Snapshot()) {
		if selected.Match(host) {
			labels := strings.Split(strings.TrimPrefix(host, "*."), ".")
			lastTwo := labels[max(0, len(labels)-2):]
			names = append(names, strings.Join(lastTwo, "."))
		}
	}
	return names
}
