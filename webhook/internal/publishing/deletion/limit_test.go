package deletion

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestExcessiveDeletionsAreBlockedByNamespace(t *testing.T) {
	half := Limit{Share: 0.5, Always: 20}
	type count = map[string]int
	for _, c := range []struct {
		name               string
		deletions, records count
		total              int
		want               []string
	}{
		{"few deletions", count{"a": 10, "b": 10}, count{"a": 10, "b": 10}, 20, nil},
		{"half of the records", count{"a": 100}, count{"a": 100, "b": 100}, 200, nil},
		{"mass deletion in one namespace", count{"a": 1000, "b": 2}, count{"a": 1005, "b": 10, "c": 90}, 1105, []string{"a"}},
		{"mass deletion in two namespaces", count{"a": 100, "b": 200, "c": 1}, count{"a": 100, "b": 200, "c": 5}, 305, []string{"b", "a"}},
		{"all records", count{"a": 1000, "b": 2}, count{"a": 1000, "b": 2}, 1002, []string{"a", "b"}},
		{"most records of each namespace", count{"a": 12, "b": 12, "c": 12}, count{"a": 20, "b": 20, "c": 20}, 60, []string{"a", "b", "c"}},
		{"all records of one namespace, and most of the rest", count{"a": 100, "b": 8, "c": 8}, count{"a": 100, "b": 10, "c": 10}, 120,
			[]string{"a", "b", "c"}},
		{"unknown record counts", count{"a": 100, "b": 1}, nil, 110, []string{"a", "b"}},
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
				deletions[namespace] = min(n, int(lost*float64(n))+1)
			} else if deleted := rapid.IntRange(0, n).Draw(t, "deletions of "+namespace); deleted > 0 {
				deletions[namespace] = deleted
			}
		}
		blocked := limit.blocked(deletions, records, total)
		allowed, otherRecords := 0, total
		for namespace, n := range deletions {
			if slices.Contains(blocked, namespace) {
				otherRecords -= records[namespace]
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
		case exceeded && float64(allowed) > limit.Share*float64(otherRecords):
			t.Errorf("%d deletions are allowed of %d records in namespaces that are not blocked", allowed, otherRecords)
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
