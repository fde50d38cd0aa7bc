// Package sleep provides a sleep that a context can interrupt, and the delays and the jitter of retries.
package sleep

import (
	"context"
	"time"
)

// For returns nil after d. If ctx ends earlier, it returns the cause.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Wake ends the sleep of the goroutine that receives from a channel with room for one signal. It does not block.
func Wake(signals chan<- struct{}) {
	select {
	case signals <- struct{}{}:
	default: // the last signal has not been received yet
	}
}
