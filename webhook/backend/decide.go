package backend

import (
	"errors"
	"slices"
)

// ErrConflict is the error of Decide. The backend wraps it in an *Error of the kind Conflict.
var ErrConflict = errors.New("the zone's records differ from those that were expected; not changed")

// ErrAlone is the cause of a Conflict between a CNAME and another record of the same name.
var ErrAlone = errors.New("a CNAME cannot have other records at its name (RFC 1034 §3.6.2); not changed")

// Decide reports whether a change must be written, given the zone's current RRset (nil if there is none). It defines idempotence and
// conflicts for all backends:
//   - If current matches New (see RRset.Same), a write is needed only if New has a different TTL other than 0.
//   - Otherwise, if current matches Old, a write is needed. The TTL of Old is ignored, as in the prerequisites of RFC 2136.
//   - In all other cases, the error is ErrConflict.
func Decide(current *RRset, c Change) (write bool, err error) {
	if current == nil && c.New == nil {
		return false, nil
	}
	if current.Same(c.New) {
		return c.New.TTL != 0 && current.TTL != c.New.TTL, nil
	}
	if current.Same(c.Old) {
		return true, nil
	}
	return false, ErrConflict
}

// IsOvertaken reports whether another writer has created an RRset where a unit expects to be the first. That is a conflict even if the
// values are equal: the unit's ownership record would claim that RRset. A unit that is completely made already is not overtaken.
func IsOvertaken(unit []Change, current func(Key) *RRset) bool {
	isMissing := func(c Change) bool { return !current(c.Key()).Same(c.New) }
	for _, c := range unit {
		if !c.IsFirst {
			continue
		}
		for _, typ := range []string{c.Key().Type, "A", "AAAA", "CNAME"} {
			if current(Key{Name: c.Key().Name, Type: typ}) != nil {
				return slices.ContainsFunc(unit, isMissing)
			}
		}
	}
	return false
}

// Coexist reports whether a name can have records of both types. flattened is true for the apex of a service that Limits.Flattens.
func Coexist(a, b string, flattened bool) bool {
	hasCNAME := a == "CNAME" || b == "CNAME"
	if a == b || !hasCNAME {
		return true
	}
	isAddress := func(typ string) bool { return typ == "A" || typ == "AAAA" }
	return flattened && !isAddress(a) && !isAddress(b)
}
