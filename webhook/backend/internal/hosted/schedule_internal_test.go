package hosted

import (
	"testing"
	"time"
)

func TestRenewalsAreSpreadOverANewLifetime(t *testing.T) {
	t.Parallel()
	for before, after := range map[time.Duration]time.Duration{time.Minute: 19 * time.Minute, 19 * time.Minute: time.Minute} {
		now := time.Now()
		tenths := map[int]bool{}
		for range 1000 {
			var s schedule
			s.noteListing(t.Context(), now, before, false)
			s.noteListing(t.Context(), now, after, false)
			tenths[int(10*s.renewal.Sub(now).Seconds()/after.Seconds())] = true
		}
		if len(tenths) != 10 || !tenths[0] || !tenths[9] {
			t.Errorf("from %s to %s: the renewals are in these tenths of the lifetime: %v", before, after, tenths)
		}
	}
}
