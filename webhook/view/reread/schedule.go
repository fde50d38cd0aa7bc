// Package reread decides when cached records that stand in the way of a change are read again: soon at first, and then less often. It is
// pure.
package reread

import (
	"maps"
	"slices"
	"time"
)

const (
	firstDelay = 4 * time.Second
	// maxDelay leaves time for a synchronization, so that a cache delays no change by more than a minute.
	maxDelay = 45 * time.Second
	// Obstacles can stay for months. After lastingAge, they are read less often than external-dns alone lists a zone.
	lastingAge   = 15 * time.Minute
	lastingDelay = 65 * time.Second
)

// Schedule has the times for some obstacles that are read together. The zero value has none.
type Schedule[T comparable] struct {
	obstacles map[T]bool
	delay     time.Duration // between the last read and the next one
	first     time.Time     // the first read of the newest obstacle
	next      time.Time
}

// Set replaces the obstacles. If one of them is new, they are due at once.
func (s *Schedule[T]) Set(obstacles map[T]bool) {
	for obstacle := range obstacles {
		if !s.obstacles[obstacle] {
			s.delay, s.next = 0, time.Time{}
		}
	}
	s.obstacles = obstacles
}

// TakeDue returns the obstacles if they must be read now, and then schedules the next read.
func (s *Schedule[T]) TakeDue(now time.Time) []T {
	if now.Before(s.next) {
		return nil
	}
	switch {
	case s.delay == 0:
		s.delay, s.first = firstDelay, now
	case now.Sub(s.first) < lastingAge:
		s.delay = min(2*s.delay, maxDelay)
	default:
		s.delay = lastingDelay
	}
	s.next = now.Add(s.delay)
	return slices.Collect(maps.Keys(s.obstacles))
}
