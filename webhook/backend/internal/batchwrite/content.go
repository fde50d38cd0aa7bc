package batchwrite

import (
	"maps"
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// With returns the content with other records at some names. Sets stays the same slice if no RRset changes.
func (c *Content[R]) With(names map[string][]Record[R]) *Content[R] {
	next := c
	setsDiffer := false
	for name, records := range names {
		before := c.Names[name]
		staysEmpty := len(before) == 0 && len(records) == 0
		if staysEmpty || reflect.DeepEqual(before, records) {
			continue
		}
		if next == c { // c is immutable, so the first change copies it
			next = &Content[R]{Sets: c.Sets, Names: maps.Clone(c.Names), Count: c.Count}
		}
		next.Count += len(records) - len(before)
		next.Names[name] = records
		if len(records) == 0 {
			delete(next.Names, name)
		}
		setsDiffer = setsDiffer || !sameSets(before, records)
	}
	if setsDiffer {
		next.Sets = replaceSets(c.Sets, names)
	}
	return next
}

// replaceSets returns a copy of sets with other RRsets at some names.
func replaceSets[R any](sets []backend.RRset, names map[string][]Record[R]) []backend.RRset {
	out := make([]backend.RRset, 0, len(sets)+len(names))
	for _, set := range sets {
		if _, isReplaced := names[set.Name]; !isReplaced {
			out = append(out, set)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		for _, r := range names[name] {
			if r.Set != nil {
				out = append(out, *r.Set)
			}
		}
	}
	return out
}

// WithSetsOf returns the content with the slice Sets of last, if both have the same RRsets in any order. last can be nil.
func (c *Content[R]) WithSetsOf(last *Content[R]) *Content[R] {
	if last == nil || len(last.Sets) != len(c.Sets) {
		return c
	}
	for name, records := range c.Names {
		if !hasSets(last.Names[name], records) {
			return c
		}
	}
	return &Content[R]{Sets: last.Sets, Names: c.Names, Count: c.Count}
}

func sameSets[R any](a, b []Record[R]) bool { return hasSets(a, b) && hasSets(b, a) }

// hasSets reports whether records contains each RRset of wanted, with its TTL.
func hasSets[R any](records, wanted []Record[R]) bool {
	for _, w := range wanted {
		if w.Set == nil {
			continue
		}
		found := find(records, w.Key).rrset()
		if !w.Set.Same(found) || w.Set.TTL != found.TTL {
			return false
		}
	}
	return true
}
