package chain

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/leaderterm"
)

// finishTime is how long running changes and repairs may continue after the backend was closed, or this replica has stopped being the
// leader. A late write is better than a name without records.
const finishTime = 30 * time.Second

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

// start calls do in a new goroutine, unless close was called. The context of do ends finishTime after close, or finishTime after this
// replica has stopped being the leader.
func (b *background) start(caller context.Context, do func(context.Context)) (started bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return false
	}
	b.running.Go(func() {
		ctx, cancel := context.WithCancelCause(b.ctx)
		defer cancel(nil)
		stop := context.AfterFunc(leaderterm.Of(caller), func() {
			_ = sleep.For(ctx, finishTime) // ends early if the work has finished
			cancel(errors.New("another replica is the leader"))
		})
		defer stop()
		do(ctx)
	})
	return true
}

// close waits for all work, and cancels it after finishTime.
func (b *background) close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	timer := time.AfterFunc(finishTime, func() { b.cancel(errClosed) })
	defer timer.Stop()
	b.running.Wait()
	b.cancel(errClosed)
}
