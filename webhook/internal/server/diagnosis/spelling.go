package diagnosis

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/backend"
)

// MisspelledZones returns a message for each zone that has none of the requested hosts, and would have one without a typing error. A
// provider of external-dns reports such a zone as an empty one.
func MisspelledZones(zones []string, hosts iter.Seq[string]) (messages []string) {
	missed := map[string]string{} // an example for each zone
	all := slices.Sorted(hosts)
	for _, host := range all {
		missed[MissedZone(host, zones)] = host
	}
	for _, zone := range zones {
		if missed[zone] != "" && !slices.ContainsFunc(all, func(host string) bool { return backend.InZone(host, zone) }) {
			messages = append(messages, fmt.Sprintf("zone %s has no requested name, and %s is in no zone: check both", zone, missed[zone]))
		}
	}
	return messages
}

// MissedZone returns the zone that a host outside all zones would be in without a typing error, or "".
func MissedZone(host string, zones []string) string {
	if slices.ContainsFunc(zones, func(zone string) bool { return backend.InZone(host, zone) }) {
		return ""
	}
	labels := strings.Split(host, ".")
	for _, zone := range zones {
		labelsInZone := strings.Count(zone, ".") + 1
		domain := labels[max(0, len(labels)-labelsInZone):]
		if spelling.IsTypo(strings.Join(domain, "."), zone) {
			return zone
		}
	}
	return ""
}
