// Package sampletest reduces the random and generated cases of a test with `go test -short`, which `make test` uses. Property tests do not
// need it, because rapid reads that flag itself.
package sampletest

import (
	"maps"
	"slices"
	"testing"
)

// oneIn is the share of the cases that runs with -short.
const oneIn = 10

// Size returns n, or with -short a tenth of it, rounded up.
func Size[N ~int | ~uint64](n N) N {
	if testing.Short() {
		return (n + oneIn - 1) / oneIn
	}
	return n
}

// Of returns all cases, or with -short a tenth of them. That sample begins with the first case, and is spread evenly.
func Of[T any](cases []T) []T {
	sample := make([]T, Size(len(cases)))
	for i := range sample {
		sample[i] = cases[i*len(cases)/len(sample)]
	}
	return sample
}

// Variants returns all variants of a slow scenario, or with -short one for each Stride, in the order of their names.
func Variants[T any](byName map[string]T) map[string]T {
	sample := map[string]T{}
	for names := range slices.Chunk(slices.Sorted(maps.Keys(byName)), Stride()) {
		sample[names[0]] = byName[names[0]]
	}
	return sample
}

// Stride returns how far a loop advances if it does not know the number of its cases: by one, or with -short by several.
func Stride() int {
	if testing.Short() {
		return oneIn / 2 // Such loops are short, so a tenth would often be only their first case.
	}
	return 1
}
