package rfc2136

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// lastChange is the last change that a server has accepted since the zone was read. With BIND's inline-signing, transfers are read from
// a second, signed copy of the zone, which gets the changes a little later and in the same order.
type lastChange struct {
	key    backend.Key
	before []string // the values before the change; nil: the RRset did not exist
	at     time.Time
}

// visibilityDelay is how long a change may take until transfers contain it. If it is still missing then, it was undone.
const visibilityDelay = 2 * time.Second

// note stores the last change that alters values. TTLs are ignored, because servers have their own limits for them.
func (l *lastChange) note(units []*unit, now time.Time) {
	for _, u := range slices.Backward(units) {
		for _, c := range slices.Backward(u.changes) {
			if !c.Old.Same(c.New) {
				l.change(c, now)
				return
			}
		}
	}
}

// change stores a change. Two changes of the same RRset are merged.
func (l *lastChange) change(c backend.Change, now time.Time) {
	if k := c.Key(); k.Name != l.key.Name || k.Type != l.key.Type {
		l.key = backend.Key{Name: k.Name, Type: k.Type}
		l.before = clonedValues(c.Old)
	}
	l.at = now
	if slices.Equal(l.before, clonedValues(c.New)) {
		*l = lastChange{} // the original values were restored
	}
}

func clonedValues(r *backend.RRset) []string {
	if r == nil {
		return nil
	}
	return slices.Clone(r.Values)
}

// missingFrom reports whether a copy of the zone still has the RRset's values from before the change.
func (l *lastChange) missingFrom(existing *zoneCopy) bool {
	if l.at.IsZero() {
		return false
	}
	found := existing.get(l.key)
	if found == nil {
		return l.before == nil
	}
	return slices.Equal(found.Values, l.before)
}

// refresh updates the session's copy until it contains the last accepted change. After an error, the copy is unchanged.
func (s *session) refresh(ctx context.Context) error {
	for pause := 5 * time.Millisecond; ; pause *= 2 {
		if err := s.read(ctx); err != nil {
			return err
		}
		if !s.lastChange.missingFrom(s.copy) || time.Since(s.lastChange.at) > visibilityDelay {
			s.lastChange = lastChange{}
			return nil
		}
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
	}
}
