package limit_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/internal/limit"
)

// zone applies the decisions of the limit, as the controller does.
type zone struct {
	requested limit.Keys
	state     limit.State
	confirmed string
	now       time.Time
}

type step func(*zone)

func keys(from, to int) limit.Keys {
	all := limit.Keys{}
	for i := from; i < to; i++ {
		all[backend.Key{Name: fmt.Sprintf("r%d.example.org", i), Type: "A"}] = true
	}
	return all
}

func (z *zone) decide(unrequested limit.Keys) {
	maps.Copy(unrequested, z.state.Held)
	maps.DeleteFunc(unrequested, func(key backend.Key, _ bool) bool { return z.requested[key] })
	z.state = z.state.Next(limit.Input{Requested: z.requested, Unrequested: unrequested, Confirmed: z.confirmed, Now: z.now})
}

func add(from, to int) step {
	return func(z *zone) {
		maps.Copy(z.requested, keys(from, to))
		z.decide(limit.Keys{})
	}
}

func remove(from, to int) step {
	return func(z *zone) {
		gone := keys(from, to)
		maps.DeleteFunc(z.requested, func(key backend.Key, _ bool) bool { return gone[key] })
		z.decide(gone)
	}
}

func wait(d time.Duration) step {
	return func(z *zone) {
		z.now = z.now.Add(d)
		z.decide(limit.Keys{})
	}
}

// each runs the steps for the numbers below n, with a pause after each number.
func each(n int, pause time.Duration, steps func(i int) []step) step {
	return func(z *zone) {
		for i := range n {
			for _, s := range append(steps(i), wait(pause)) {
				s(z)
			}
		}
	}
}

func confirm(z *zone) {
	z.confirmed = z.state.ID
	wait(time.Second)(z)
}

func restart(z *zone) {
	z.state = limit.State{Block: z.state.Block}.Next(limit.Input{Requested: z.requested, Unrequested: z.state.Held, Now: z.now})
}

func TestNext(t *testing.T) {
	const pause = 2 * limit.Gap
	one := func(i int) []step { return []step{remove(i, i+1)} }
	churn := func(i int) []step { return []step{add(101+i, 102+i), remove(100+i, 101+i)} }
	flap := func(int) []step { return []step{remove(1, 2), add(1, 2)} }
	var firstID string
	noteID := func(z *zone) { firstID = z.state.ID }
	confirmFirst := func(z *zone) { z.confirmed = firstID; wait(0)(z) }
	for name, c := range map[string]struct {
		size  int
		steps []step
		held  int
	}{
		"all of 20":                     {20, []step{remove(0, 20)}, 0},
		"all of 21":                     {21, []step{remove(0, 21)}, 21},
		"half":                          {60, []step{remove(0, 30)}, 0},
		"more than half":                {60, []step{remove(0, 31)}, 31},
		"one by one":                    {30, []step{each(30, limit.Gap, one)}, 10},
		"one by one, slowly":            {30, []step{each(30, limit.Gap+time.Second, one)}, 0},
		"replaced by other names":       {30, []step{remove(0, 15), add(100, 200), remove(15, 30)}, 15},
		"undone losses do not count":    {30, []step{remove(0, 15), add(0, 14), remove(15, 30)}, 0},
		"short-lived names":             {2, []step{add(100, 101), each(200, time.Second, churn)}, 0},
		"a flapping name hides nothing": {2, []step{remove(0, 1), add(2, 40), each(5, limit.Gap/2, flap), remove(2, 40)}, 38},
		"time ends no block":            {30, []step{remove(0, 30), wait(1000 * time.Hour)}, 30},
		"a restart ends no block":       {30, []step{each(30, 0, one), restart, wait(1000 * time.Hour)}, 10},
		"later deletions continue":      {40, []step{remove(0, 30), wait(pause), restart, remove(30, 40)}, 30},
		"all return":                    {30, []step{remove(0, 30), add(0, 30)}, 0},
		"the mistake is repeated":       {30, []step{remove(0, 30), add(0, 30), remove(0, 30)}, 30},
		"half return":                   {30, []step{remove(0, 30), add(0, 15), wait(1000 * time.Hour)}, 15},
		"most return, many are left":    {90, []step{remove(0, 90), add(0, 69), wait(1000 * time.Hour)}, 21},
		"most return, the rest stays":   {30, []step{remove(0, 30), add(0, 28), wait(1000 * time.Hour), restart}, 2},
		"the rest is confirmed":         {30, []step{remove(0, 30), add(0, 28), confirm}, 0},
		"confirmed":                     {30, []step{remove(0, 30), confirm}, 0},
		"confirmed while it grows":      {40, []step{remove(0, 30), noteID, wait(time.Second), remove(30, 35), confirmFirst, remove(35, 40)}, 0},
		"an old confirmation":           {30, []step{remove(0, 30), confirm, add(0, 30), remove(0, 30), wait(pause)}, 30},
		"a second event has another ID": {90, []step{remove(0, 60), noteID, wait(pause), remove(60, 90), confirmFirst}, 90},
	} {
		t.Run(name, func(t *testing.T) {
			z := &zone{requested: keys(0, c.size), now: time.Unix(1e9, 0)}
			for _, s := range c.steps {
				s(z)
			}
			if got := len(z.state.Held); got != c.held || (z.state.Block == limit.Block{}) != (c.held == 0) {
				t.Errorf("%+v holds %d RRsets, want %d", z.state.Block, got, c.held)
			}
		})
	}
}

func TestCounts(t *testing.T) {
	for key, want := range map[backend.Key]bool{
		{Name: "_acme-challenge.www.example.org", Type: "TXT"}:   false,
		{Name: "_acme-challenge.www.example.org", Type: "CNAME"}: true,
		{Name: "_dmarc.example.org", Type: "TXT"}:                true,
	} {
		if got := limit.Counts(key); got != want {
			t.Errorf("%s: %t, want %t", key, got, want)
		}
	}
}
