package apicall_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// waits returns the waits between attempts that all have this outcome.
func waits(ctx context.Context, t *testing.T, r apicall.Retrier, outcome apicall.Outcome) (between []time.Duration) {
	t.Helper()
	var last time.Time
	err := r.Do(ctx, "list", func() apicall.Outcome {
		if !last.IsZero() {
			between = append(between, time.Since(last))
		}
		last = time.Now()
		return outcome
	})
	if err != nil || time.Since(last) > 0 {
		t.Errorf("got %v, %s after the last attempt; want no error at once", err, time.Since(last))
	}
	return between
}

func TestWaitsDoubleAndHaveJitter(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		retrier    apicall.Retrier
		retryAfter time.Duration
		least      []time.Duration
	}{
		"the defaults":         {least: []time.Duration{250 * ms, 500 * ms, 1000 * ms, 2000 * ms}},
		"up to a limit":        {apicall.Retrier{Attempts: 4, FirstWait: 3000 * ms}, 0, []time.Duration{3000 * ms, 4000 * ms, 4000 * ms}},
		"a requested wait":     {apicall.Retrier{Attempts: 2}, 5 * time.Minute, []time.Duration{5 * time.Minute}},
		"one that is short":    {apicall.Retrier{Attempts: 2}, ms, []time.Duration{250 * ms}},
		"one that is too long": {retryAfter: 5*time.Minute + ms},
		"a single attempt":     {retrier: apicall.Retrier{Attempts: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got := waits(t.Context(), t, c.retrier, apicall.Outcome{Result: apicall.Throttled, IsTransient: true, RetryAfter: c.retryAfter})
				if len(got) != len(c.least) {
					t.Fatalf("waited %v, want at least %v", got, c.least)
				}
				for i, least := range c.least {
					if got[i] <= least || got[i] > 2*least {
						t.Errorf("waited %s, want between %s and twice that", got[i], least)
					}
				}
			})
		})
	}
}

func TestNoAttemptBeginsJustBeforeTheDeadline(t *testing.T) {
	for left, want := range map[time.Duration]int{50 * time.Millisecond: 0, 150 * time.Millisecond: 1} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), left)
			defer cancel()
			r := apicall.Retrier{Attempts: 2, FirstWait: time.Millisecond}
			if got := waits(ctx, t, r, apicall.Outcome{Result: apicall.Failed, IsTransient: true}); len(got) != want {
				t.Errorf("%d retries with %s left, want %d", len(got), left, want)
			}
		})
	}
}

func TestRetriesAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		r := apicall.Retrier{Attempts: 2, Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))}
		waits(t.Context(), t, r, apicall.Outcome{Result: apicall.Failed, IsTransient: true})
		if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "operation=list repeats=1") {
			t.Errorf("the log is %q", got)
		}
	})
}
