package doctor

import (
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

// checkSpelling warns of requested names that miss a zone of a view by a typing error, in the name or in the zone.
func (d *doctor) checkSpelling(zones []string, r *report) {
	if d.cluster == nil {
		return
	}
	_, outside := diagnosis.SortIntoZones(zones, d.rules.RequestedHosts(d.cluster.Watcher().Snapshot()))
	for _, zone := range slices.Sorted(maps.Keys(outside)) {
		if names := describe(outside[zone]); zone == "" {
			r.add(passed, "zones", "the view has no zone for "+names, "")
		} else {
			r.add(warning, "zones", "the view has the zone "+zone+", but none for "+names, "correct the zone or these names")
		}
	}
}

// reportMissingZone reports a view that has found no zone at its service. That is only a problem for names that no other view wants.
func (d *doctor) reportMissingZone(v config.View, r *report) {
	message := "the view has found no zone; its domainFilter selects " + v.DomainFilter.String()
	var unpublished []string
	if d.cluster != nil {
		rules := d.cluster.Current().Provider().Rules()
		for host := range d.rules.RequestedHosts(d.cluster.Watcher().Snapshot()) {
			isOtherPublisher := func(other config.View) bool { return other.Name != v.Name && rules.IsRequested(other.Name, host) }
			if rules.IsRequested(v.Name, host) && !slices.ContainsFunc(d.file.Views, isOtherPublisher) {
				unpublished = append(unpublished, host)
			}
		}
	}
	if len(unpublished) == 0 {
		r.add(passed, "zones", message, "")
		return
	}
	r.add(warning, "zones", message+". No other view publishes "+describe(unpublished), fixForMissingZone)
}

const fixForMissingZone = "correct the domainFilter or the backend, or set parentZones if the domains are parts of a zone"

// whyNoZone describes a view without zones.
func (d *doctor) whyNoZone(v config.View) string {
	if v.ZonesFrom == nil || d.cluster == nil {
		return "no zone of the view was found"
	}
	return whyNoZoneObject(v.ZonesFrom, d.file.Views, d.cluster.ZoneObjects())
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

// unusedZoneObjects returns the DNSZones that no view selects.
func (d *doctor) unusedZoneObjects() []zonesource.Object {
	return unselected(d.file.Views, d.cluster.ZoneObjects())
}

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
