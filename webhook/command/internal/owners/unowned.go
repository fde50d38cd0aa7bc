package owners

import (
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Unowned returns the names in a zone of a view that have an address or a CNAME, and no owner, sorted. It omits the records that the
// chart's external-dns ignores.
func Unowned(v config.View, zone string, records []backend.RRset, registry ownership.Registry) (hosts []string) {
	isParent := func(other string) bool { return other != zone && backend.InZone(zone, other) }
	// The ownership record of the apex can be in a parent zone.
	mayHaveOwner := map[string]bool{zone: slices.ContainsFunc(v.CanonicalZones(), isParent)}
	for _, o := range Of(records, registry) {
		mayHaveOwner[o.Record.Name] = true
	}
	for host := range share.ReadZone(zone, records, registry, nil).Names {
		mayHaveOwner[host] = true
	}

	flags := externaldns.SelectionOfChart()
	for _, r := range records {
		if zones.IsAddressOrCNAME(r.Type) && !mayHaveOwner[r.Name] && (flags == nil || flags.ManagesRecord(r.Name, r.Type)) {
			hosts = append(hosts, r.Name)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
