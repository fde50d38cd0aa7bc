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
	}{
		{lifetime: time.Hour, want: time.Minute},
		{lifetime: time.Minute, want: 3 * time.Second},
		{lifetime: time.Hour, want: 0, isAwaited: true},
	} {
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
