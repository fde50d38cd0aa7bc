package backoff

import (
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// cause is a class of errors whose failures are counted together.
type cause struct {
	limit  time.Duration // of each unit's delay
	kind   backend.Kind
	isFull bool
}

// fullZone returns the cause backend.ErrFull. Its units have no delay of their own, because one of them shows the room for all.
func fullZone() cause { return cause{kind: backend.Rejected, isFull: true} }

// isAmbiguous reports whether an outage and an invalid unit both have such errors.
func (c cause) isAmbiguous() bool { return c.kind == backend.Temporary && c.limit > outageDelay }

// sampleSize returns how many units with this cause are sent again at a time. 0 means all: an outage ends each attempt early, and a
// conflict with a listed record needs no write.
func (c cause) sampleSize() int {
	switch {
	case c.isFull:
		return 1
	case c.kind == backend.Denied, c.kind == backend.Rejected, c.isAmbiguous():
		return 10
	}
	return 0
}
