package view

import (
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
)

// RestoreTime is how long after its first synchronization a new installation waits for the objects of existing records.
const RestoreTime = 10 * time.Minute

// restore is the time in which the objects of a rebuilt or restored cluster may still arrive.
type restore struct {
	mu   sync.Mutex
	ends time.Time // zero until the first synchronization
}

// begin starts the time, unless it has started before.
func (r *restore) begin(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ends.IsZero() {
		r.ends = now.Add(RestoreTime)
	}
}

// end ends the time early.
func (r *restore) end(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ends.After(now) {
		r.ends = now
	}
}

// showsAllObjects reports whether an Adjust has found an object for each record, so that no restore needs to be awaited. If the owner ID
// is not configured, only an Apply shows which records are ours. Zones that are found, such as DNSZones, may be restored later, too.
func (a *adjusting) showsAllObjects(kept retained) bool {
	isHeld := func(d policy.Decision) bool { return d.Action == policy.Hold }
	knowsZones := a.facts.config.Found == nil && !a.snapshot.Zoning.HasUnused()
	knowsRecords := knowsZones && a.registry.UsesTXTRecords() && a.registry.Owner() != "default"
	return knowsRecords && len(kept.reviewed) == 0 && !a.facts.tenures.get().AwaitsRestore && !slices.ContainsFunc(a.special, isHeld)
}

func (r *restore) get() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ends
}

// endsAfter returns policy.Facts.RestoreEnds.
func (r *restore) endsAfter(now time.Time) time.Time {
	switch ends := r.get(); {
	case ends.IsZero():
		return now.Add(RestoreTime)
	case ends.After(now):
		return ends
	}
	return time.Time{}
}

// resume continues with the end of an earlier process, so that the installation is not new.
func (r *restore) resume(ends time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !ends.IsZero() && time.Until(ends) <= RestoreTime { // the clock of the previous leader may be ahead
		r.ends = ends
	}
}
