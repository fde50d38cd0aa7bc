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
		for range 200 {
			for _, s := range p.next() {
				all = append(all, s.String())
				printed := s.String() + " # " + describe(s.do)
				if again, err := parseStep(printed); err != nil || !reflect.DeepEqual(again, s) || describe(s.do) == "" {
					t.Fatalf("%q is read as %+v, %v; want %+v, with a description", printed, again, err, s)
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
	p := newPlanner(3)
	gone := map[string]bool{}
	for range 300 {
		for _, s := range p.next() {
			what := fmt.Sprint(s.args)
			if len(s.args) > 1 {
				what = fmt.Sprint(s.args[:2])
			}
			switch s.do {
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
