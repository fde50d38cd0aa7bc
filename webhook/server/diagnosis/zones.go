package diagnosis

import (
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// zone is a zone of a view during the checks of its records.
type zone struct {
	*State
	lines
	settings config.View
	content  *zones.Content
	records  []backend.RRset // all that its service lists
	rules    policy.Parts
	selected *endpoint.DomainFilter // of the view
	isTaken  map[string]bool        // see names
}

// checkZones reports which zones the views have, and the mistakes in their records.
func (s *State) checkZones(isTaken map[string]bool) (all []Result) {
	rules := s.RulesWithFacts()
	places := slices.SortedFunc(maps.Keys(s.Zoning.Of), func(a, b zones.ViewZone) int { return strings.Compare(a.Zone, b.Zone) })
	for _, v := range s.Config.Views {
		var names []string
		selected := v.NameFilter()
		for _, at := range places {
			if at.View.Name == v.Name {
				names = append(names, at.Zone)
				z := &zone{State: s, lines: lines{view: v.Name, zone: at.Zone}, settings: v, rules: rules, selected: selected, isTaken: isTaken}
				z.check(at)
				all = append(all, z.all...)
			}
		}
		all = append(all, s.checkZoneNames(v, names, rules)...)
	}
	return all
}

func (z *zone) check(at zones.ViewZone) {
	hasLine := slices.ContainsFunc(z.Health.Problems, func(p problem.Problem) bool {
		return p.View == z.view && p.Zone == z.zone && (p.Operation == problem.List || p.Kind == problem.ZoneWaits)
	})
	if z.Snapshot != nil {
		z.content = z.Snapshot.ContentOf(at)
	}
	switch waits := z.Zoning.Of[at].Waits; {
	case hasLine:
		return
	case waits != "":
		z.add(Warning, "zone", "nothing is published in it: "+waits, "see docs/runbooks/SpokednsZonesWait.md")
		return
	case z.content == nil || z.content.Failed:
		z.add(Skipped, "zone", "the webhook has not read it yet", "")
		return
	}
	z.add(Passed, "zone", "the webhook reads it", "")
	z.records = z.content.Listed()
	z.checkOwners()
	z.checkChildZones()
	z.checkAddresses()
	z.warnOf("records", brokenRecords(z.zone, z.records, z.isTaken), "correct the record, or the object or rule that requests it")
}

// isRequested reports whether an object or the configuration requests a host in this view.
func (z *zone) isRequested(host string) bool {
	return z.selected.Match(host) && z.rules.IsRequested(z.view, host)
}
