package azuredns_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// 10,000 names with ownership records take 22 requests to list: one for the zones, and one for each page of 1,000.
func TestRequestsToListTenThousandNames(t *testing.T) {
	t.Parallel()
	// With the quota, so many writes would take more than an hour.
	a := startWithoutQuota(t, azurednstest.Options{MaxRecordSets: -1}) // no limit
	id := a.AddZone(sub, group, "zone.example", azurednstest.Public)
	names := sampletest.Size(10_000)
	for i := range names {
		name := fmt.Sprintf("host%d.zone.example", i)
		a.Put(id, rrset(name, "A", "192.0.2.1"))
		a.Put(id, rrset("a-"+name, "TXT", "owner"))
	}
	b := a.open(t, a.config())
	// The zone's SOA and NS records make the last page necessary.
	a.requireRequests(t, map[string]int{"Zones_List": 1, "RecordSets_ListAllByDNSZone": sampletest.Size(20) + 1}, func() {
		if got := len(list(t, b, "zone.example")); got != 2*names {
			t.Errorf("%d record sets are listed, want %d", got, 2*names)
		}
	})
}
