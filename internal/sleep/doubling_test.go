package sleep_test

import (
	"math"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

func TestDelaysDoubleUpToTheLongest(t *testing.T) {
	backoff := sleep.Doubling(time.Second, 5*time.Second)
	for steps, seconds := range []int{1, 2, 4, 5, 5} {
		stepped, counted := backoff.Step(), sleep.Doubled(time.Second, 5*time.Second, steps)
		if want := time.Duration(seconds) * time.Second; stepped != want || counted != want {
			t.Errorf("after %d steps: got %s and %s, want %s", steps, stepped, counted, want)
		}
	}
}

func TestDoubledWithUnusualArguments(t *testing.T) {
	for _, c := range []struct {
		first time.Duration
		steps int
		want  time.Duration
	}{
		{time.Second, -1, time.Second},
		{time.Nanosecond, math.MaxInt, time.Hour},
		{2 * time.Hour, 0, time.Hour},
		{0, math.MaxInt, 0},
	} {
		if got := sleep.Doubled(c.first, time.Hour, c.steps); got != c.want {
			t.Errorf("%s after %d steps is %s, want %s", c.first, c.steps, got, c.want)
		}
	}
}
