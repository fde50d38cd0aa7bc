package content

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// hostOf returns the name that an RRset belongs to. A host comprises all types at its name, the names with an underscore label below it,
// and the wildcard directly below it, which answers for these names. For example, _acme-challenge.www and *.www belong to www.
//
// The addresses of the zone's own wildcard are a host of their own, because they say nothing about the apex.
func hostOf(key backend.Key, zone string) string {
	host := key.Name
	for name := range nameAndParents(key.Name, zone) {
		if name[0] == '_' || name[0] == '*' {
			_, host, _ = strings.Cut(name, ".")
		}
	}
	if host == zone && key.Name == "*."+zone && directsClients(key.Type) {
		return key.Name
	}
	return host
}

// directsClients reports whether clients connect to the values of a type when they open its name.
func directsClients(typ string) bool { return isAddressType(typ) || typ == "HTTPS" }

// competingTypes returns the types at one name whose answers a type changes, including itself.
func competingTypes(typ string) []string {
	if directsClients(typ) {
		return []string{"A", "AAAA", "HTTPS"}
	}
	return []string{typ}
}
