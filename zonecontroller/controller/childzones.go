package controller

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// childZones returns the zones below this one that are on one of its servers. If several have the same name, the oldest is
// used.
func childZones(below []v1alpha1.DNSZone, selected selection) content.Below {
	children := content.Below{}
	for i := range below {
		z := &below[i]
		if !slices.ContainsFunc(servedOn(z), selected.has) {
			continue
		}
		if other := children[z.Spec.ZoneName]; other == nil || content.Older(z, other) < 0 {
			children[z.Spec.ZoneName] = z
		}
	}
	return children
}

// hiddenText describes the records that a child zone hides, or returns "". For example, a server that also has the zone dev.example.org
// answers www.dev.example.org from there, and ignores a record with that name in example.org.
func (d *desired) hiddenText() string {
	keys := slices.SortedFunc(maps.Keys(d.hidden), content.CompareKeys)
	keys = slices.DeleteFunc(keys, d.concernsOnlyTenant)
	if len(keys) == 0 {
		return ""
	}
	more := ""
	if len(keys) > 1 {
		more = fmt.Sprintf("; hidden are %s", listKeys(keys))
	}
	return hiddenBy(keys[0], d.hidden[keys[0]]) + more
}

// concernsOnlyTenant reports whether a hidden RRset and the child zone that hides it both come from one namespace, which is not that of the
// parent zone. That is no problem of the parent zone, so only the statuses of the DNSRecords report it.
func (d *desired) concernsOnlyTenant(key backend.Key) bool {
	childNamespace := d.hidden[key].Namespace
	records := d.records[key]
	isElsewhere := func(r types.NamespacedName) bool { return r.Namespace != childNamespace }
	allInChildNamespace := len(records) > 0 && !slices.ContainsFunc(records, isElsewhere)
	return allInChildNamespace && childNamespace != d.zone.Namespace
}

// hiddenForeignText describes the RRsets of other programs that child zones hide, or returns "".
func (p *plan) hiddenForeignText(primaries []*primary) string {
	if len(p.children) == 0 {
		return ""
	}
	hidden := map[backend.Key]*v1alpha1.DNSZone{}
	for _, s := range primaries {
		maps.Copy(hidden, p.children.Hide(p.soa.Name, withoutDelegations(s.live)))
	}
	keys := slices.DeleteFunc(slices.SortedFunc(maps.Keys(hidden), content.CompareKeys), p.ours)
	if len(keys) == 0 {
		return ""
	}
	child := hidden[keys[0]] // the message is only about one child zone
	keys = slices.DeleteFunc(keys, func(key backend.Key) bool { return hidden[key] != child })
	return fmt.Sprintf("the zone %s of DNSZone %s hides records of other programs: %s; let these programs write to that zone, "+
		"check that it has their current values, and delete them in %s", child.Spec.ZoneName, keyOf(child), listKeys(keys), p.soa.Name)
}

// withoutDelegations omits NS records, DS records and glue, which a parent zone needs even at and below the name of a child zone.
func withoutDelegations(sets []backend.RRset) []backend.RRset {
	isGlue := map[backend.Key]bool{}
	for i := range sets {
		if sets[i].Type == "NS" {
			childZone, delegation := sets[i].Name, sets[i:i+1]
			maps.Copy(isGlue, glue(childZone, delegation))
		}
	}
	return slices.DeleteFunc(slices.Clone(sets), func(set backend.RRset) bool {
		return set.Type == "NS" || set.Type == "DS" || isGlue[set.Key]
	})
}

func hiddenBy(key backend.Key, z *v1alpha1.DNSZone) string {
	return fmt.Sprintf(
		"%s is answered from the zone %s of DNSZone %s on the same server: put the record into that zone, or delete that DNSZone",
		key, z.Spec.ZoneName, keyOf(z),
	)
}

// undelegated describes missing or wrong NS records for child zones on the same servers, or returns "". A server with both zones does not
// need the delegation, but other servers do.
func (d *desired) undelegated(zone string, primaries []*primary) string {
	if len(d.children) == 0 {
		return ""
	}
	var sets []backend.RRset
	for _, p := range primaries { // other programs may have created the NS records
		sets = append(sets, p.live...)
	}
	zones := d.children.Undelegated(zone, append(sets, d.sets...))
	if len(zones) == 0 {
		return ""
	}
	z := zones[0]
	more := ""
	if len(zones) > 1 {
		more = fmt.Sprintf(", and so for %d more zones", len(zones)-1)
	}
	return fmt.Sprintf(
		"; specify NS records for %s with %q here, as DNSZone %s has them%s", z.Spec.ZoneName, content.NameServers(z),
		keyOf(z), more,
	)
}
