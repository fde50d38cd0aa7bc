package checkpoint

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// tenuresSize is the room for tenures in the first ConfigMap. It is enough for more than 1,000 hosts.
const tenuresSize = 256 << 10

// Fitting returns as many tenures as a checkpoint has room for, or nil if there are none. Hosts that have an owner come first, and then
// those that were given up last.
func Fitting(all content.Tenures) content.Tenures {
	if len(all) == 0 {
		return nil
	}
	titles := slices.SortedFunc(maps.Keys(all), func(a, b tenancy.Title) int {
		byOwner := min(len(all[b].Owner), 1) - min(len(all[a].Owner), 1)
		return cmp.Or(byOwner, lastDeparture(all[b]).Compare(lastDeparture(all[a])), cmp.Compare(a, b))
	})
	fitting, size := content.Tenures{}, 0
	for _, title := range titles {
		if size += sizeOfTenure(title, all[title]); size > tenuresSize {
			break
		}
		fitting[title] = all[title]
	}
	return fitting
}

func lastDeparture(t content.Tenure) time.Time {
	if len(t.Former) == 0 {
		return time.Time{}
	}
	return t.Former[len(t.Former)-1].At
}

func sizeOfTenure(title tenancy.Title, t content.Tenure) int {
	const overhead = 80 // an estimate for the keys and a time, in a tenure and in a departure
	size := len(title) + len(t.Owner) + len(t.Evicted) + overhead
	for _, d := range t.Former {
		size += len(d.Namespace) + overhead
	}
	return size
}
