package chain

import (
	"encoding/json"
	"maps"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// rejection records that a unit (changes that are made together) was rejected: its desired records, the time of the last rejection, and the
// number of consecutive rejections.
type rejection struct {
	Wants string    `json:"wants"`
	At    time.Time `json:"at"`
	Times int       `json:"times"`
}

// firstDelay is the delay after the first rejection, which may have had a temporary cause.
const firstDelay = 10 * time.Minute

// maxDoublings limits how often the delay of a failing change is doubled.
const maxDoublings = 10

// longestDelay is the longest delay after a rejection.
const longestDelay = firstDelay << maxDoublings

// isPostponed reports whether it is too early for another attempt. During each attempt, resolvers may cache that the name does not
// exist. So the delay is doubled each time, up to a week.
func (r rejection) isPostponed(desiredRecords string, now time.Time) bool {
	return r.Wants == desiredRecords && now.Sub(r.At) < sleep.Doubled(firstDelay, longestDelay, r.Times-1)
}

// next returns the state after another rejection.
func (r rejection) next(desiredRecords string, now time.Time) rejection {
	if r.Wants != desiredRecords {
		r.Times = 0
	}
	return rejection{Wants: desiredRecords, At: now, Times: r.Times + 1}
}

type rejectionStore struct {
	mu    sync.Mutex
	units map[string]rejection
}

func newRejectionStore() *rejectionStore { return &rejectionStore{units: map[string]rejection{}} }

// get returns the rejection of a unit, or the zero value.
func (r *rejectionStore) get(unit string) rejection {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.units[unit]
}

// set stores the rejection of a unit. The zero value removes it.
func (r *rejectionStore) set(unit string, latest rejection) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.units[unit] = latest
	if latest.Times == 0 {
		delete(r.units, unit)
	}
}

func (r *rejectionStore) remove(unit string) { r.set(unit, rejection{}) }

// retention is how long a rejection is stored: twice the maximum backoff.
const retention = 2 * longestDelay

// State implements backend.Resumer. It returns the rejections by zone and unit.
func (b *Backend) State() json.RawMessage {
	b.mu.Lock()
	defer b.mu.Unlock()
	state := map[string]map[string]rejection{}
	for name, z := range b.zones {
		z.rejections.mu.Lock()
		units := maps.Clone(z.rejections.units)
		z.rejections.mu.Unlock()
		maps.DeleteFunc(units, func(_ string, r rejection) bool { return time.Since(r.At) > retention })
		if len(units) > 0 {
			state[name] = units
		}
	}
	if len(state) == 0 {
		return nil
	}
	text, err := json.Marshal(state)
	if err != nil { // a time is outside the range that JSON can encode
		return nil
	}
	return text
}

// Resume implements backend.Resumer.
func (b *Backend) Resume(state json.RawMessage) error {
	var before map[string]map[string]rejection
	if err := json.Unmarshal(state, &before); err != nil {
		return err
	}
	for zone, units := range before {
		rejections := b.zoneState(zone).rejections
		for name, saved := range units {
			if now := time.Now(); saved.At.After(now) { // the clock was wrong
				saved.At = now
			}
			if rejections.get(name).Times < saved.Times {
				rejections.set(name, saved)
			}
		}
	}
	return nil
}
