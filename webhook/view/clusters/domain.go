package clusters

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// heartbeatDomains returns the domains in which a cluster with these names tries to create its heartbeat, the preferred one first: the
// zone, unless the view's filter excludes it, and the deepest domain that has all names. Its permissions may be limited to that.
func heartbeatDomains(at zones.ViewZone, names []string) (domains []string) {
	if len(names) == 0 {
		return nil
	}
	common := names[0]
	for _, name := range names {
		for !backend.InZone(name, common) {
			common = dnsname.Parent(common)
		}
	}
	// A record below a host would keep the host in DNS after its deletion, and so hide a wildcard.
	isHost := !slices.ContainsFunc(names, func(name string) bool { return name != common })
	if parent := dnsname.Parent(common); isHost && common != at.Zone && at.View.Names.Match(parent) || strings.HasPrefix(common, "*.") {
		common = parent
	}
	if at.View.Names.Match(at.Zone) {
		domains = []string{at.Zone}
	}
	return slices.Compact(append(domains, common))
}
