package zonesource

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/internal/dnsname/suffix"
	"github.com/spokedns/spokedns/webhook/backend"
)

// inEffect returns the objects that f selects, without those that no server accepts. Such an object would take its names from the parent
// zone for ever. objects must be sorted by age. f may be nil.
func (f *From) inEffect(objects []Object) map[*Object]bool {
	if f == nil {
		return nil
	}
	type candidate struct {
		*Object
		zone string // canonical; empty if the name is invalid
	}
	var candidates []candidate
	for i := range objects {
		o := &objects[i]
		if isOnNoServer := o.Unaccepted && len(o.Servers) == 0; isOnNoServer || !f.Selects(o.Namespace, o.Labels) {
			continue
		}
		c := candidate{Object: o}
		if zone, err := backend.Name(o.Zone); err == nil {
			c.zone = zone
		}
		candidates = append(candidates, c)
	}
	parentsFirst := func(a, b candidate) int { return len(a.zone) - len(b.zone) }
	slices.SortStableFunc(candidates, parentsFirst)

	inEffect, oldest := map[*Object]bool{}, map[string]*Object{}
	for _, c := range candidates {
		if parent := parentOf(c.Object, c.zone, oldest); parent == nil || mayBeChild(c.Object, parent) {
			inEffect[c.Object] = true
			oldest[c.zone] = cmp.Or(oldest[c.zone], c.Object)
		}
	}
	return inEffect
}

// parentOf returns the closest object above a zone that restricts its children, and is not younger than the zone's object, or nil.
func parentOf(o *Object, zone string, byZone map[string]*Object) *Object {
	for above := dnsname.Parent(zone); above != ""; above = dnsname.Parent(above) {
		if parent := byZone[above]; parent != nil && !parent.Created.After(o.Created) && restrictsChildren(parent, above) {
			return parent
		}
	}
	return nil
}

// restrictsChildren reports whether the zones below an object's zone need its permission. Any team could create a public suffix
// first, so that only restricts them if it is in the namespace of one of its servers.
func restrictsChildren(o *Object, zone string) bool {
	isInOwnNamespace := func(server string) bool { return strings.HasPrefix(server, o.Namespace+"/") }
	return !suffix.IsPublic(zone) || slices.ContainsFunc(o.Servers, isInOwnNamespace)
}

// mayBeChild reports whether an object may take names from its parent. With the parent's permission, it does so before it has a status, so
// that the names of a new zone never reach the parent. Without permission, the parent's servers must have accepted it.
func mayBeChild(o, parent *Object) bool {
	switch {
	case o.Namespace == parent.Namespace, slices.Contains(parent.ChildNamespaces, o.Namespace), slices.Contains(parent.ChildNamespaces, "*"):
		return true
	case len(o.Servers) == 0:
		return o.Ready
	}
	hasParent := func(server string) bool { return slices.Contains(parent.Servers, server) }
	return len(parent.Servers) == 0 || slices.ContainsFunc(o.Servers, hasParent)
}
