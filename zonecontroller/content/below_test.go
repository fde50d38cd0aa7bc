package content_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// A record of example.org is hidden by the innermost child zone that contains its name, unless it is part of a delegation to that zone or
// above it.
func TestChildZonesHideRecords(t *testing.T) {
	t.Parallel()
	a := func(name string) backend.RRset { return set(name, "A", 60, "192.0.2.1") }
	ns := func(name string) backend.RRset { return set(name, "NS", 60, "ns.example.net") }
	for name, c := range map[string]struct {
		sets     []backend.RRset
		children []string
		want     string
	}{
		"no child zones": {sets: []backend.RRset{a("www.example.org")}},
		"names at and below the child zone": {
			sets:     []backend.RRset{a("example.org"), a("www.example.org"), a("a.b.www.example.org"), a("xwww.example.org"), a("*.example.org")},
			children: []string{"www.example.org"},
			want:     "a.b.www.example.org A by www.example.org; www.example.org A by www.example.org",
		},
		"nested child zones": {
			sets:     []backend.RRset{a("x.b.a.example.org")},
			children: []string{"a.example.org", "b.a.example.org"},
			want:     "x.b.a.example.org A by b.a.example.org",
		},
		"a delegation and its glue": {
			sets:     []backend.RRset{ns("example.org"), ns("a.example.org"), set("a.example.org", "DS", 60, "x"), a("ns.a.example.org")},
			children: []string{"a.example.org"},
		},
		"a delegation above the child": {
			sets:     []backend.RRset{ns("a.example.org"), a("ns.b.a.example.org")},
			children: []string{"b.a.example.org"},
		},
		"a delegation below the zone": {
			sets:     []backend.RRset{ns("x.a.example.org")},
			children: []string{"a.example.org"},
			want:     "x.a.example.org NS by a.example.org",
		},
		"the zone's glue in the child": {
			sets:     []backend.RRset{ns("example.org"), a("ns1.a.example.org")},
			children: []string{"a.example.org"},
			want:     "ns1.a.example.org A by a.example.org",
		},
	} {
		t.Run(name, func(t *testing.T) {
			below := content.Below{}
			for _, b := range c.children {
				below[b] = claim("a", b, 1).DNSZone
			}
			var got []string
			for key, by := range below.Hide("example.org", c.sets) {
				got = append(got, key.String()+" by "+by.Name)
			}
			slices.Sort(got)
			if text := strings.Join(got, "; "); text != c.want {
				t.Errorf("%q, want %q", text, c.want)
			}
		})
	}
}

// A direct child zone needs NS records in example.org with all its name servers, here ns1.example.org and ns2.example.net.
func TestMissingDelegationsAreFound(t *testing.T) {
	t.Parallel()
	ns := func(name string, values ...string) backend.RRset { return set(name, "NS", 60, values...) }
	for name, c := range map[string]struct {
		sets     []backend.RRset
		children []string
		want     string
	}{
		"no child zones": {},
		"missing": {
			sets:     []backend.RRset{ns("example.org", "ns1.example.org", "ns2.example.net")},
			children: []string{"b.example.org", "a.example.org"},
			want:     "a.example.org b.example.org",
		},
		"correct": {
			sets:     []backend.RRset{ns("a.example.org", "ns1.example.org", "ns2.example.net")},
			children: []string{"a.example.org"},
		},
		"other servers": {
			sets:     []backend.RRset{ns("a.example.org", "ns1.example.org")},
			children: []string{"a.example.org"},
			want:     "a.example.org",
		},
		"the last RRset is used": {
			sets:     []backend.RRset{ns("a.example.org", "ns1.example.org"), ns("a.example.org", "ns1.example.org", "ns2.example.net")},
			children: []string{"a.example.org"},
		},
		"a grandchild zone": {children: []string{"x.y.a.example.org", "a.example.org"}, want: "a.example.org"},
		"below a delegated name": {
			sets:     []backend.RRset{ns("a.example.org", "ns.example.net")},
			children: []string{"x.a.example.org"},
		},
		"with a name in between": {children: []string{"x.a.example.org"}, want: "x.a.example.org"},
	} {
		t.Run(name, func(t *testing.T) {
			below := content.Below{}
			for _, b := range c.children {
				below[b] = zone()
				below[b].Spec.ZoneName = b
				below[b].Spec.NameServers = []v1alpha1.NameServer{{Hostname: "ns2.example.net"}, {Hostname: "NS1.example.org."}}
			}
			var got []string
			for _, z := range below.Undelegated("example.org", c.sets) {
				got = append(got, z.Spec.ZoneName)
			}
			if text := strings.Join(got, " "); text != c.want {
				t.Errorf("%q, want %q", text, c.want)
			}
		})
	}
}
