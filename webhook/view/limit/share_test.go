package limit

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// If the deletions in a zone exceed the limit, the namespaces that exceed it themselves are blocked. If there are none, or the others
// together also lose more than the share, all namespaces are blocked.
func TestExcessiveDeletionsAreBlockedByNamespace(t *testing.T) {
	half := Limit{Share: 0.5, Always: 20}
	type count = map[string]int
	for _, c := range []struct {
		name               string
		deletions, records count    // by namespace
		total              int      // the records of the zone
		want               []string // the blocked namespaces, those with most deletions first
	}{
		{name: "few deletions", deletions: count{"a": 10, "b": 10}, records: count{"a": 10, "b": 10}, total: 20, want: nil},
		{name: "half of the records", deletions: count{"a": 100}, records: count{"a": 100, "b": 100}, total: 200, want: nil},
		{
			name:      "mass deletion in one namespace",
			deletions: count{"a": 1000, "b": 2},
			records:   count{"a": 1005, "b": 10, "c": 90},
			total:     1105,
			want:      []string{"a"},
		},
		{
			name:      "mass deletion in two namespaces",
			deletions: count{"a": 100, "b": 200, "c": 1},
			records:   count{"a": 100, "b": 200, "c": 5},
			total:     305,
			want:      []string{"b", "a"},
		},
		{
			name:      "all records",
			deletions: count{"a": 1000, "b": 2},
			records:   count{"a": 1000, "b": 2},
			total:     1002,
			want:      []string{"a", "b"},
		},
		{
			name:      "most records of each namespace",
			deletions: count{"a": 12, "b": 12, "c": 12},
			records:   count{"a": 20, "b": 20, "c": 20},
			total:     60,
			want:      []string{"a", "b", "c"},
		},
		{
			name:      "all records of one namespace, and most of the rest",
			deletions: count{"a": 100, "b": 8, "c": 8},
			records:   count{"a": 100, "b": 10, "c": 10},
			total:     120,
			want:      []string{"a", "b", "c"},
		},
		{name: "unknown record counts", deletions: count{"a": 100, "b": 1}, records: nil, total: 110, want: []string{"a", "b"}},
		{name: "half of the rest", deletions: count{"a": 100, "b": 5}, records: count{"a": 100, "b": 10}, total: 110, want: []string{"a"}},
		{name: "only the zone exceeds it", deletions: count{"a": 30}, records: count{"a": 60}, total: 50, want: []string{"a"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := half.blocked(c.deletions, c.records, c.total); !slices.Equal(got, c.want) {
				t.Errorf("the deletions of %v are blocked, want %v", got, c.want)
			}
		})
	}
}

func TestLimitIsNeverExceeded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := Limit{Share: rapid.Float64Range(0.01, 0.99).Draw(t, "share"), Always: rapid.IntRange(1, 30).Draw(t, "always")}
		records := rapid.MapOfN(rapid.StringMatching(`[a-f]`), rapid.IntRange(1, 200), 1, 6).Draw(t, "records")
		total := sumOf(records)
		deletions := map[string]int{}
		lost := rapid.Float64Range(limit.Share, 1).Draw(t, "lost") // the fraction that a source without permissions no longer reports
		sourceFailed := rapid.Bool().Draw(t, "source failed")
		for namespace, n := range records {
			if sourceFailed {
				aboveFraction := int(lost*float64(n)) + 1
				deletions[namespace] = min(n, aboveFraction)
			} else if deleted := rapid.IntRange(0, n).Draw(t, "deletions of "+namespace); deleted > 0 {
				deletions[namespace] = deleted
			}
		}

		blocked := limit.blocked(deletions, records, total)
		allowed := 0
		unblockedRecords := total
		for namespace, n := range deletions {
			if slices.Contains(blocked, namespace) {
				unblockedRecords -= records[namespace]
			} else {
				allowed += n
			}
		}

		exceeded := sumOf(deletions) > limit.Always && float64(sumOf(deletions)) > limit.Share*float64(total)
		switch {
		case !exceeded && blocked != nil:
			t.Errorf("%v are blocked, but the limit is not exceeded", blocked)
		case exceeded && blocked == nil:
			t.Error("the limit is exceeded, but nothing is blocked")
		case exceeded && float64(allowed) > limit.Share*float64(unblockedRecords):
			t.Errorf("%d deletions are allowed of %d records in namespaces that are not blocked", allowed, unblockedRecords)
		case exceeded && sourceFailed && allowed > 0:
			t.Errorf("a source that lost the fraction %v of its records can delete %d names", lost, allowed)
		}

		for _, namespace := range blocked {
			if deletions[namespace] == 0 {
				t.Errorf("%q is blocked without deletions", namespace)
			}
		}

		unknown := limit.blocked(deletions, nil, total)
		if exceeded && len(unknown) != len(deletions) {
			t.Errorf("only %v are blocked, but the number of their records is unknown", unknown)
		}
	})
}
