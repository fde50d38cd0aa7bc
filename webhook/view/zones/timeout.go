package zones

import (
	"context"
	"errors"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// interruption is the cause of a request for which the webhook has stopped waiting. It says nothing about the server.
type interruption struct {
	text  string // as the backend has reported it
	cause error  // why the context has ended
}

func (e *interruption) Error() string { return e.text }

func (e *interruption) Unwrap() error { return e.cause }

// classify corrects the error of a listing, a probe or a write that was made with ctx. A server is only unreachable if the backend's own
// timeout has expired. If ctx has ended before that, the server may just be slow.
func classify(ctx context.Context, err error) error {
	cause := whyEnded(ctx)
	if cause == nil || len(backend.UnreachableIn(err)) == 0 {
		return err
	}
	var errs []error
	for _, reported := range backend.Errors(err) {
		corrected := *reported
		if backend.IsOutage(reported) {
			corrected.Err = &interruption{reported.Err.Error(), cause}
		}
		errs = append(errs, &corrected)
	}
	return errors.Join(errs...)
}

// whyEnded is like context.Cause. It also reads the clock, because a connection can notice the deadline before ctx does.
func whyEnded(ctx context.Context) error {
	deadline, hasDeadline := ctx.Deadline()
	isOverdue := hasDeadline && !time.Now().Before(deadline)
	if isOverdue && ctx.Err() == nil {
		return context.DeadlineExceeded
	}
	return context.Cause(ctx)
}

// IsUnanswered reports whether a request has failed without a response: its server is unreachable, or there was no time left.
func IsUnanswered(err error) bool {
	return backend.IsOutage(err) || errors.Is(err, context.DeadlineExceeded)
}

// isCanceled reports whether the caller no longer needs the result. An error then says nothing about the zones.
func isCanceled(ctx context.Context) bool { return errors.Is(ctx.Err(), context.Canceled) }
