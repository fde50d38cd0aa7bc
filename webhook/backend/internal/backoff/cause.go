package backoff

import (
	"errors"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// cause is a class of errors whose failures are counted together.
type cause struct {
	limit  time.Duration // of each unit's delay
	kind   backend.Kind
	isFull bool // the error has backend.ErrFull
}

// causeOf returns the cause of an error whose delay has this limit.
func causeOf(err error, limit time.Duration) cause {
	c := cause{limit: limit, kind: backend.KindOf(err), isFull: errors.Is(err, backend.ErrFull)}
	if c.isSurelyFull() {
		c.limit = 0
	}
	return c
}

// isSurelyFull reports whether one unit shows the room for all, so that the units need no delay of their own.
func (c cause) isSurelyFull() bool { return c.isFull && c.kind == backend.Rejected }

// isAmbiguous reports whether an outage and an invalid unit both have such errors.
func (c cause) isAmbiguous() bool { return c.kind == backend.Temporary && c.limit > outageDelay }

// sampleSize returns how many units with this cause are sent again at a time. 0 means all: an outage ends each attempt early, and a
// conflict with a listed record needs no write.
func (c cause) sampleSize() int {
	switch {
	case c.isSurelyFull():
		return 1
	case c.kind == backend.Denied, c.kind == backend.Rejected, c.isAmbiguous():
		return 10
	}
	return 0
}
