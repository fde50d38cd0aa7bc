package view

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Doubtful returns the first requested names with a problem, although their state is often normal. Their objects contradict each other,
// have ignored settings, or are not reported by external-dns without a known filter.
func (p *Provider) Doubtful(limit int) (names []Name) {
	k := p.knowledge()
	zoning := p.zones.Zoning()
	rules := p.config.Policy.InParts(policy.Facts{Claims: k.facts, NamespaceLabels: p.config.NamespaceLabels})
	for _, host := range slices.Sorted(claim.Hosts(k.facts)) {
		for _, v := range p.views.All {
			zone, isInUse := zoning.ZoneOf(v, host)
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

func (k *knowledge) isDoubtful(v *zones.View, host string, rules policy.Parts) bool {
	if d, isDecided := k.decision(v, host); isDecided {
		return d.hasConflict || len(d.doubts) > 0 || len(d.denied) > 0
	}
	return slices.ContainsFunc(k.claims(host), func(c *claim.Claim) bool { return rules.Excludes(v.Name, c, host) == policy.NotExcluded })
}
