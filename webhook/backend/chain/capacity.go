package chain

import (
	"math"
	"slices"
	"time"
)

// capacity is what listings and refusals have shown of the number of records that a zone can have. Providers respond in the same way to a
// full zone, an invalid record and a rate limit, so it is only a guess.
type capacity struct {
	isListed bool
	first    int                  // the size in the first listing
	peak     int                  // the largest size that the zone has had
	fullAt   int                  // the size with which it last seemed full; 0: it never has
	refused  map[string]int       // by unit: the size that the zone would have had, when the unit was first refused
	lost     map[string]time.Time // by name: when it was last requested, if a request has left it without records
}

func (c *capacity) noteSize(size int) {
	if !c.isListed {
		c.isListed, c.first = true, size
	}
	c.peak = max(c.peak, size)
}

// room returns how many records a zone of this size can get before it passes a possible limit.
func (c *capacity) room(provider string, size int) int {
	room := math.MaxInt
	for _, limit := range append(zoneLimits(provider), c.fullAt) {
		if limit > 0 && limit >= max(size, c.peak) {
			room = min(room, limit-size)
		}
	}
	return room
}

// noteRefusal notes that a unit was refused with which the zone would have had this size. It reports whether that can be the cause.
func (c *capacity) noteRefusal(unit string, size int) bool {
	if size <= c.peak {
		return false
	}
	if c.refused == nil {
		c.refused = map[string]int{}
	}
	if c.refused[unit] == 0 {
		c.refused[unit] = size
	}
	return c.refused[unit] > c.peak // otherwise, the zone has grown while the unit was refused
}

// isFull reports whether invalid units are too unlikely an explanation for the refusals.
func (c *capacity) isFull(provider string) bool {
	unexplained := 0
	for _, size := range c.refused {
		if size > c.peak {
			unexplained++
		}
	}
	limits := zoneLimits(provider)
	isNear := func(limit int) bool { return c.peak <= limit && c.peak >= limit*9/10 } // listings lack some types of records
	const whereCallsAreScarce, elsewhere = 8, 40
	return slices.ContainsFunc(limits, isNear) || limits != nil && unexplained >= whereCallsAreScarce || unexplained >= elsewhere
}
