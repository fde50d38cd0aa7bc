package rfc2136

import (
	"cmp"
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
	slices.SortStableFunc(units, func(a, b *unit) int { return cmp.Compare(backend.StageOf(a.changes), backend.StageOf(b.changes)) })
}
