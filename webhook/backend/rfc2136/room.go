package rfc2136

import (
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

// mayBeFull is a refusal of new records that counts as backend.ErrFull. Servers have no response code of their own for that.
type mayBeFull struct{ error }

func (e mayBeFull) Unwrap() []error { return []error{e.error, backend.ErrFull} }

// refusedIn returns the refused creations of a zone. They are delayed, because each needs a message of its own, which the server logs.
func (b *Backend) refusedIn(zone string) *backoff.Units {
	units, _ := b.refused.LoadOrStore(zone, &backoff.Units{LongestDelayAfter: func(err error) time.Duration {
		if errors.Is(err, backend.ErrFull) {
			return 20 * time.Second
		}
		return 0
	}})
	return units.(*backoff.Units)
}

// sortForRoom orders units for a zone that may be full: those that free room are first, and new names get what the published ones leave.
func sortForRoom(units []*unit) {
	const deletion, change, creation = 0, 1, 2
	rank := func(u *unit) int {
		switch before, after := u.records(); {
		case after == 0:
			return deletion
		case before == 0:
			return creation
		}
		return change
	}
	slices.SortStableFunc(units, func(a, b *unit) int { return rank(a) - rank(b) })
}

// records counts the records of the unit before and after its changes.
func (u *unit) records() (before, after int) {
	for _, c := range u.changes {
		if c.Old != nil {
			before += len(c.Old.Values)
		}
		if c.New != nil {
			after += len(c.New.Values)
		}
	}
	return before, after
}
