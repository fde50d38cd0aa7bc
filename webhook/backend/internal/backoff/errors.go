package backoff

import (
	"cmp"
	"errors"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// rankedError is an error with its position in the result of Apply. The order matters: a unit's first error is the cause of the others.
type rankedError struct {
	err  backend.Error
	rank int
}

// errorsByKey returns the errors of an Apply. One about the whole zone has the zero key.
func errorsByKey(result error) map[backend.Key]*rankedError {
	byKey := map[backend.Key]*rankedError{}
	for i, e := range backend.Errors(result) {
		ranked := &rankedError{*e, i}
		byKey[e.Key] = ranked
		for _, key := range e.Rest { // further RRsets with the same error
			byKey[key] = ranked
		}
	}
	return byKey
}

// errorOf returns an error for each failed RRset of a unit, joined.
func errorOf(unit []backend.Change, byKey map[backend.Key]*rankedError) error {
	zoneErr := byKey[backend.Key{}]
	var found []rankedError
	for _, c := range unit {
		if e := cmp.Or(byKey[c.Key()], zoneErr); e != nil {
			narrowed := *e // a copy that is only about this RRset
			narrowed.err.Key = c.Key()
			narrowed.err.Rest = nil
			found = append(found, narrowed)
		}
	}
	slices.SortStableFunc(found, func(a, b rankedError) int { return a.rank - b.rank })
	errs := make([]error, len(found))
	for i := range found {
		errs[i] = &found[i].err
	}
	return errors.Join(errs...)
}
