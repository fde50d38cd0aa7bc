package status

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Doubtful returns up to limit requested names that have a problem which their state does not show; see isDoubtful. Names in a state
// such as Failed or Held are omitted.
func (j *Judge) Doubtful(limit int) (names []Name) {
	k := j.knowledge()
	rules := k.RulesWithFacts()
	for _, host := range slices.Sorted(k.Rules.RequestedHosts(k.Facts)) {
		for _, v := range k.Views.All {
			zone, isInUse := k.Zoning.ZoneOf(v, host)
			if len(names) == limit || !isInUse || !k.isDoubtful(v, host, rules) {
				continue
			}
			if n := k.name(v, zone, host); n.State == Published || n.State == Dropped || n.State == Unasked {
				names = append(names, n)
			}
		}
	}
	return names
}

// isDoubtful reports whether the objects of a host contradict each other, have ignored settings, may not use the name, are in no view
// because of an annotation, or are missing from external-dns's request for no known reason.
func (k *knowledge) isDoubtful(v *zones.View, host string, rules policy.Parts) bool {
	if d, isDecided := k.decisionForHost(v, host); isDecided {
		return d.Conflict != "" || len(d.IgnoredSettings) > 0 || len(d.Denied) > 0 || d.InNoView != ""
	}
	// Without a decision, external-dns has not requested the host. That is only expected if all its objects are excluded.
	return rules.IsRequested(v.Name, host)
}
