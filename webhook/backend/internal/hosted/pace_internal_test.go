package hosted

import (
	"testing"
	"time"
)

func TestOnlyARenewalPausesBetweenPages(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lifetime, want time.Duration
		isAwaited      bool
	}{{time.Hour, time.Minute, false}, {time.Minute, 3 * time.Second, false}, {time.Hour, 0, true}} {
		p := newPace(c.lifetime)
		p.isAwaited.Store(c.isAwaited)
		var sum time.Duration
		for range 1000 {
			sum += p.nextPause(t.Context())
		}
		if sum != c.want {
			t.Errorf("%+v: paused for %s", c, sum)
		}
	}
}
