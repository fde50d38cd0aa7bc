package clusters

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// occupiedReadInterval is how often the records of other clusters are read while objects here request their names.
const occupiedReadInterval = time.Minute

// Occupied watches the records of other clusters that keep requested names from being published. The zero value is ready for use.
type Occupied struct {
	readAt map[zones.ViewRecord]time.Time // when each record was last read
}

// Refresh reads such records: at once, and then regularly. A name that moves to this cluster would otherwise be missing until the next
// complete listing. Calls must not overlap.
func (o *Occupied) Refresh(ctx context.Context, zoning *zones.Zoning, records map[zones.ViewRecord]bool) error {
	needed := zones.Refresh{}
	readAt := map[zones.ViewRecord]time.Time{} // a new map, so that records that are no longer in the way are forgotten
	now := time.Now()
	for record := range records {
		readAt[record] = o.readAt[record]
		if now.Sub(readAt[record]) >= occupiedReadInterval {
			readAt[record] = now
			needed.Add(zoning, record.View, record.Key)
		}
	}
	o.readAt = readAt
	if len(needed) == 0 {
		return nil
	}
	failed := needed.Run(ctx)
	return errors.Join(slices.Collect(maps.Values(failed))...)
}
