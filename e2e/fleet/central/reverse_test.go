package central_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// CoreDNS serves the PTR records of a cluster's reverse zone, and other clusters cannot write them.
func TestClusterOwnsItsReverseZone(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	// The landscape's reverse zone is widened, and cluster c1 gets a part of it.
	c.landscape.Zones[1] = "0.192.in-addr.arpa"
	c.landscape.Clusters[0].Zones = []string{"c1." + base, "2.0.192.in-addr.arpa"}
	c.apply()
	c.startCoreDNS()

	const zone, name = "2.0.192.in-addr.arpa", "10.2.0.192.in-addr.arpa"
	ptr := backend.RRset{Key: backend.Key{Name: name, Type: "PTR"}, TTL: time.Minute, Values: []string{"www.c1." + base}}
	owner := backend.RRset{
		Key:    backend.Key{Name: "_owner-ptr." + name, Type: "TXT"},
		TTL:    time.Minute,
		Values: []string{"heritage=external-dns"},
	}
	change := []backend.Change{{New: &ptr}, {New: &owner}}
	if err := c.backend(t, "c2").Apply(t.Context(), zone, change); backend.KindOf(err) != backend.Denied {
		t.Errorf("another cluster writes the zone: %v", err)
	}
	c.must(c.backend(t, "c1").Apply(t.Context(), zone, change))

	for query, want := range map[struct{ name, typ string }]string{
		{name, "PTR"}:                      name + " PTR www.c1." + base,
		{"11.2.0.192.in-addr.arpa", "PTR"}: "NXDOMAIN",
		{zone, "A"}:                        "NODATA",
		{zone, "NS"}:                       zone + " NS ns1.ns.dns." + zone + " | " + zone + " NS ns2.ns.dns." + zone,
		{"www.c1." + base, "PTR"}:          "NODATA",
	} {
		if got := answer(c.query(query.name, query.typ)); got != want {
			t.Errorf("%s is answered %s, want %s", query, got, want)
		}
	}

	wild := backend.RRset{Key: backend.Key{Name: "*." + zone, Type: "PTR"}, TTL: time.Minute, Values: []string{"www.c1." + base}}
	if err := c.backend(t, "c1").Apply(t.Context(), zone, []backend.Change{{New: &wild}}); backend.KindOf(err) != backend.Rejected {
		t.Errorf("a wildcard in a reverse zone: %v, want it to be refused", err)
	}
}
