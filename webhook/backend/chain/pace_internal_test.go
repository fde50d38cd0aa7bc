package chain

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// A pace adapts the number of changes per request, so that a request takes about as long as a goal.
// With a timeout of 10 seconds, the goal for a request is 5 seconds, or 1.5 times the duration of a slow request with minChanges.
func TestPace(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before  int // the limit of changes per request
		changes int // in the request
		took    time.Duration
		made    bool // all changes were made
		want    int  // the limit after the request
	}{
		"fast":                      {before: 10, changes: 10, took: time.Millisecond, made: true, want: 160}, // limited by maxGrowth
		"half the goal":             {before: 100, changes: 100, took: 2500 * time.Millisecond, made: true, want: 200},
		"twice the goal":            {before: 100, changes: 100, took: 10 * time.Second, made: true, want: 50},
		"a small request":           {before: 5000, changes: 2, took: time.Second, made: true, want: 5000},
		"rejected at once":          {before: 100, changes: 100, took: time.Millisecond, made: false, want: 100},
		"rejected late":             {before: 100, changes: 100, took: time.Hour, made: false, want: 10},
		"the smallest is slow, too": {before: 10, changes: 10, took: 20 * time.Second, made: true, want: 15},
	} {
		p := pace{timeout: 10 * time.Second, changes: c.before}
		if got := p.after(c.changes, c.took, c.made); got.changes != c.want {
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
		p := newPace(10 * time.Second)
		took := time.Duration(0)
		for range 40 {
			took = fixed + time.Duration(p.changes)*each
			const allMade = true
			p = p.after(p.changes, took, allMade)
		}
		if took > p.goal() || took < p.goal()*3/4 {
			t.Fatalf("%d changes take %s, and the goal is %s", p.changes, took, p.goal())
		}
	})
}
