package move_test

import (
	"fmt"
	"slices"
	"strings"
)

const (
	mainZone  = "example.org"
	childZone = "dev.example.org"
	otherZone = "example.net"

	public        = "public"
	private       = "private"
	anyVisibility = ""

	olderRelease = "v0.20"
	newerRelease = "v0.24"
	olderPrefix  = "external-dns.alpha.kubernetes.io/"
	newerPrefix  = "external-dns.kubernetes.io/"
)

// scenario is the input of one comparison.
type scenario struct {
	provider  string
	release   string // of the old instances
	zones     []zone
	instances []instance
	existing  []fields   // endpoints of records that people, other clusters and earlier releases have created
	history   [][]object // the objects at several times before the move
	future    [][]object // the objects at several times after the move

	patched             []string // a flag that the release's external-dns gets, but the chart's values lack
	isPatchedByVariable bool
}

// zone is a zone at a DNS service. For BIND and etcd, public and private zones are on different servers.
type zone struct{ name, visibility string }

// instance is one external-dns with its own provider.
type instance struct {
	name       string
	visibility string   // of its zones, or anyVisibility
	ownership  []string // the flags about ownership records
	flags      []string // all other flags, except those of site.access
}

// zoneNames returns the zones with a visibility, which may be anyVisibility.
func zoneNames(zones []zone, visibility string) (names []string) {
	for _, z := range zones {
		isSelected := visibility == anyVisibility || z.visibility == visibility
		if isSelected && !slices.Contains(names, z.name) {
			names = append(names, z.name)
		}
	}
	return names
}

func (s *scenario) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s with zones %v\n", s.provider, s.release, s.zones)
	for _, in := range s.instances {
		fmt.Fprintln(&b, "instance:", in)
	}
	if s.patched != nil {
		fmt.Fprintln(&b, "patched:", s.patched, "by a variable:", s.isPatchedByVariable)
	}
	for _, e := range s.existing {
		fmt.Fprintln(&b, "existing:", e["dnsName"], e["recordType"], e["targets"])
	}
	return b.String()
}
