// Package apex says when external-dns cannot own the name of a zone itself.
package apex

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// PrefixAdvice is what users have to do before the takeover of a name for which CannotOwn is true.
const PrefixAdvice = `set external-dns's --txt-prefix to a value that contains %{record_type} and ends with a dot, such as ` +
	`"_owner-%{record_type}." (in the chart: webhook.externalDNS.txtPrefix)`

// CannotOwn reports whether the ownership record of a host would be outside some zones. With most prefixes, that of the apex example.org
// has a name like a-example.org.
func CannotOwn(registry ownership.Registry, host string, zones []string) bool {
	text := registry.TextName(host, endpoint.RecordTypeA)
	return registry.UsesTXTRecords() && !slices.ContainsFunc(zones, func(zone string) bool { return backend.InZone(text, zone) })
}
