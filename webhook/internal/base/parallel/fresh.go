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
	f.requested = time.Now()
	if !f.known {
		f.value = compute()
		f.known = true
		f.computedAt = f.requested
		go f.refreshWhileUsed(compute)
	}
	return f.value, f.computedAt
}

// refreshWhileUsed updates the value until no caller has requested it for a while.
func (f *Fresh[T]) refreshWhileUsed(compute func() T) {
	for inUse := true; inUse; {
		time.Sleep(refreshInterval)
		f.mu.Lock()
		inUse = time.Since(f.requested) < retention
		f.mu.Unlock()

		var value T // stays zero if the value is no longer in use, which frees its memory
		start := time.Now()
		if inUse {
			// After a panic, the next Get calls compute itself, so that its caller gets the panic.
			refresh := Caught(func() error {
				value = compute()
				return nil
			})
			if err := refresh(); err != nil {
				inUse = false
			}
		}
		f.mu.Lock()
		f.value = value
		f.known = inUse
		f.computedAt = start
		f.mu.Unlock()
	}
}
