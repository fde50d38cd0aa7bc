package doctor

import (
	"net/netip"
	"slices"
	"strings"
)

// checkAddresses warns of records that the view's setting "addresses" does not allow. The webhook only removes records that it owns.
func (z *zone) checkAddresses() {
	found := findings{}
	for _, r := range z.records {
		allowed := z.rules.Allowed(z.view, r.Type, r.Values)
		if len(allowed) == len(r.Values) {
			continue
		}
		for _, value := range r.Values {
			address, _ := netip.ParseAddr(value)
			if !slices.Contains(allowed, value) && !address.IsLoopback() { // many zones have a name for localhost
				found.add(r.Name+" ("+value+")", "the view only allows addresses: "+strings.Join(z.View.Addresses, ", "))
			}
		}
	}
	found.report(z.report, warning, "zones",
		"correct the view's addresses, or the record: in the zone, in its DNSRecord, or in the nameServers of the DNSZone")
}
