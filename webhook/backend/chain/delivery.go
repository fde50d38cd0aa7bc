package chain

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// delivery sends units (named groups of changes or records that belong together) to a service that accepts or rejects a request as a whole.
// It identifies the invalid units with a limited number of requests: of a rejected request, it first sends three samples alone, to see
// whether the service accepts anything. Then it halves the rest until single units are rejected.
type delivery struct {
	send func(units []string) error
	// remaining returns the units that must still be sent, because services may apply a part of a rejected request. If nil, all remain.
	remaining func(units []string) []string
	// fit returns how many of the units fit into one request, at least one. If nil, all units fit.
	fit func(units []string) int

	queue          []group
	rejections     int  // the number of rejected requests
	rejectedInARow int  // the number of rejected requests since the last change that was made
	singlesInARow  int  // how many of these requests had a single unit
	delivered      bool // the service has accepted a change

	rejected   map[string]error // by unit: the error that concerns only this unit
	suspects   []string         // the units that were rejected alone
	stopReason error            // why the delivery stopped early; nil if all units were sent
}

// group contains units that are sent together, as far as they fit into a request.
type group struct {
	units     []string
	suspected bool // the units were part of a rejected request
}

func suspectedGroup(units []string) group { return group{units: units, suspected: true} }

// search is the state of the search for invalid units. The next delivery continues with it, because a slow service may only get one
// request in each synchronization.
type search struct {
	groups   [][]string // parts of rejected requests
	suspects []string   // units that were rejected alone, the least recently tried first
	// wasOutage means that the service has rejected everything. A large request would then be wasted, and can cost a call for each change.
	wasOutage bool
}

const (
	// sampleSize is the number of units that are sent individually first. If all are rejected, the service accepts nothing.
	sampleSize = 3
	// maxRejections limits the search. It is enough to find two invalid units among 20,000.
	maxRejections = 32
	// suspectsAtATime limits how many suspects may be rejected again in one call. The others follow in later calls.
	suspectsAtATime = 8
)

var (
	errLater       = errors.New("the provider rejected this change when it was sent alone; a later call tries again")
	errRejectsAll  = errors.New("not tried alone, because the provider rejects every request")
	errSearchEnded = fmt.Errorf("rejected together with other changes; "+
		"%d rejected requests did not show which one is invalid, and the next call continues", maxRejections)
)

// run sends all units: first the new units, then the groups of the last search, and then each suspect of that search alone.
func (d *delivery) run(units []string, last search) (next search) {
	d.rejected = map[string]error{}
	oldSuspects := d.fillQueue(units, last)
	d.sendQueue()
	untriedSuspects := d.sendSuspects(oldSuspects)
	return search{
		groups: d.unsearchedGroups(), suspects: append(untriedSuspects, d.suspects...),
		wasOutage: errors.Is(d.stopReason, errRejectsAll) || last.wasOutage && !d.delivered,
	}
}

// fillQueue queues one group with the units that are not part of the last search, and behind it the groups of that search. The suspects of
// that search are returned instead of queued. Whatever is no longer in units is dropped.
func (d *delivery) fillQueue(units []string, last search) (suspects []string) {
	available := make(map[string]bool, len(units))
	for _, u := range units {
		available[u] = true
	}
	takeAvailable := func(names []string) (taken []string) {
		for _, u := range names {
			if available[u] {
				taken = append(taken, u)
				available[u] = false
			}
		}
		return taken
	}

	suspects = takeAvailable(last.suspects)
	for _, g := range last.groups {
		d.queue = append(d.queue, suspectedGroup(takeAvailable(g)))
	}
	newUnits := takeAvailable(units)
	first := []group{{units: newUnits}}
	if last.wasOutage && len(newUnits) > sampleSize {
		first = sample(newUnits)
	}
	d.queue = slices.Insert(d.queue, 0, first...)
	return suspects
}

// unsearchedGroups returns the parts of rejected requests that are still in the queue.
func (d *delivery) unsearchedGroups() (groups [][]string) {
	if errors.Is(d.stopReason, errRejectsAll) {
		return nil // the rejections of an outage say nothing about the units
	}
	for _, g := range d.queue {
		if g.suspected {
			groups = append(groups, g.units)
		}
	}
	return groups
}

