package parallel

import (
	"sync"
	"time"
)

// Fresh is a cached value that is updated in the background while it is used, so that callers do not wait for it. It is removed when no
// caller has requested it for a while.
type Fresh[T any] struct {
	mu         sync.Mutex
	value      T
	known      bool // value is set
	computedAt time.Time
	requested  time.Time // the time of the last call of Get
}

const (
	refreshInterval = 2 * time.Second
	retention       = 30 * time.Second // after the last request
)

// Get returns a recent result of compute, and its time.
func (f *Fresh[T]) Get(compute func() T) (T, time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.requested = time.Now(); !f.known {
		f.value, f.known, f.computedAt = compute(), true, f.requested
		go f.keep(compute)
	}
	return f.value, f.computedAt
}

// keep updates the value until no caller has requested it for a while.
func (f *Fresh[T]) keep(compute func() T) {
	for inUse := true; inUse; {
		time.Sleep(refreshInterval)
		f.mu.Lock()
		inUse = time.Since(f.requested) < retention
		f.mu.Unlock()
		var value T
		start := time.Now()
		if inUse {
			// After a panic, the next Get calls compute itself, so that its caller gets the panic.
			inUse = Caught(func() error { value = compute(); return nil })() == nil
		}
		f.mu.Lock()
		f.value, f.known, f.computedAt = value, inUse, start
		f.mu.Unlock()
	}
}
