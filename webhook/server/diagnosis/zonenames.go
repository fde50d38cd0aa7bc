package diagnosis

import (
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// checkZoneNames reports a view without zones, and the requested names that miss one of its zones by a typing error, in the name or in
// the zone.
func (s *State) checkZoneNames(v config.View, zones []string, rules policy.Parts) []Result {
	l := lines{view: v.Name}
	typos, outside := status.NewZoneSpelling(zones), map[string][]string{}
	var onlyHere []string
	for host := range s.Rules.RequestedHosts(s.Facts) {
		if zone, _ := s.Zoning.ZoneOf(s.Views.ByName[v.Name], host); zone == "" && !s.isForOthers(host) {
			outside[typos.Missed(host)] = append(outside[typos.Missed(host)], host)
		}
		isOtherPublisher := func(other config.View) bool { return other.Name != v.Name && rules.IsRequested(other.Name, host) }
		if zones == nil && rules.IsRequested(v.Name, host) && !slices.ContainsFunc(s.Config.Views, isOtherPublisher) {
			onlyHere = append(onlyHere, host)
		}
	}

	switch {
	case zones != nil:
		for _, zone := range slices.Sorted(maps.Keys(outside)) {
			if hosts := outside[zone]; zone == "" {
				l.add(Passed, "zones", "the view has no zone for "+describe(hosts), "")
			} else {
				l.add(Warning, "zones", "the view has the zone "+zone+", but none for "+describe(hosts), "correct the zone or these names", hosts...)
			}
		}
	case s.Snapshot == nil: // the zones are unknown
	case v.ZonesFrom != nil && s.Cluster != nil:
		l.add(Failed, "zones", whyNoZoneObject(v.ZonesFrom, s.Config.Views, s.Cluster.ZoneObjects),
			"set zones, or create a DNSZone that zonesFrom selects")
	case !v.FindsZonesAtService(), s.has(problem.NoZone):
	case onlyHere == nil: // as for the view of the private zones in most accounts
		l.add(Passed, "zones", "the view has found no zone; its domainFilter selects "+v.DomainFilter.String(), "")
	default:
		l.add(Warning, "zones", "the view has found no zone; its domainFilter selects "+v.DomainFilter.String()+
			". No other view publishes "+describe(onlyHere), problem.FixForMissingZone, onlyHere...)
	}
	return l.all
}

// isForOthers reports whether the filters of external-dns exclude all objects that request a host.
func (s *State) isForOthers(host string) bool {
	objects := finding.Requesters(s.Facts, host)
	return len(objects) > 0 && !slices.ContainsFunc(objects, func(c *claim.Claim) bool { return s.Rules.ExcludingFilters(c, host) == nil })
}

// whyNoZoneObject describes the DNSZones that a view without zones selects in vain, and those that it could select.
func whyNoZoneObject(from *zonesource.From, views []config.View, objects []zonesource.Object) string {
	unused := unselected(views, objects)
	text := fmt.Sprintf("zonesFrom (%s) selects no usable DNSZone%s", from, suggestValue(from, unused))
	unaccepted := slices.DeleteFunc(slices.Clone(objects), func(o zonesource.Object) bool {
		return !o.Unaccepted || !from.Selects(o.Namespace, o.Labels)
	})
	for _, o := range unaccepted[:min(len(unaccepted), maxUnusedNamed)] {
		text += fmt.Sprintf("; no server accepts DNSZone %s/%s: %s", o.Namespace, o.Name, o.Message)
	}
	for _, o := range unused[:min(len(unused), maxUnusedNamed)] {
		text += fmt.Sprintf("; no view selects DNSZone %s/%s, so check its labels", o.Namespace, o.Name)
	}
	return text
}

// maxUnusedNamed is the number of DNSZones that whyNoZoneObject names for each reason.
const maxUnusedNamed = 3

// unselected returns the objects that the zonesFrom of no view selects. Other labels would not help one that a view selects and ignores.
func unselected(views []config.View, objects []zonesource.Object) []zonesource.Object {
	return slices.DeleteFunc(slices.Clone(objects), func(o zonesource.Object) bool {
		return slices.ContainsFunc(views, func(v config.View) bool { return v.ZonesFrom != nil && v.ZonesFrom.Selects(o.Namespace, o.Labels) })
	})
}

// suggestValue returns the end of a message with the closest value for a namespace or label that no DNSZone has, or "".
func suggestValue(from *zonesource.From, objects []zonesource.Object) string {
	var existing []string
	for _, o := range objects {
		existing = append(existing, o.Namespace)
		existing = append(existing, labelTexts(o.Labels)...)
	}
	slices.Sort(existing)
	wanted := slices.Concat(from.Namespaces, labelTexts(from.Selector.MatchLabels))
	for _, requirement := range from.Selector.MatchExpressions {
		for _, value := range requirement.Values {
			wanted = append(wanted, requirement.Key+"="+value)
		}
	}
	for _, value := range wanted {
		if nearest := spelling.Nearest(value, existing); nearest != "" && nearest != value {
			return fmt.Sprintf(" (did you mean %q?)", nearest)
		}
	}
	return ""
}

func labelTexts(labels map[string]string) (texts []string) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		texts = append(texts, key+"="+labels[key])
	}
	return texts
}
