package controller

import (
	"maps"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A program adds and changes RRsets on one primary between two comparisons. Both primaries then have what a single server would have.
func TestTwoPrimariesFollowOneWriter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		primaries := [2]map[backend.Key]*backend.RRset{{}, {}}
		single := map[backend.Key]*backend.RRset{}
		shared := sharedSets{}.next(primaries[0], primaries[1])
		for range rapid.IntRange(1, 8).Draw(t, "rounds") {
			written := primaries[rapid.IntRange(0, 1).Draw(t, "primary")]
			for range rapid.IntRange(0, 3).Draw(t, "updates") {
				set := rrset(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "name"), "TXT", rapid.SampledFrom([]string{"x", "y"}).Draw(t, "value"))
				written[set.Key], single[set.Key] = &set, &set
			}

			shared = shared.next(primaries[0], primaries[1])
			for i, changes := range [][]backend.Change{shared.updates(primaries[1], primaries[0]), shared.updates(primaries[0], primaries[1])} {
				for _, c := range changes {
					primaries[i][c.Key()] = c.New
				}
			}
			shared = shared.next(primaries[0], primaries[1])
			if !maps.EqualFunc(primaries[0], single, sameValues) || !maps.EqualFunc(primaries[1], single, sameValues) {
				t.Fatalf("the primaries have %v, want %v", primaries, single)
			}
		}
	})
}
