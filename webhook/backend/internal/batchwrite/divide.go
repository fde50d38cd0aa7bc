package batchwrite

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// divide separates two or more refused units, so that one part is likely to be accepted. If nothing points to the cause, it returns halves.
func divide[R any](units []*unit[R], r Refusal) (first, second []*unit[R]) {
	blamed := make(map[backend.Key]bool, len(r.Named))
	for _, key := range r.Named {
		blamed[key] = true
	}
	isFirst := func(u *unit[R]) bool {
		return slices.ContainsFunc(u.changes, func(c backend.Change) bool { return blamed[c.Key()] })
	}
	switch r.Reason {
	case Full: // deletions make room for the others
		isFirst = func(u *unit[R]) bool { return growth(u.edits) <= 0 }
	case Forbidden: // permissions mostly apply to a subdomain
		parents := parentsOf(units)
		isFirst = func(u *unit[R]) bool { return u.parent() < parents[len(parents)/2] }
	}

	for _, u := range units {
		if isFirst(u) {
			first = append(first, u)
		} else {
			second = append(second, u)
		}
	}
	if len(first) == 0 || len(second) == 0 {
		return units[:len(units)/2], units[len(units)/2:]
	}
	return first, second
}

// parent returns the domain above the unit's name. Its labels are reversed, so that the names of a subdomain are adjacent when sorted.
func (u *unit[R]) parent() string {
	labels := strings.Split(u.changes[0].Group(), ".")[1:]
	slices.Reverse(labels)
	return strings.Join(labels, " ")
}

// parentsOf returns the different parents of units, sorted.
func parentsOf[R any](units []*unit[R]) (parents []string) {
	for _, u := range units {
		parents = append(parents, u.parent())
	}
	slices.Sort(parents)
	return slices.Compact(parents)
}
