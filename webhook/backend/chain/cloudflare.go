package chain

import (
	"math"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// zoneLimits returns the numbers of records at which the zones of a provider can be full, if passing one is costly. After a rejected batch,
// Cloudflare's provider makes one call for each change, and Cloudflare blocks a user after 1,200 calls in five minutes. The limits are
// those of newer and older free zones, and of the paid plans (https://developers.cloudflare.com/dns/manage-dns-records/).
func zoneLimits(provider string) []int {
	if provider == "cloudflare" {
		return []int{200, 1000, 3500}
	}
	return nil
}

// batchLimit returns how many values one request may write or delete. Cloudflare's provider divides a larger request into batches, and the
// first of them only delete. So names would have no answer until the batch with their new values. It also goes on after a rejected batch.
// So after a start, which may find the zone full, requests with new names only grow with the records that the zone has gained.
func batchLimit(provider string, s stage, gained int) int {
	const batch = 200
	switch {
	case provider != "cloudflare":
		return math.MaxInt
	case s == addingNames:
		return min(batch, minChanges+maxGrowth*gained)
	}
	return batch
}

// touchedValues returns how many values the unit's writes create, delete or write again.
func (u *unit) touchedValues() (n int) {
	for _, w := range u.writes {
		values := slices.Concat(valuesOf(w.current), valuesOf(w.New))
		slices.Sort(values)
		n += len(slices.Compact(values))
	}
	return n
}

func valuesOf(r *backend.RRset) []string {
	if r == nil {
		return nil
	}
	return r.Values
}
