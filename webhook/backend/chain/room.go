package chain

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Most services limit the records of a zone, and their providers report a full zone like any other error. Many of them replace a value by
// deleting and creating it, and continue after an error. A new record in the same request could then take the room of that value.

// stage is a group of units that never share a request with other units. Stages are sent in this order.
type stage int

const (
	needingNoRoom stage = iota
	extendingNames
	addingNames
	stages // the number of stages
)

// byStage returns the changes of each stage.
func byStage(changes []backend.Change) (all [stages][]backend.Change) {
	for _, unit := range backend.Units(changes) {
		s := addingNames
		switch {
		case backend.Growth(unit...) <= 0:
			s = needingNoRoom
		case slices.ContainsFunc(unit, func(c backend.Change) bool { return c.Old != nil }):
			s = extendingNames
		}
		all[s] = append(all[s], unit...)
	}
	return all
}

// roomUpTo returns how many records a zone of this size can get before it passes one of the limits.
func roomUpTo(limits []int, size int) int {
	room := math.MaxInt
	for _, limit := range limits {
		if limit > 0 && limit >= size {
			room = min(room, limit-size)
		}
	}
	return room
}

// room returns how many records the next request may add. A repair is not limited: it only restores what had room.
func (a *applyCall) room() int {
	if a.stage == needingNoRoom {
		return math.MaxInt
	}
	return roomUpTo(append(zoneLimits(a.backend.config.Provider), a.attempts.fullAt), a.existing.size())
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

// probeRoom sends a unit with which the zone passes a possible limit. Its new ownership records go first, so that a name for which there
// is too little room is never visible.
func (a *applyCall) probeRoom(ctx, background context.Context, u *unit) error {
	err := a.writeAndCheck(ctx, background, []string{u.name}, func(w write) bool { return w.current == nil && isOwnership(w.Change) })
	if err == nil && a.pending[u.name] != nil {
		err = a.write(background, background, []string{u.name})
	}
	if concernsRecord(err) || errors.Is(err, errNotListed) {
		u.wasRefused = true
		return a.fullZone(err)
	}
	return err
}

// noteFullZone concludes from a delivery that has ended with the failure of several units that the zone is full.
func (a *applyCall) noteFullZone() {
	d := &a.delivery
	var unlisted []string
	for name, err := range d.rejected {
		if errors.Is(err, errNotListed) && a.hasListedType(a.pending[name]) {
			unlisted = append(unlisted, name)
		}
	}
	failed := unlisted
	if errors.Is(d.stopReason, errRejectsAll) {
		failed = d.suspects
	}
	if a.stage == needingNoRoom || len(failed) < sampleSize {
		return
	}
	full := a.fullZone(d.rejected[failed[0]])
	for _, name := range failed {
		d.rejected[name] = full
		if u := a.pending[name]; u != nil {
			u.wasRefused = true
		}
		delete(a.attempts.failures, name)
	}
	if errors.Is(d.stopReason, errRejectsAll) {
		d.stopReason = full
	}
}

// fullZone notes the size of the zone, and returns the error for the units that wait for room. It only has the text of the rejection,
// because it does not concern one record.
func (a *applyCall) fullZone(rejection error) error {
	a.attempts.fullAt = a.existing.size()
	return fmt.Errorf("%w with %d records, or its service refuses new ones for another reason: %s",
		backend.ErrFull, a.attempts.fullAt, rejection.Error())
}
