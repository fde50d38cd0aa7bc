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
	used, outside := SortIntoZones(zones, hosts)
	for _, zone := range zones {
		if missed := outside[zone]; missed != nil && !used[zone] {
			example := slices.Max(missed)
			messages = append(messages, fmt.Sprintf("zone %s has no requested name, and %s is in no zone: check both", zone, example))
		}
	}
	return messages
}

// SortIntoZones returns the zones that contain one of the hosts, and the hosts that are in no zone. These are grouped by the zone that
// they miss by a typing error, or by "".
func SortIntoZones(zones []string, hosts iter.Seq[string]) (used map[string]bool, outside map[string][]string) {
	used, outside = map[string]bool{}, map[string][]string{}
	for host := range hosts {
		isInside := false
		for _, zone := range zones {
			if backend.InZone(host, zone) {
				used[zone], isInside = true, true
			}
		}
		if !isInside {
			zone := missedZone(host, zones)
			outside[zone] = append(outside[zone], host)
		}
	}
	return used, outside
}

// missedZone returns the zone that a host outside all zones would be in without a typing error, or "".
func missedZone(host string, zones []string) string {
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
