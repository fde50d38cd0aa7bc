package chain

import (
	"context"
	"errors"
	"sync"
	"time"
)

// closeWait is how long Close lets running changes continue. Most requests take no longer.
const closeWait = 5 * time.Second

var errClosed = errors.New("the backend is closed")

// background runs the work that continues after its caller has returned.
type background struct {
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu      sync.Mutex
	closed  bool
	running sync.WaitGroup
}

func newBackground() *background {
	ctx, cancel := context.WithCancelCause(context.Background())
	return &background{ctx: ctx, cancel: cancel}
}

// start calls do in a new goroutine, unless close was called.
func (b *background) start(do func(context.Context)) (started bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.closed {
		b.running.Go(func() { do(b.ctx) })
	}
	return !b.closed
}

// close waits for all work, and cancels it after closeWait.
func (b *background) close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	defer time.AfterFunc(closeWait, func() { b.cancel(errClosed) }).Stop()
	b.running.Wait()
	b.cancel(errClosed)
}

// sleep waits, and reports whether ctx has not ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
