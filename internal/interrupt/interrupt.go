// Package interrupt ends a command after SIGTERM or SIGINT, even while it parses a file or waits for input.
package interrupt

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	gracePeriod = 2 * time.Second
	cleanupTime = 5 * time.Minute // longer than any rollback
)

var errInterrupted = errors.New("the command was interrupted")

type cleanupKey struct{}

// Run runs a command with a context that ends at a signal. If the command does not return soon afterwards, Run returns an error, and the
// caller must exit.
func Run(command func(context.Context) error) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return run(ctx, command)
}

// NeedsCleanup gives the command of ctx time to complete or undo its changes after a signal.
func NeedsCleanup(ctx context.Context) {
	if needsCleanup, ok := ctx.Value(cleanupKey{}).(*atomic.Bool); ok {
		needsCleanup.Store(true)
	}
}

func run(ctx context.Context, command func(context.Context) error) error {
	var needsCleanup atomic.Bool
	result := make(chan error, 1)
	go func() { result <- command(context.WithValue(ctx, cleanupKey{}, &needsCleanup)) }()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
	}

	// A signal has arrived. The command gets one grace period. If it has called NeedsCleanup, it gets further ones until the deadline.
	deadline := time.Now().Add(cleanupTime)
	for {
		select {
		case err := <-result:
			return err
		case now := <-time.After(gracePeriod):
			if !needsCleanup.Load() || now.After(deadline) {
				return errInterrupted
			}
		}
	}
}
