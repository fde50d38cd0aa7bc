package chain

import (
	"errors"
	"fmt"
	"slices"
)

// delivery sends units (named groups of changes or records that belong together) to a service that accepts or rejects a request as a whole.
// It identifies the invalid units with a limited number of requests.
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

	rejected map[string]error // by unit: the error that concerns only this unit
	suspects []string         // the units that were rejected alone
	end      error            // why the delivery stopped early; nil if all units were sent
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
	errLater       = errors.New("the other webhook rejected this change when it was sent alone; a later call tries again")
	errRejectsAll  = errors.New("not tried alone, because the other webhook rejects every request")
	errSearchEnded = fmt.Errorf("rejected together with other changes; "+
		"%d rejected requests did not show which one is invalid, and the next call continues", maxRejections)
)

// run sends all units: first the new units, then the groups of the last search, and then each suspect of that search alone.
func (d *delivery) run(units []string, last search) (next search) {
	d.rejected = map[string]error{}
	unassigned := make(map[string]bool, len(units))
	for _, u := range units {
		unassigned[u] = true
	}
	assign := func(names []string) (assigned []string) {
		for _, u := range names {
			if unassigned[u] {
				assigned = append(assigned, u)
				unassigned[u] = false
			}
		}
		return assigned
	}

	suspects := assign(last.suspects)
	for _, g := range last.groups {
		d.queue = append(d.queue, suspectedGroup(assign(g)))
	}
	d.queue = slices.Insert(d.queue, 0, group{units: assign(units)})

	d.sendQueue()
	next.suspects = d.sendSuspects(suspects)
	next.suspects = append(next.suspects, d.suspects...)
	for _, g := range d.queue {
		if g.suspected && !errors.Is(d.end, errRejectsAll) { // the rejections of an outage say nothing about the units
			next.groups = append(next.groups, g.units)
		}
	}
	return next
}

// sendSuspects sends units individually, and returns those that it has not tried.
func (d *delivery) sendSuspects(suspects []string) (rest []string) {
	accepted, rejected := 0, 0
	for d.end == nil && len(suspects) > 0 {
		if rejected == suspectsAtATime {
			d.end = errLater
			break
		}
		if d.delivered {
			d.rejectedInARow = 0 // rejections of suspects are expected
		}
		n := 1
		first := suspects[0]
		if accepted == sampleSize {
			n = len(suspects) // the earlier rejections were probably caused by an outage
		}
		d.queue = []group{suspectedGroup(suspects[:n])}
		suspects = suspects[n:]
		d.sendQueue()
		if d.rejected[first] == nil {
			accepted++
		} else {
			rejected++
		}
	}
	return slices.Clone(suspects)
}

// sendQueue sends groups until none is left, or further requests would fail, too.
func (d *delivery) sendQueue() {
	for d.end == nil && len(d.queue) > 0 {
		g := d.queue[0]
		g.units = d.stillOpen(g.units)
		if len(g.units) == 0 {
			d.queue = d.queue[1:]
			continue
		}
		if d.rejections >= maxRejections {
			d.end = errSearchEnded
			return
		}
		n := len(g.units)
		if d.fit != nil {
			n = d.fit(g.units)
		}
		d.queue[0].units = g.units[n:]
		g.units = g.units[:n]
		d.sendGroup(g)
	}
}

// sendGroup sends one request, and adds its parts to the queue if it is rejected.
func (d *delivery) sendGroup(g group) {
	err := d.send(g.units)
	left := d.stillOpen(g.units)
	d.rejectedInARow++
	if err == nil || len(left) < len(g.units) {
		d.delivered = true
		d.rejectedInARow = 0
		d.singlesInARow = 0
	}
	switch {
	case err == nil:
		return
	case errors.Is(err, errNotListed): // the listing shows which units have failed
		for _, u := range left {
			d.rejected[u] = err
		}
		return
	case !concernsRecord(err):
		d.queue = slices.Insert(d.queue, 0, group{left, g.suspected})
		d.end = err
		return
	}

	d.rejections++
	switch {
	case len(left) == 0: // no unit is left to search
	case len(left) == 1:
		d.rejected[left[0]] = err
		d.suspects = append(d.suspects, left[0])
		d.singlesInARow++
		if d.rejectsAll() {
			d.end = errRejectsAll
		}
	case !g.suspected || d.rejectedInARow > sampleSize:
		d.queue = slices.Insert(d.queue, 0, sample(left)...)
	default: // at the end of the queue, so that large groups come first, and most units are applied early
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
	// A service that has accepted changes may have reached its rate limit. Then only Apply stops, because its next call continues the search.
	return d.remaining != nil && d.rejectedInARow > sampleSize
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
