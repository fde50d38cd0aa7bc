package controller

import (
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestUpdatesExplainOnlySmallStepsOfTheSerial(t *testing.T) {
	const now = 1_800_000_000
	for _, c := range []struct {
		step    serialStep
		changed int
		want    bool
	}{
		{serialStep{7, 8}, 1, true},
		{serialStep{7, 17}, 1, false},
		{serialStep{7, 207}, 100, true},
		{serialStep{math.MaxUint32, 1}, 1, true},
		{serialStep{now - 86400, now}, 1, true},
		{serialStep{7, now}, 1, false},
		{serialStep{2026120105, 2027010101}, 1, false},
	} {
		if got := c.step.isExplainedBy(c.changed, time.Unix(now, 0)); got != c.want {
			t.Errorf("%v with %d changed RRsets: got %t, want %t", c.step, c.changed, got, c.want)
		}
	}
}

func TestABackupOnARunningPrimaryDeletesNoCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b, d := newCopiedFixture(t)
		a.deleteCopied()
		a.withLock(func() { a.zones[example].setSerial(a.zones[example].serial() + 100) })
		time.Sleep(resync + settled)
		w.wantContent(withCopies, b, d)
		w.wantFirstReason("zone", ReasonPrimariesDiffer)
	})
}
