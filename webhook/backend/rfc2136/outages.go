package rfc2136

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// outageMemory is how long other zones get the error of an outage instead of waiting for a timeout of their own.
const outageMemory = time.Second

// outage is a request that has failed after a long wait, during which the server has responded to nobody.
type outage struct {
	err error
	at  time.Time
}

// outages has the current outage of a server. It lets the requests of many zones fail together, and not one after the other.
type outages struct {
	mu         sync.Mutex
	lastAnswer time.Time
	current    *outage
}

// noteAnswer ends the outage.
func (o *outages) noteAnswer() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lastAnswer = time.Now()
	o.current = nil
}

// noteFailure takes the error of a request, or nil, and reports whether it shows an outage.
func (o *outages) noteFailure(ctx context.Context, begun time.Time, err error) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	hasWaited := isTimeout(err) || isTransport(err) && time.Since(begun) > outageMemory // "no route to host" takes seconds, too
	if !hasWaited || hasEnded(ctx) || o.lastAnswer.After(begun) {
		return false
	}
	o.current = &outage{err, time.Now()}
	return true
}

// outageSince returns the current outage if it was noted after t, or nil.
func (o *outages) outageSince(t time.Time) *outage {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.current == nil || !o.current.at.After(t) {
		return nil
	}
	return o.current
}

func isTimeout(err error) bool {
	failed, ok := errors.AsType[net.Error](err)
	return ok && failed.Timeout()
}

// hasEnded also reads the clock, because a dialer can notice the deadline before ctx does.
func hasEnded(ctx context.Context) bool {
	deadline, hasDeadline := ctx.Deadline()
	return ctx.Err() != nil || hasDeadline && !time.Now().Before(deadline)
}
