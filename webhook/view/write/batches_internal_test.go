package write

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestByUnitIsAStableSortByFirstEntry(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		units := rapid.SliceOf(rapid.SampledFrom([]string{"a", "b", "c", "d", ""})).Draw(t, "units")
		var entries []*Entry
		for _, unit := range units {
			entries = append(entries, &Entry{Unit: unit})
		}
		want := slices.SortedStableFunc(slices.Values(entries), func(a, b *Entry) int {
			return slices.Index(units, a.Unit) - slices.Index(units, b.Unit)
		})
		if got := byUnit(entries); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}
