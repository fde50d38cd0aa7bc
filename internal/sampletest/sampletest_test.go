package sampletest_test

import (
	"flag"
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
)

func TestOnlyShortRunsHaveFewerCases(t *testing.T) {
	setShort := func(isShort bool) {
		if err := flag.Set("test.short", strconv.FormatBool(isShort)); err != nil {
			t.Fatal(err)
		}
	}
	defer setShort(testing.Short())
	twelve := []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}
	for _, row := range []struct {
		isShort     bool
		cases, want []int
	}{
		{false, twelve, twelve},
		{true, twelve, []int{0, 6}},
		{true, []int{7}, []int{7}},
		{true, nil, nil},
	} {
		setShort(row.isShort)
		if got := sampletest.Of(row.cases); !slices.Equal(got, row.want) {
			t.Errorf("with -short=%t, the sample of %v is %v, want %v", row.isShort, row.cases, got, row.want)
		}
	}

	variants := map[string]int{"a": 1, "b": 2, "c": 3, "d": 4, "e": 5, "f": 6, "g": 7}
	for isShort, want := range map[bool]map[string]int{false: variants, true: {"a": 1, "f": 6}} {
		setShort(isShort)
		if got := sampletest.Variants(variants); !maps.Equal(got, want) {
			t.Errorf("with -short=%t, the variants are %v, want %v", isShort, got, want)
		}
	}
}
