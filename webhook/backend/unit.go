package backend

import "slices"

// Units groups changes by Group, in the order in which the groups first appear; the order within a
// group is kept.
func Units(changes []Change) [][]Change {
	index := make(map[string]int, len(changes))
	var units [][]Change
	for _, c := range changes {
		i, ok := index[c.Group()]
		if !ok {
			i = len(units)
			index[c.Group()] = i
			units = append(units, nil)
		}
		units[i] = append(units[i], c)
	}
	return units
}

// Growth returns how many values the changes add, less those that they delete.
func Growth(changes ...Change) (n int) {
	for _, c := range changes {
		if c.New != nil {
			n += len(c.New.Values)
		}
		if c.Old != nil {
			n -= len(c.Old.Values)
		}
	}
	return n
}

// Sequence orders the changes of one unit for a service that applies them one at a time. After an interruption at any point, every record
// still has its ownership record, and a name is without records as briefly as possible. The sort is stable:
//  1. Create and update ownership records, which are the TXT records whose name differs from Change.Group.
//  2. Delete records at names where a CNAME is created or deleted, because it cannot coexist with other types (RFC 1034 §3.6.2).
//  3. Create and update records.
//  4. Delete the other records.
//  5. Delete ownership records.
func Sequence(unit []Change) []Change {
	swapped := map[string]bool{} // names at which a CNAME is created or deleted
	for _, c := range unit {
		createsOrDeletes := c.Old == nil || c.New == nil
		if c.Key().Type == "CNAME" && createsOrDeletes {
			swapped[c.Key().Name] = true
		}
	}

	step := func(c Change) int { // its number in the list above
		ownership := c.Key().Type == "TXT" && c.Unit != "" && c.Key().Name != c.Unit
		switch {
		case ownership && c.New != nil:
			return 1
		case ownership:
			return 5
		case c.New != nil:
			return 3
		case swapped[c.Key().Name]:
			return 2
		}
		return 4
	}

	ordered := slices.Clone(unit)
	slices.SortStableFunc(ordered, func(a, b Change) int { return step(a) - step(b) })
	return ordered
}
