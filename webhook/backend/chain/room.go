package chain

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

// Most services limit the records of a zone, and their providers report a full zone like any other error. Many of them replace a value by
// deleting and creating it, and continue after an error. A new record in the same request could then take the room of that value.

// stage is a group of units that never share a request with other units. Stages are sent in this order.
type stage = backend.Stage

const (
	needingNoRoom = backend.NeedingNoRoom
	addingNames   = backend.AddingName
	stages        = addingNames + 1 // the number of stages
)

// byStage returns the changes of each stage.
func byStage(changes []backend.Change) (all [stages][]backend.Change) {
	for _, unit := range backend.Units(changes) {
		s := max(backend.StageOf(unit), needingNoRoom) // deletions need no request of their own
		all[s] = append(all[s], unit...)
	}
	return all
}

// room returns how many records the next request may add. A repair is not limited: it only restores what had room.
func (a *applyCall) room() int {
	if a.stage == needingNoRoom {
		return math.MaxInt
	}
	return a.attempts.capacity.room(a.backend.config.Provider, a.existing.size())
}

// size returns the number of records.
func (e existingRecords) size() (n int) {
	for _, r := range e.sets {
		n += len(r.Values)
	}
	return n
}

// growth returns how many records the unit's writes add, less those that they delete.
func (u *unit) growth() (n int) {
	for _, w := range u.writes {
		n += backend.Growth(backend.Change{Old: w.current, New: w.New})
	}
	return n
}

// holdForLostNames fails the new names while published ones lack their records in a zone that may be full.
func (a *applyCall) holdForLostNames(now time.Time) {
	c := &a.attempts.capacity
	for name, requested := range c.lost {
		switch {
		case len(a.existing.at(name)) > 0, now.Sub(requested) > 2*backoff.MaxDelay:
			delete(c.lost, name)
		case a.pending[name] != nil, a.delayed[name]:
			c.lost[name] = now
		}
	}
	if a.stage != addingNames || len(c.lost) == 0 || c.fullAt < c.peak {
		return
	}
	for _, name := range a.remaining(a.order) {
		if _, isLost := c.lost[name]; !isLost {
			a.errs = append(a.errs, a.errorsOf(a.pending[name].changes, errRestoring)...)
			delete(a.pending, name)
		}
	}
}

// noteLostNames notes the names whose records the requests have deleted without a replacement.
func (a *applyCall) noteLostNames(now time.Time) {
	c := &a.attempts.capacity
	for name, u := range a.pending {
		if u.hasLostRecords(a.existing) {
			if c.lost == nil {
				c.lost = map[string]time.Time{}
			}
			c.lost[name] = now
		}
	}
}

var errRestoring = errors.New("not tried, because the new records could take the room of others that are being restored")

// probeRoom sends a unit with which the zone passes a possible limit. Its new ownership records go first, so that a name for which there
// is too little room is never visible.
func (a *applyCall) probeRoom(ctx, background context.Context, u *unit) error {
	needed := a.existing.size() + u.growth()
	if a.attempts.capacity.fullAt > 0 && a.existing.size() <= a.attempts.capacity.fullAt && slices.ContainsFunc(u.writes, replacesAddress) {
		return a.fullZone(errors.New("the name must first replace its addresses, and then get more"), true)
	}
	err := a.writeAndCheck(ctx, background, []string{u.name}, func(w write) bool { return w.current == nil && isOwnership(w.Change) })
	if err == nil && a.pending[u.name] != nil {
		err = a.write(background, background, []string{u.name})
	}
	isHidden := errors.Is(err, errNotListed)
	if !concernsRecord(err) && !isHidden || !a.attempts.capacity.noteRefusal(u.name, needed) {
		return err
	}
	u.wasRefused = true
	return a.fullZone(err, isHidden)
}

// replacesAddress reports whether an update removes an address. If it were rejected, the name could have no answer for a moment.
func replacesAddress(w write) bool {
	isRemoved := func(value string) bool { return !slices.Contains(w.New.Values, value) }
	isAddress := w.Key().Type == "A" || w.Key().Type == "AAAA"
	return isAddress && w.current != nil && w.New != nil && slices.ContainsFunc(w.current.Values, isRemoved)
}

// noteFullZone marks the errors of a delivery that has ended with the failure of several units, if a lack of room can explain them.
func (a *applyCall) noteFullZone() {
	d := &a.delivery
	rejectsAll := errors.Is(d.stopReason, errRejectsAll)
	var failed []string
	for name, err := range d.rejected {
		u := a.pending[name]
		isRefused := rejectsAll && concernsRecord(err) || errors.Is(err, errNotListed) && a.hasListedType(u)
		if a.stage != needingNoRoom && u != nil && isRefused && a.attempts.capacity.noteRefusal(name, a.existing.size()+u.growth()) {
			failed = append(failed, name)
		}
	}
	if len(failed) < sampleSize {
		return
	}
	for _, name := range failed {
		d.rejected[name] = a.fullZone(d.rejected[name], !rejectsAll)
		a.pending[name].wasRefused = true
		delete(a.attempts.failures, name)
	}
	if rejectsAll {
		d.stopReason = a.fullZone(d.stopReason, false)
	}
}

// fullZone notes the size of the zone, and returns the error for a unit that may lack room. isCertain means that no invalid unit can
// have kept the provider from making the others, for example because it has accepted the request.
func (a *applyCall) fullZone(refusal error, isCertain bool) error {
	if earlier, ok := errors.AsType[*fullError](refusal); ok {
		refusal = earlier.refusal
	}
	c := &a.attempts.capacity
	c.fullAt = a.existing.size()
	return &fullError{records: c.fullAt, refusal: refusal, isCertain: isCertain || c.isFull(a.backend.config.Provider)}
}

// fullError is a refusal that a full zone explains.
type fullError struct {
	records int
	refusal error
	// isCertain lets one unit find out for all whether there is room. Otherwise, the search for invalid units continues.
	isCertain bool
}

func (e *fullError) Error() string {
	guess := "the zone may be full"
	if e.isCertain {
		guess = backend.ErrFull.Error()
	}
	return fmt.Sprintf("%s with %d records, or its service refuses new ones for another reason: %v", guess, e.records, e.refusal)
}

func (e *fullError) Unwrap() []error {
	if e.isCertain {
		return []error{backend.ErrFull}
	}
	return []error{backend.ErrFull, e.refusal}
}
