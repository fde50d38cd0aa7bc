package main

import (
	"fmt"
	"reflect"
	"testing"
)

// Each printed operation can also be parsed again.
func TestSeedDeterminesOperations(t *testing.T) {
	rounds := func(seed uint64) []string {
		p := newPlanner(seed)
		var all []string
		const roundCount = 200
		for range roundCount {
			for _, s := range p.next() {
				all = append(all, s.String())
				if describe(s.operation) == "" {
					t.Fatalf("%q has no description", s)
				}
				printed := s.String() + " # " + describe(s.operation)
				if again, err := parseStep(printed); err != nil || !reflect.DeepEqual(again, s) {
					t.Fatalf("%q is read as %+v, %v; want %+v", printed, again, err, s)
				}
				if again, err := parseStep(s.String()); err != nil || !reflect.DeepEqual(again, s) {
					t.Fatalf("%q is read as %+v, %v; want %+v", s, again, err, s)
				}
			}
		}
		return all
	}
	one := rounds(1)
	if !reflect.DeepEqual(one, rounds(1)) {
		t.Error("one seed gives different operations")
	}
	if reflect.DeepEqual(one, rounds(2)) {
		t.Error("two seeds give the same operations")
	}
}

// A backup may have restored the record of a deleted name.
func TestDeletedNamesAreNotReused(t *testing.T) {
	const seed, rounds = 3, 300
	p := newPlanner(seed)
	gone := map[string]bool{}
	for range rounds {
		for _, s := range p.next() {
			what := fmt.Sprint(s.args)
			if len(s.args) > 1 {
				what = fmt.Sprint(s.args[:2]) // the zone and the name, without a value
			}
			switch s.operation {
			case "unrecord", "erase", "uningress", "unzone":
				gone[what] = true
			case "record", "write", "ingress", "zone":
				if gone[what] {
					t.Fatalf("%s: the name was deleted before", s)
				}
			}
		}
	}
}
