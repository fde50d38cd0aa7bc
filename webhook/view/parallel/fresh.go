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
	defer f.forget()
	for {
		time.Sleep(refreshInterval)
		if !f.isInUse() {
			return
		}
		if panicked := f.refresh(compute); panicked != nil {
			return // the next Get calls compute itself, so that its caller gets the panic
		}
	}
}

func (f *Fresh[T]) isInUse() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return time.Since(f.requested) < retention
}

// refresh replaces the value, without blocking Get while it is computed. It returns an error if compute panics.
func (f *Fresh[T]) refresh(compute func() T) error {
	start := time.Now()
	var value T
	computeSafely := Caught(func() error {
		value = compute()
		return nil
	})
	if err := computeSafely(); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.value = value
	f.computedAt = start
	return nil
}

// forget removes the value, which frees its memory.
func (f *Fresh[T]) forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	var zero T
	f.value = zero
	f.known = false
}
