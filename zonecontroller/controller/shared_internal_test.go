package controller

import (
	"maps"
	"slices"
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

// The source may have been restored from a backup, so the target only loses an RRset that cannot exist beside a new one.
func TestADeletionIsOnlyRepeatedForACNAME(t *testing.T) {
	for _, tt := range []struct {
		old, next string
		isDeleted bool
	}{{"A", "TXT", false}, {"A", "AAAA", false}, {"A", "CNAME", true}, {"CNAME", "TXT", true}} {
		old, next := rrset("a", tt.old, "x"), rrset("a", tt.next, "y")
		target := map[backend.Key]*backend.RRset{old.Key: &old}
		changes := sharedSets{}.next(target, target).updates(map[backend.Key]*backend.RRset{next.Key: &next}, target)

		isDeleted := slices.ContainsFunc(changes, func(c backend.Change) bool { return c.New == nil })
		isCreated := slices.ContainsFunc(changes, func(c backend.Change) bool { return c.New == &next })
		if isDeleted != tt.isDeleted || !isCreated {
			t.Errorf("%s becomes %s: the changes are %v; want the new RRset, and a deletion: %t", tt.old, tt.next, changes, tt.isDeleted)
		}
	}
}

func TestOnlyAnUnchangedCopyOfADeletedRRsetIsObsolete(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var sets [4]map[backend.Key]*backend.RRset // source and target, before and after
		history := ""
		for i := range sets {
			value := rapid.SampledFrom([]string{"x", "-", "y"}).Draw(t, "value")
			if history += value; value != "-" {
				sets[i] = allSets([]backend.RRset{rrset("a", "TXT", value)})
			}
		}
		isOriginal := rapid.Bool().Draw(t, "original")
		shared := sharedSets{deleted: sharedSets{}.next(sets[0], sets[1]).deletedOn(sets[2], sets[3])}
		changes := shared.obsoleteCopies(func(backend.Key) bool { return isOriginal })
		if want := (history == "xx-x" || history == "yy-y") && !isOriginal; want != (len(changes) > 0) {
			t.Fatalf("%s: the changes are %v, want a deletion: %t", history, changes, want)
		}
	})
}
