package explain

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/internal/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/internal/commandline"
)

// killed is the exit status of a command whose container has ended.
const killed commandline.ExitStatus = 137

// runInPod runs the command in a pod whose pages the API server cannot reach. If that pod ends, it continues to wait in another one.
func (e *explanation) runInPod(ctx context.Context, found *pod.Pod, stdout, stderr io.Writer) error {
	return repeatWhileKilled(ctx, e.Wait, func(remaining time.Duration) error {
		if isRetry := remaining < e.Wait; isRetry {
			found, _ = e.FindPod(ctx) // its successor may not exist yet
		}
		if found == nil {
			return killed
		}
		return found.Exec(ctx, []string{"explain", e.Name, "--output=" + e.Output, "--wait=" + remaining.String()}, nil, stdout, stderr)
	})
}

// repeatWhileKilled calls run with the remaining time, until it has another result than killed, or the time is over.
func repeatWhileKilled(ctx context.Context, wait time.Duration, run func(remaining time.Duration) error) error {
	deadline := time.Now().Add(wait)
	for {
		if err := run(wait); !errors.Is(err, killed) {
			return err
		}
		wait = (time.Until(deadline) - retryInterval).Round(time.Second)
		if wait <= 0 || sleep.For(ctx, retryInterval) != nil {
			return errors.New("the webhook's pod has ended while the command ran in it: run it again")
		}
	}
}
