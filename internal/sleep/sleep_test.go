package sleep_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

func TestSleepEndsAfterTheDurationOrWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		cause := errors.New("the program stops")
		ctx, cancel := context.WithTimeoutCause(t.Context(), 3*time.Second, cause)
		defer cancel()
		if err := sleep.For(ctx, 2*time.Second); err != nil || time.Since(start) != 2*time.Second {
			t.Errorf("the first sleep returned %v after %s, want nil after 2s", err, time.Since(start))
		}
		if err := sleep.For(ctx, time.Hour); !errors.Is(err, cause) || time.Since(start) != 3*time.Second {
			t.Errorf("the second sleep returned %v after %s, want the context's cause after 3s", err, time.Since(start))
		}
	})
}
