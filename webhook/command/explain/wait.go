package explain

import (
	"context"
	"errors"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/page"
)

// retryInterval is the time between two requests with --wait.
const retryInterval = time.Second

// errExcluded means that no view is meant to publish a name.
var errExcluded = errors.New("not published, and waiting does not change that")

// repeat calls ask with the remaining time, until its result is final or the time is over. It returns the last result.
func repeat(ctx context.Context, wait time.Duration, ask func(remaining time.Duration) ([]byte, error)) ([]byte, error) {
	deadline := time.Now().Add(wait)
	for {
		text, err := ask(wait)
		if isFinal(err) || time.Until(deadline) <= 0 || sleep.For(ctx, retryInterval) != nil {
			return text, err
		}
		wait = max(time.Until(deadline).Round(time.Second), time.Second) // with --wait=0s, a missing name would be no error
	}
}

// isFinal reports whether waiting does not change a result. The command in the pod has already waited.
func isFinal(err error) bool {
	return err == nil || errors.Is(err, errExcluded) || errors.As(err, new(page.NotFound)) || errors.As(err, new(pod.CommandError))
}
