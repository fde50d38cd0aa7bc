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
		{lifetime: time.Hour, want: time.Minute},       // maxPauses
		{lifetime: time.Minute, want: 3 * time.Second}, // 5 % of the lifetime
		{lifetime: time.Hour, want: 0, isAwaited: true},
	} {
		p := newPace(c.lifetime)
		p.isAwaited.Store(c.isAwaited)
		var sum time.Duration
		for range 1000 { // enough pages to use up the time for pauses
			sum += p.nextPause(t.Context())
		}
		if sum != c.want {
			t.Errorf("%+v: paused for %s", c, sum)
		}
	}
}
