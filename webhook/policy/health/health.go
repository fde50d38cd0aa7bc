// Package health decides whether an address or object is in the answer for a name. It is removed when it fails, and returns after a
// delay that grows with each failure. The package does no I/O: callers pass the results of checks and their times.
package health

import (
	"encoding/json"
	"slices"
	"time"
)

// State is the health of an address or object.
type State int8

const (
	// Unknown means that there are no current results: the published records are kept unchanged.
	Unknown State = iota
	// Up means that the address or object is healthy, and in the answer.
	Up
	// Down means that the address or object has failed. It is removed from the answer if there is an alternative.
	Down
	// Recovering means that the address or object is healthy again. It returns to the answer after a delay, or if there is no alternative.
	Recovering
	// Unchecked means that the object has no health because it needs no endpoints, such as a redirect.
	Unchecked
)

const (
	// DefaultTTL is the TTL of most backends for records without one.
	DefaultTTL = 5 * time.Minute
	// forgetAfter is how long something must be healthy until earlier failures are forgotten.
	forgetAfter = time.Hour
	// maxFalls limits Tracker.falls, and thus the delay after a recovery to 16 times the TTL.
	maxFalls = 5
	// LongestDefaultDelay is the longest delay after a recovery with the DefaultTTL.
	LongestDefaultDelay = DefaultTTL << (maxFalls - 1)
)

// Tracker tracks the health of one address or object. The zero value has no results.
type Tracker struct {
	state State     // the last result: Up or Down; Unknown if there is none
	since time.Time // the time of the first result with this state
	falls int       // number of changes from Up to Down; reset after being Up for forgetAfter
}

// trackerJSON is the stored form of a Tracker.
type trackerJSON struct {
	Up    bool      `json:"up"`
	Since time.Time `json:"since"`
	Falls int       `json:"falls,omitempty"`
}

// MarshalJSON implements json.Marshaler. The Tracker must have a result.
func (t Tracker) MarshalJSON() ([]byte, error) {
	return json.Marshal(trackerJSON{Up: t.state == Up, Since: t.since.UTC().Truncate(time.Second), Falls: t.falls})
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Tracker) UnmarshalJSON(text []byte) error {
	var stored trackerJSON
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	falls := max(stored.Falls, 0)
	*t = Tracker{state: Down, since: stored.Since, falls: min(falls, maxFalls)}
	if stored.Up {
		t.state = Up
	}
	return nil
}

// Record stores a result, and reports whether it differs from the last one.
func (t *Tracker) Record(up bool, now time.Time) bool {
	state := Down
	if up {
		state = Up
	}
	if state == t.state {
		return false
	}
	if t.state == Up {
		if now.Sub(t.since) >= forgetAfter {
			t.falls = 0
		}
		t.falls = min(t.falls+1, maxFalls)
	}
	t.state, t.since = state, now
	return true
}

// Release ends the delay of something that was healthy again at a time, and forgets its failures.
func (t *Tracker) Release(at time.Time) {
	if t.state == Up && !at.Before(t.since) {
		t.falls = 0
	}
}

// State returns the health, given that resolvers cache answers for ttl (0 means DefaultTTL). startedAt is when the checks began. For one
// TTL after that, the state is Unknown instead of Up, because there may have been a failure just before.
func (t *Tracker) State(now, startedAt time.Time, ttl time.Duration) State {
	switch {
	case t.state != Up:
		return t.state
	case now.Before(t.InUseAt(ttl)):
		return Recovering
	case now.Sub(startedAt) < cacheTime(ttl):
		return Unknown
	}
	return Up
}

// InUseAt returns when something that is healthy again returns to the answer.
func (t *Tracker) InUseAt(ttl time.Duration) time.Time {
	if t.falls == 0 {
		return t.since
	}
	delay := cacheTime(ttl) << (t.falls - 1) // doubles with each failure after the first
	return t.since.Add(delay)
}

// cacheTime returns how long resolvers cache answers.
func cacheTime(ttl time.Duration) time.Duration {
	if ttl <= 0 {
		return DefaultTTL
	}
	return ttl
}

// Choose returns the addresses for the answer in the order of all, and at least one. published is the current answer.
func Choose(all, published []string, stateOf func(string) State) []string {
	isPublished := func(address string) bool { return slices.Contains(published, address) }
	isFirstAnswer := !slices.ContainsFunc(all, isPublished)
	isInUse := func(address string) bool {
		switch stateOf(address) {
		case Up:
			return true
		case Down:
			return false
		case Recovering:
			return isPublished(address)
		}
		return isFirstAnswer || isPublished(address) // an unknown state changes nothing in an existing answer
	}
	if inUse := addressesWhere(all, isInUse); len(inUse) > 0 {
		return inUse
	}

	isRecovering := func(address string) bool { return stateOf(address) == Recovering }
	if recovering := addressesWhere(all, isRecovering); len(recovering) > 0 {
		return recovering
	}

	// No address is known to work, so the answer is kept unchanged.
	if isFirstAnswer {
		return all
	}
	return addressesWhere(all, isPublished)
}

func addressesWhere(all []string, matches func(address string) bool) (selected []string) {
	for _, address := range all {
		if matches(address) {
			selected = append(selected, address)
		}
	}
	return selected
}

// Best returns the health of something that needs only one of its parts. Unchecked parts are only used if there are no others.
func Best(parts []State) State {
	for _, state := range []State{Up, Unknown, Recovering, Down} {
		if slices.Contains(parts, state) {
			return state
		}
	}
	if slices.Contains(parts, Unchecked) {
		return Up
	}
	return Unknown
}
