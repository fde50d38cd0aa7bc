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

// answerFromCopies writes the rules that replace the base domains and the common parents by their copies. No rewrite may follow them.
func (f *corefileWriter) answerFromCopies(l Landscape) {
	f.line("# The etcd plugin reads all keys below a name, so the names above the clusters are answered from copies.")
	f.rewriteToCopies(l.commonParents()...)
	f.line("# For these types, a base domain has separate keys and needs no copy.")
	for _, typ := range []string{"A", "AAAA", "NS", "CAA"} {
		f.line("rewrite stop type %s %[1]s", typ) // a rule for a name cannot depend on the type
	}
	for _, zone := range l.Zones {
		f.rewriteToCopies(zone, "apex.dns."+zone) // the placeholder at apex.dns is an alias of the base domain
	}
}

func (f *corefileWriter) rewriteToCopies(names ...string) {
	for _, name := range names {
		f.line("rewrite continue rcode exact %s. NXDOMAIN NOERROR", name) // a name without records has no copy, but it exists
		f.line("rewrite stop name exact %s. %s.", name, copyPrefix+name)
	}
}
