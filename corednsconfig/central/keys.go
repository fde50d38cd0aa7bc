package central

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// value contains the fields that this package uses of the JSON values of CoreDNS's etcd plugin.
type value struct {
	Host        string `json:"host"`
	Port        int    `json:"port,omitempty"`
	Priority    int    `json:"priority,omitempty"`
	TTL         int    `json:"ttl,omitempty"`
	TargetStrip int    `json:"targetstrip,omitempty"`
	Group       string `json:"group"`
}

// NameServerTTL is the TTL of the zones' name servers, in seconds.
const NameServerTTL = 300

// Keys returns the keys that belong to the zones themselves, with their values. Every zone, including those of
// clusters, has:
//
//   - the addresses of its name servers, below dns/ns. CoreDNS answers NS queries from there, and its SOA records
//     name ns.dns.
//   - a key below dns/apex without a record. CoreDNS answers queries for the zone's own addresses from there.
//     Without any key, it would answer with the addresses of all names in the zone.
//   - a placeholder for the zone's name, for dns, and for each name between a cluster's zone and the base domain. It
//     has no record, and a group of its own, so that CoreDNS does not answer with the records of names below it.
//
// A cluster's webhook does not change these keys, because they are not its own records.
func (l Landscape) Keys() map[string]string {
	keys := map[string]string{}
	for _, zone := range l.allZones() {
		// A key has the labels of its name in reverse order: ns.dns.example.org is at …/org/example/dns/ns. Placeholders end with "$".
		dir := l.keyPath(zone)
		keys[dir+"/$"] = placeholder(zone, 1)
		keys[dir+"/dns/$"] = placeholder("dns."+zone, 1)
		keys[dir+"/dns/apex/$"] = placeholder(zone, 3) // dns, apex and $ follow the zone's path
		for i, addr := range l.NameServers {
			key := fmt.Sprintf("%s%s%d", dir, nameServerPrefix, i+1)
			keys[key] = encode(value{Host: addr.Unmap().String(), TTL: NameServerTTL, Group: "ns.dns." + zone})
		}
		for name := dnsname.Parent(zone); l.inZones(name); name = dnsname.Parent(name) {
			keys[l.keyPath(name)+"/$"] = placeholder(name, 1)
		}
	}
	return keys
}

// nameServerPrefix is the start of the keys of name servers, below the zone's path: /dns/ns/ns1, /dns/ns/ns2 and so on.
const nameServerPrefix = "/dns/ns/ns"

// placeholder returns the value of a key that appears in no answer. Its host is the name itself, which CoreDNS omits from A, AAAA and TXT
// answers. Its port is -1, which CoreDNS omits from SRV answers. strip is the number of segments in the key after the path of the name.
func placeholder(name string, strip int) string {
	return encode(value{Host: name, Port: -1, Priority: -1, TargetStrip: strip, Group: name})
}

func encode(v value) string {
	b, _ := json.Marshal(v) // cannot fail for strings and numbers
	return string(b)
}

// inZones reports whether the name is in one of the base domains.
func (l Landscape) inZones(name string) bool {
	return slices.ContainsFunc(l.Zones, func(zone string) bool { return dnsname.InZone(name, zone) })
}
