// Package zonefile reads and writes zone files (RFC 1035 §5), and converts RRsets to DNSZones and DNSRecords.
package zonefile

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Write writes the RRsets of a zone as a zone file, with the SOA record first and parent names before their children.
// Owners are relative to the zone, and names in values are absolute. Values must be in the format of rfc2136.Zones.
func Write(w io.Writer, zone string, sets []backend.RRset) error {
	ordered := slices.Clone(sets)
	slices.SortFunc(ordered, func(a, b backend.RRset) int {
		return cmp.Or(compareNames(a.Name, b.Name), cmp.Compare(typeRank(a.Type), typeRank(b.Type)), strings.Compare(a.Type, b.Type))
	})
	b := bufio.NewWriter(w)
	fmt.Fprintf(b, "$ORIGIN %s.\n", zone)
	for _, set := range ordered {
		if !backend.InZone(set.Name, zone) {
			return fmt.Errorf("%s is outside the zone %s", set.Key, zone)
		}
		owner := "@"
		if set.Name != zone {
			owner = strings.TrimSuffix(set.Name, "."+zone)
		}
		for _, value := range set.Values {
			fmt.Fprintf(b, "%s\t%d\tIN\t%s\t%s\n", owner, set.TTL/time.Second, set.Type, zoneFileValue(set.Type, value))
		}
	}
	return b.Flush()
}

// compareNames compares names in the order of RFC 4034 §6.1: label by label, starting with the last one.
func compareNames(a, b string) int {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	slices.Reverse(as)
	slices.Reverse(bs)
	return slices.Compare(as, bs)
}

func typeRank(typ string) int {
	switch typ {
	case "SOA":
		return 0
	case "NS":
		return 1
	}
	return 2
}

// zoneFileValue returns a value in the format of a zone file.
func zoneFileValue(typ, value string) string {
	switch typ {
	case "TXT":
		return backend.ASCIIStrings(value)
	case "CNAME", "NS", "PTR", "MX", "SRV", "NAPTR":
		return strings.TrimSuffix(value, ".") + "." // the value ends with a name; "0 ." is not changed
	}
	return value
}
