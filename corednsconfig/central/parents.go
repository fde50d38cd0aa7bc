package central

import (
	"slices"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// To answer for a name, CoreDNS's etcd plugin reads the keys of all names below it. For a base domain, these are the keys of all clusters.
// So the Corefile replaces such a name by one that has no names below it, and Seed copies the records there.

// copyPrefix is prepended to a name to get the name of its copy. It has two labels, so that the name's wildcard does not match it.
const copyPrefix = "records._copy."

// commonParents returns the sorted names below the base domains that have several of the listed zones below them.
func (l Landscape) commonParents() []string {
	var parents []string
	zonesBelow := map[string]int{}
	for _, zone := range l.listedZones() {
		for name := dnsname.Parent(zone); l.isBelowBaseDomain(name); name = dnsname.Parent(name) {
			if zonesBelow[name]++; zonesBelow[name] == 2 {
				parents = append(parents, name)
			}
		}
	}
	slices.Sort(parents)
	return parents
}
