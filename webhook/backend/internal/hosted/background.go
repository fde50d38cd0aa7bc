package hosted

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// jobTimeout limits the duration of a job.
const jobTimeout = 10 * time.Minute

// background runs reads that continue after their callers have timed out.
type background struct {
	ctx    context.Context //nolint:containedctx // it ends when the backend is closed
	cancel context.CancelFunc
	mu     sync.Mutex // orders start and close
	jobs   sync.WaitGroup
}

// job is a read in the background.
type job struct {
	done  chan struct{} // closed when the other fields are set
	err   error
	ended time.Time
}

func newBackground() *background {
	ctx, cancel := context.WithCancel(context.Background())
	return &background{ctx: ctx, cancel: cancel}
}

func (b *background) start(do func(context.Context) error) *job {
	b.mu.Lock()
	defer b.mu.Unlock()
	j := &job{done: make(chan struct{})}
	if b.ctx.Err() != nil {
		j.err = &backend.Error{Kind: backend.Temporary, Err: errors.New("the backend is closed")}
		close(j.done)
		return j
	}
	b.jobs.Go(func() {
		defer close(j.done)
		ctx, cancel := context.WithTimeoutCause(b.ctx, jobTimeout, fmt.Errorf("no complete listing within %s", jobTimeout))
		defer cancel()
		j.err = catchPanic(func() error { return do(apicall.Together(ctx)) })
		j.ended = time.Now()
	})
	return j
}

// run calls do in a new goroutine, without a timeout, unless the backend is closed.
func (b *background) run(do func(context.Context)) (started bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ctx.Err() != nil {
		return false
	}
	b.jobs.Go(func() { do(b.ctx) })
	return true
}

// close cancels the jobs and waits for them.
func (b *background) close() {
	b.mu.Lock()
	b.cancel()
	b.mu.Unlock()
	b.jobs.Wait()
}

// wait returns the result of the job, or a temporary error if ctx ends first.
func (j *job) wait(ctx context.Context) error {
	select {
	case <-j.done:
		return j.err
	case <-ctx.Done():
		err := fmt.Errorf("the listing continues, and its result is for the next call: %w", context.Cause(ctx))
		return &backend.Error{Kind: backend.Temporary, Err: err}
	}
}

// isUsable reports whether the job is running, or has succeeded within maxAge.
func (j *job) isUsable(maxAge time.Duration) bool {
	select {
	case <-j.done:
		return j.err == nil && time.Since(j.ended) < maxAge
	default:
		return true
	}
}

// catchPanic returns the error of do, or its panic as an error.
func catchPanic(do func() error) (err error) {
	panicked := backend.Caught(func() { err = do() })
	return cmp.Or(err, panicked)
}