// sendSuspects sends units individually, and returns those that it has not tried. Once sampleSize of them are accepted, their earlier
// rejections were probably caused by an outage, and the others are sent together.
func (d *delivery) sendSuspects(suspects []string) (untried []string) {
	accepted, rejected := 0, 0
	for d.stopReason == nil && len(suspects) > 0 {
		if rejected == suspectsAtATime {
			d.stopReason = errLater
			break
		}
		if d.delivered {
			d.rejectedInARow = 0 // rejections of suspects are expected, and no sign that the service rejects everything
		}
		batch := suspects[:1]
		if accepted == sampleSize {
			batch = suspects
		}
		suspects = suspects[len(batch):]

		d.queue = []group{suspectedGroup(batch)}
		d.sendQueue()
		if d.rejected[batch[0]] == nil {
			accepted++
		} else {
			rejected++
		}
	}
	return slices.Clone(suspects)
}

// sendQueue sends groups until none is left, or further requests would fail, too.
func (d *delivery) sendQueue() {
	for d.stopReason == nil && len(d.queue) > 0 {
		g := d.queue[0]
		g.units = d.stillOpen(g.units)
		if len(g.units) == 0 {
			d.queue = d.queue[1:]
			continue
		}
		if d.rejections >= maxRejections {
			d.stopReason = errSearchEnded
			return
		}
		n := len(g.units)
		if d.fit != nil {
			n = d.fit(g.units)
		}
		d.queue[0].units = g.units[n:] // what does not fit stays in the queue
		g.units = g.units[:n]
		d.sendGroup(g)
	}
}

// sendGroup sends one request, and adds its parts to the queue if it is rejected.
func (d *delivery) sendGroup(g group) {
	err := d.send(g.units)
	left := d.stillOpen(g.units)
	if madeProgress := err == nil || len(left) < len(g.units); madeProgress {
		d.delivered = true
		d.rejectedInARow = 0
		d.singlesInARow = 0
	}
	if len(left) > 0 && err != nil {
		d.rejectedInARow++
	}

	switch {
	case err == nil:
		return
	case errors.Is(err, errNotListed): // the listing shows which units have failed, so no search is needed
		for _, u := range left {
			d.rejected[u] = err
		}
	case concernsRecord(err):
		d.rejections++
		d.narrowDown(left, g.suspected, err)
	default: // the error is not about a unit, as after a timeout
		d.queue = slices.Insert(d.queue, 0, group{units: left, suspected: g.suspected})
		d.stopReason = err
	}
}

// narrowDown continues the search with the units that a rejected request has left. rejectedBefore means that they were also part of an
// earlier rejected request.
func (d *delivery) narrowDown(left []string, rejectedBefore bool, err error) {
	mayBeOutage := !rejectedBefore || d.rejectedInARow > sampleSize
	switch {
	case len(left) == 0: // no unit is left to search
	case len(left) == 1:
		d.rejected[left[0]] = err
		d.suspects = append(d.suspects, left[0])
		d.singlesInARow++
		if d.rejectsAll() {
			d.stopReason = errRejectsAll
		}
	case mayBeOutage: // the samples show whether the service accepts anything
		d.queue = slices.Insert(d.queue, 0, sample(left)...)
	default: // the halves go to the end of the queue, so that large groups come first, and most units are applied early
		middle := len(left) / 2
		d.queue = append(d.queue, suspectedGroup(left[:middle]), suspectedGroup(left[middle:]))
	}
}

// rejectsAll reports whether so many single units were rejected in a row that further requests would fail, too.
func (d *delivery) rejectsAll() bool {
	if d.singlesInARow < sampleSize {
		return false
	}
	if !d.delivered {
		return true
	}
	// A service that has accepted changes may have reached its rate limit. Apply then stops, because its next call continues the search.
	// Adjust, which does not set remaining, has to finish the search in one call.
	canContinueLater := d.remaining != nil
	return canContinueLater && d.rejectedInARow > sampleSize
}

// hasAnswer reports whether the service has accepted or rejected the last request.
func (d *delivery) hasAnswer() bool {
	verdicts := []error{nil, errLater, errRejectsAll, errSearchEnded, backend.ErrFull}
	return slices.ContainsFunc(verdicts, func(verdict error) bool { return errors.Is(d.stopReason, verdict) })
}

func (d *delivery) stillOpen(units []string) []string {
	if d.remaining == nil {
		return units
	}
	return d.remaining(units)
}

// sample splits two or more units into groups: the first, the middle and the last unit each alone, and then all other units together.
func sample(units []string) []group {
	middle, last := len(units)/2, len(units)-1
	groups := []group{suspectedGroup(units[:1])}
	var afterMiddle []string
	if middle < last {
		groups = append(groups, suspectedGroup(units[middle:middle+1]))
		afterMiddle = units[middle+1 : last]
	}
	others := slices.Concat(units[1:middle], afterMiddle)
	return append(groups, suspectedGroup(units[last:]), suspectedGroup(others))
}
