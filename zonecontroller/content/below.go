package content

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Below contains the child zones that are on the same server as their parent zone, by name. A server answers from the closest zone.
type Below map[string]*v1alpha1.DNSZone

// Hide returns the RRsets of the parent zone that are never answered, with the zone that hides them. The records of a
// delegation to such a zone are not included.
func (b Below) Hide(zone string, sets []backend.RRset) map[backend.Key]*v1alpha1.DNSZone {
	hidden := map[backend.Key]*v1alpha1.DNSZone{}
	if len(b) == 0 {
		return hidden
	}
	delegations := nameServersByName(sets)
	for i := range sets {
		if child := b.hiding(sets[i].Name, zone, delegations); child != nil {
			hidden[sets[i].Key] = child
		}
	}
	return hidden
}

// hiding returns the closest child zone that contains a name. It returns nil if there is none, or if the parent zone has a delegation at
// or above that child zone.
func (b Below) hiding(name, zone string, delegations map[string][]string) *v1alpha1.DNSZone {
	childName, found := b.closest(name, zone)
	if !found || hasDelegationAtOrAbove(childName, zone, delegations) {
		return nil
	}
	return b[childName]
}

// closest returns the name of the closest child zone that contains a name.
func (b Below) closest(name, zone string) (childName string, found bool) {
	for domain := range nameAndParents(name, zone) {
		if b[domain] != nil {
			return domain, true
		}
	}
	return "", false
}

func hasDelegationAtOrAbove(name, zone string, delegations map[string][]string) bool {
	for domain := range nameAndParents(name, zone) {
		if delegations[domain] != nil {
			return true
		}
	}
	return false
}

// Undelegated returns the zones directly below the parent zone that lack a correct delegation in it, sorted by name. If
// sets has several RRsets with the same key, the last one is used.
func (b Below) Undelegated(zone string, sets []backend.RRset) []*v1alpha1.DNSZone {
	var all []*v1alpha1.DNSZone
	delegations := nameServersByName(sets)
	for name, z := range b {
		_, above, _ := strings.Cut(name, ".")
		_, isInOtherChild := b.closest(above, zone)
		if isInOtherChild || hasDelegationAtOrAbove(above, zone, delegations) {
			continue // the delegation belongs into the zone in between
		}
		if !slices.Equal(delegations[name], NameServers(z)) {
			all = append(all, z)
		}
	}
	slices.SortFunc(all, func(a, b *v1alpha1.DNSZone) int { return strings.Compare(a.Spec.ZoneName, b.Spec.ZoneName) })
	return all
}

// NameServers returns the values of a DNSZone's own NS records. An invalid DNSZone has none.
func NameServers(z *v1alpha1.DNSZone) []string {
	sets, _ := Zone(z)
	return nameServersByName(sets)[z.Spec.ZoneName]
}

// nameServersByName returns the values of NS records by name.
func nameServersByName(sets []backend.RRset) map[string][]string {
	delegations := map[string][]string{}
	for i := range sets {
		if sets[i].Type == "NS" {
			delegations[sets[i].Name] = sets[i].Values
		}
	}
	return delegations
}
