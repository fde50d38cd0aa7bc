package content

import (
	"strings"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
)

// hostIn returns the host of an RRset in a zone.
func hostIn(zone string, key backend.Key) string {
	return tenancy.HostOf(key.Name, key.Type, func(name string) bool { return name == zone })
}

// competingTypes returns the types at one name whose answers a type changes, including itself.
func competingTypes(typ string) []string {
	if tenancy.DirectsClients(typ) {
		return []string{"A", "AAAA", "HTTPS"}
	}
	return []string{typ}
}

// leadsToHost reports whether clients reach a host or its wildcard by an RRset.
func leadsToHost(host string, key backend.Key) bool {
	isAtHost := key.Name == host || key.Name == "*."+host
	return isAtHost && (tenancy.DirectsClients(key.Type) || key.Type == "CNAME" || key.Type == "NS")
}

// isChallenge reports whether an RRset is an ACME challenge, which only exists while a certificate is issued.
func isChallenge(key backend.Key) bool {
	return key.Type == "TXT" && strings.HasPrefix(key.Name, "_acme-challenge.")
}
