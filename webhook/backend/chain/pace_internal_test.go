package chain

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestPace(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, changes int
		took            time.Duration
		made            bool
		want            int
	}{
		"fast":                      {10, 10, time.Millisecond, true, 160},
		"half the goal":             {100, 100, 2500 * time.Millisecond, true, 200},
		"twice the goal":            {100, 100, 10 * time.Second, true, 50},
		"a small request":           {5000, 2, time.Second, true, 5000},
		"rejected at once":          {100, 100, time.Millisecond, false, 100},
		"rejected late":             {100, 100, time.Hour, false, 10},
		"the smallest is slow, too": {10, 10, 20 * time.Second, true, 15},
	} {
		if got := (pace{timeout: 10 * time.Second, changes: c.before}).after(c.changes, c.took, c.made); got.changes != c.want {
			t.Errorf("%s: %d changes, want %d", name, got.changes, c.want)
		}
	}
}

// With any fixed cost and cost for each change, requests take about as long as the goal, and the fixed cost is not nearly all of it.
func TestPaceApproachesTheGoal(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		fixed := time.Duration(rapid.IntRange(0, 30_000).Draw(t, "fixed")) * time.Millisecond
		each := time.Duration(rapid.IntRange(1, 3000).Draw(t, "each")) * time.Millisecond
		p, took := newPace(10*time.Second), time.Duration(0)
		for range 40 {
			took = fixed + time.Duration(p.changes)*each
			p = p.after(p.changes, took, true)
		}
		if took > p.goal() || took < p.goal()*3/4 {
			t.Fatalf("%d changes take %s, and the goal is %s", p.changes, took, p.goal())
		}
	})
}
