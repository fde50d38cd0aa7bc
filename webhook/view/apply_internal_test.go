package view

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestByUnitIsAStableSortByFirstEntry(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		units := rapid.SliceOf(rapid.SampledFrom([]string{"a", "b", "c", "d", ""})).Draw(t, "units")
		var entries []*entry
		for _, unit := range units {
			entries = append(entries, &entry{unit: unit})
		}
		want := slices.SortedStableFunc(slices.Values(entries), func(a, b *entry) int {
			return slices.Index(units, a.unit) - slices.Index(units, b.unit)
		})
		if got := byUnit(entries); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}
