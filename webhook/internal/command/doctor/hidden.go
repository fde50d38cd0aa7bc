package doctor

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// checkHidden warns of requested names that the zone has in vain, because NS records delegate their domain to other servers.
func (z *zone) checkHidden() {
	for _, cut := range z.records {
		if cut.Type != "NS" || cut.Name == z.zone {
			continue
		}
		if hidden := z.requested(namesHiddenBy(cut, z.records)); len(hidden) > 0 {
			z.add(warning, "zones", "the NS records of "+cut.Name+" hide "+describe(hidden),
				"delete these NS records, or add the delegated zone to a view")
		}
	}
}

// namesHiddenBy returns the names with addresses at or below a delegation, except for its glue.
func namesHiddenBy(cut backend.RRset, records []backend.RRset) (names []string) {
	for _, r := range records {
		isGlue := func(server string) bool { return strings.TrimSuffix(server, ".") == r.Name }
		if zones.IsAddressOrCNAME(r.Type) && backend.InZone(r.Name, cut.Name) && !slices.ContainsFunc(cut.Values, isGlue) {
			names = append(names, r.Name)
		}
	}
	return names
}
