package listwatch_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
)

// attemptsInAMinute returns the times at which Follow tries a list that always fails.
func attemptsInAMinute(ctx context.Context) (times []time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	start := time.Now()
	listwatch.Follow(ctx, listwatch.Following{
		List:   func(context.Context) (string, error) { return "", errors.New("connection refused") },
		Failed: func(error, bool) { times = append(times, time.Since(start)) },
	})
	return times
}

func TestOnlyASeedMakesRetriesRepeatable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(name string, a, b context.Context, want bool) {
			if same := slices.Equal(attemptsInAMinute(a), attemptsInAMinute(b)); same != want {
				t.Errorf("%s: the times are the same: %t, want %t", name, same, want)
			}
		}
		const wantSame, wantDifferent = true, false
		seeded := sleep.WithSeed(t.Context(), "1")
		unseeded := sleep.WithOwnJitter(t.Context(), "ingresses")
		check("one seed", seeded, seeded, wantSame)
		check("another seed", seeded, sleep.WithSeed(t.Context(), "2"), wantDifferent)
		check("another loop", seeded, sleep.WithOwnJitter(seeded, "ingresses"), wantDifferent)
		check("no seed", unseeded, unseeded, wantDifferent)
	})
}
