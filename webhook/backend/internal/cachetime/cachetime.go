// Package cachetime decides how long a listing of a zone is used again. It is pure.
package cachetime

import (
	"time"

	"github.com/spokedns/spokedns/internal/setting"
)

const (
	// shortest is the automatic time of one small zone. Renewals begin a little earlier, and must still be less frequent than the
	// synchronizations of external-dns alone, and than the reads of package reread, which then replace them.
	shortest = 75 * time.Second
	// longest leaves a minute for the listing and the write, so that a deleted record is back within 20 minutes.
	longest = 19 * time.Minute
	// timePerListing keeps a slow or throttling service from being listed for more than a tenth of the time.
	timePerListing = 10
	// timePerRound limits the listings in the background to a quarter of the allowed rate.
	timePerRound = 4
)

// Cost is the cost of a listing. A field is 0 if it is unknown.
type Cost struct {
	Pages int           // the requests of the last listing
	Took  time.Duration // the duration of the last listing
	Zones int           // how many zones the backend lists
	// Round is how long one request for each zone takes at the allowed rate, if that is more than a caller can wait.
	Round time.Duration
}

// Of returns how long a listing is used again. cache is the setting of the backend, which can be setting.Automatic.
//
// The automatic time grows with the square of the pages, because a zone of twice the size usually also has twice as many clusters, which
// share one quota. No setting results in more listings than the allowed rate has room for.
func Of(cache time.Duration, c Cost) time.Duration {
	if cache == setting.Automatic {
		pages, zones := float64(max(c.Pages, 1)), float64(max(c.Zones, 1))
		needed := max(pages*pages*zones*float64(shortest), timePerListing*float64(c.Took))
		cache = time.Duration(min(needed, float64(longest)))
	}
	return max(cache, timePerRound*c.Round)
}
