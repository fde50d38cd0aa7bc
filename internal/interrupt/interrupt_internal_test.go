package interrupt

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// After a signal, a command has two seconds to return, or five minutes if it has called NeedsCleanup.
func TestACommandThatIgnoresTheSignal(t *testing.T) {
	for _, c := range []struct {
		needsCleanup bool
		takes        time.Duration
		want         error
	}{
		{needsCleanup: false, takes: time.Second, want: nil},
		{needsCleanup: false, takes: time.Minute, want: errInterrupted},
		{needsCleanup: true, takes: time.Minute, want: nil},
		{needsCleanup: true, takes: time.Hour, want: errInterrupted},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, signal := context.WithCancel(t.Context())
			defer signal()

			err := run(ctx, func(ctx context.Context) error {
				if c.needsCleanup {
					NeedsCleanup(ctx)
				}
				signal()
				time.Sleep(c.takes)
				return nil
			})
			if !errors.Is(err, c.want) {
				t.Errorf("%+v: got %v", c, err)
			}
			time.Sleep(c.takes) // lets an abandoned command end, which synctest requires
		})
	}
}
