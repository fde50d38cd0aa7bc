package diagnosis

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/status/finding"
)

// checkAddresses warns of records that the view's setting "addresses" does not allow. The webhook only removes records that it owns.
func (z *zone) checkAddresses() {
	found := finding.Summary{}
	for _, r := range z.records {
		allowed := z.Rules.Allowed(z.view, false, r.Type, r.Values)
		if len(allowed) == len(r.Values) {
			continue
		}
		for _, value := range r.Values {
			address, _ := netip.ParseAddr(value)
			if !slices.Contains(allowed, value) && !address.IsLoopback() { // many zones have a name for localhost
				found.Add(r.Name+" ("+value+")", "the view only allows addresses: "+strings.Join(z.settings.Addresses, ", "))
			}
		}
	}
	z.warnOf("zones", found,
		"correct the view's addresses, or the record: in the zone, in its DNSRecord, or in the nameServers of the DNSZone")
}
