package policy

import (
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// A restore creates the webhook's pod long before the last object. So until Facts.RestoreEnds, an absent object is not a deleted one, and
// its names keep their records and their namespace.

// awaitedUntil returns until when a record waits for its object, or the zero time if this process has seen that object.
func (r *run) awaitedUntil(record *retention.Record) time.Time {
	if r.facts.RestoreEnds.IsZero() {
		return time.Time{}
	}
	wasSeen := record.WasRequested()
	if r.facts.Claims != nil && record.Object != (claim.Ref{}) {
		if isWatched, _ := r.facts.Claims.Watched(record.Object.Kind); isWatched { // a hold also counts as a request
			wasSeen = r.facts.Claims.ByRef(record.Object) != nil || !r.gaveUpAt(record.Object.Kind, record).IsZero()
		}
	}
	if wasSeen {
		return time.Time{}
	}
	return r.facts.RestoreEnds
}
