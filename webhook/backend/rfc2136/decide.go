package rfc2136

import (
	"errors"
	"fmt"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

var errHidden = errors.New("the existing record is not in the zone transfer, or changes all the time; it is not changed")

// rejection is an error about one RRset of a unit. A unit's changes are made together or not at all, so the whole unit fails.
type rejection struct {
	key  backend.Key
	kind backend.Kind
	err  error
}

// permittedUnits returns the units of changes that are valid for the zone, and errors about the others.
func permittedUnits(l backend.Limits, zone string, changes []backend.Change) (units []*unit, errs []error) {
	for _, changes := range backend.Units(changes) {
		permitted, rejected := checkUnit(l, zone, changes)
		if rejected != nil {
			errs = append(errs, rejected.errors(zone, changes)...)
		} else if len(permitted) > 0 {
			units = append(units, &unit{changes: permitted})
		}
	}
	return units, errs
}

// checkUnit checks whether the zone can store the unit, before anything is sent. It returns the changes with permitted TTLs, one for
// each RRset: a deletion and a creation of the same RRset become a replacement.
func checkUnit(l backend.Limits, zone string, changes []backend.Change) ([]backend.Change, *rejection) {
	u := unit{changes: make([]backend.Change, 0, len(changes))}
	for _, c := range changes {
		if c.New != nil {
			if ttl := l.Clamp(c.New.TTL); ttl != c.New.TTL {
				wanted := *c.New
				wanted.TTL = ttl
				c.New = &wanted
			}
			if err := l.Check(zone, *c.New); err != nil {
				return nil, &rejection{c.Key(), backend.Rejected, err}
			}
		}
		if c.Old != nil {
			// Only the name and type are checked; the server checks the existing values.
			if err := checkKey(l, zone, c.Old.Key); err != nil {
				return nil, &rejection{c.Key(), backend.Rejected, err}
			}
		}
		u.add(c)
	}

	for _, c := range u.changes {
		if c.New == nil && c.Old.Type == "NS" && c.Old.Name == zone {
			return nil, &rejection{c.Key(), backend.Rejected, errNSDeleted}
		}
		alias := u.find(c.Key().Name, "CNAME")
		writesAlias := alias != nil && alias.New != nil
		if writesAlias && c.New != nil && c.New.Type != "CNAME" {
			return nil, &rejection{c.Key(), backend.Conflict, backend.ErrAlone}
		}
	}
	return u.changes, nil
}

// checkKey checks whether the zone can store records of a name and type.
func checkKey(l backend.Limits, zone string, k backend.Key) error {
	const placeholder = "" // Check rejects an RRset without values
	return l.Check(zone, backend.RRset{Key: k, Values: []string{placeholder}})
}

// decide compares the unit with the existing records. It returns the changes that are still necessary, with the existing RRset as Old.
func decide(u *unit, existing *zoneCopy) ([]backend.Change, *rejection) {
	if backend.IsOvertaken(u.changes, existing.get) {
		return nil, &rejection{u.changes[0].Key(), backend.Conflict, backend.ErrConflict}
	}
	var todo []backend.Change
	for _, c := range u.changes {
		k := c.Key()
		current := existing.get(k)
		write, err := backend.Decide(current, c)
		if err != nil {
			return nil, &rejection{k, backend.Conflict, err}
		}
		if !write {
			continue
		}
		if current == nil {
			if other := conflictingType(u, existing, k); other != "" {
				return nil, &rejection{k, backend.Conflict, fmt.Errorf("%s exists at the name: %w", other, backend.ErrAlone)}
			}
		}
		todo = append(todo, backend.Change{Old: current, New: c.New, Unit: c.Unit, IsFirst: c.IsFirst})
	}
	return todo, nil
}

// conflictingType returns the type of an existing RRset that cannot share its name with the created RRset and that the unit does not
// delete. Without such a conflict, it returns "".
func conflictingType(u *unit, existing *zoneCopy, created backend.Key) string {
	for _, t := range existing.scope.types {
		other := record.TypeName(t)
		involvesAlias := created.Type == "CNAME" || other == "CNAME"
		conflicts := involvesAlias && other != created.Type
		if !conflicts || existing.find(created.Name, t) == nil {
			continue
		}
		change := u.find(created.Name, other)
		isDeleted := change != nil && change.New == nil
		if !isDeleted {
			return other
		}
	}
	return ""
}
