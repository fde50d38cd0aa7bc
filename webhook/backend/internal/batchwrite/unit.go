package batchwrite

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// unit is a group of changes that are made together or not at all, with the edits that they need.
type unit[R any] struct {
	changes   []backend.Change
	edits     []Edit[R]
	cost      Cost
	conflict  *conflict // why the unit cannot be made
	confirmed bool      // its records were read again after a refusal and are as expected, so another read would not help
}

// conflict is why a unit cannot be made.
type conflict struct {
	key backend.Key
	err error
}

// errMixed is the reason of a conflict between record sets with and without a set identifier.
var errMixed = errors.New("a record set without a set identifier must be the only one of its name and type; not changed")

// plan sets the edits that the unit needs, or its conflict. No edits are needed if the zone already has its records.
//
// The plan is based on a listing, which may be outdated. The service notices that only for the records that it is asked to edit.
// keysToRead are the other records on which the plan depends, unless they were read during this Apply.
func (u *unit[R]) plan(s *ZoneState[R], service Service[R]) (keysToRead []backend.Key) {
	u.edits = nil
	u.cost = Cost{}
	u.conflict = nil
	u.confirmed = false

	drafts := map[string][]Record[R]{} // by name: the records after the edits so far
	for _, c := range u.changes {
		name := c.Key().Name
		records, isUpToDate := s.at(name)
		if draft, ok := drafts[name]; ok {
			records = draft
		}
		before := find(records, c.Key())
		write, err := decide(before, c)
		if !isUpToDate && dependsOnListing(c, write, err) {
			keysToRead = append(keysToRead, c.Key())
		}

		if err != nil {
			u.noteConflict(c.Key(), err)
		} else if write {
			e := newEdit(service, before, c)
			drafts[name] = applyEdit(records, e)
			u.add(e)
		}
	}
	for _, e := range u.edits {
		u.cost = u.cost.plus(service.Cost(e))
	}
	if u.conflict != nil {
		return keysToRead
	}

	neighbor, found := u.findNeighborConflict(drafts, service)
	if found == nil {
		neighbor, found = u.findUnownedEmptySet()
	}
	if found != nil {
		u.conflict = found
		if _, isUpToDate := s.at(neighbor.Name); !isUpToDate {
			keysToRead = append(keysToRead, neighbor) // it may have been deleted since the listing
		}
	}
	return keysToRead
}

// noteConflict stores a conflict, unless the unit already has one.
func (u *unit[R]) noteConflict(key backend.Key, err error) {
	if u.conflict == nil {
		u.conflict = &conflict{key, err}
	}
}

// newEdit returns the edit that makes the change c to the existing record, which can be nil.
func newEdit[R any](service Service[R], existing *Record[R], c backend.Change) Edit[R] {
	e := Edit[R]{Before: existing}
	if c.New != nil {
		e.After = &Record[R]{Key: c.Key(), Set: c.New, Raw: service.Encode(c.New)}
	}
	return e
}

// findNeighborConflict looks for a new record that cannot exist beside a neighbor, which is another record of its name. drafts contains the
// records of each name after the edits.
func (u *unit[R]) findNeighborConflict(drafts map[string][]Record[R], service Service[R]) (neighbor backend.Key, found *conflict) {
	for _, e := range u.edits {
		if e.After == nil {
			continue
		}
		name := e.After.Name
		if other, err := checkNeighbors(*e.After, drafts[name], flattens(service, name)); err != nil {
			return other, &conflict{e.After.Key, err}
		}
	}
	return backend.Key{}, nil
}

// errEmpty is the reason of a conflict with a record set that may get its answers in a way that we do not know.
var errEmpty = fmt.Errorf("%w: a record set without values and without an ownership record exists; it may be linked to another service",
	backend.ErrConflict)

// findUnownedEmptySet looks for a record set without values that the unit would fill, although it is not ours. If it were, the unit would
// not have to create its ownership record.
func (u *unit[R]) findUnownedEmptySet() (empty backend.Key, found *conflict) {
	for _, e := range u.edits {
		createsOwnership := func(o Edit[R]) bool { return o.Key().Type == "TXT" && o.Key() != e.Key() && o.Before.rrset() == nil }
		if e.Before != nil && e.Before.isEmpty() && slices.ContainsFunc(u.edits, createsOwnership) {
			return e.Key(), &conflict{e.Key(), errEmpty}
		}
	}
	return backend.Key{}, nil
}

// dependsOnListing reports whether the result of decide for a change is only right if the listing is current.
func dependsOnListing(c backend.Change, write bool, conflictErr error) bool {
	switch {
	case conflictErr != nil: // the conflicting record may be gone
		return true
	case c.Guard: // the rest of the unit must only be made if this record is as expected
		return true
	case write: // the service checks the precondition of the edit
		return false
	}
	// The listing shows the change as already made. That is not verified for a no-op, because external-dns sends a no-op for the ownership
	// record of each updated record.
	isNoOp := c.Old.Same(c.New)
	return !isNoOp
}

// isAlreadyMade reports whether the zone already has the records of a planned unit without a conflict.
func (u *unit[R]) isAlreadyMade() bool { return len(u.edits) == 0 }

func (u *unit[R]) hasEdit(key backend.Key) bool {
	return slices.ContainsFunc(u.edits, func(e Edit[R]) bool { return e.Key() == key })
}

func (u *unit[R]) changesSeveralNames() bool {
	return slices.ContainsFunc(u.edits, func(e Edit[R]) bool { return e.Key().Name != u.edits[0].Key().Name })
}

// unreadReplacedKeys returns the RRsets that the unit replaces or deletes, and that were not read during this Apply.
func (u *unit[R]) unreadReplacedKeys(s *ZoneState[R]) (keys []backend.Key) {
	for _, e := range u.edits {
		if _, isUpToDate := s.at(e.Key().Name); e.Before != nil && !isUpToDate {
			keys = append(keys, e.Key())
		}
	}
	return keys
}

// decide is backend.Decide for a record of a service.
func decide[R any](before *Record[R], c backend.Change) (write bool, err error) {
	if before != nil && before.Foreign != nil {
		return false, before.Foreign
	}
	write, err = backend.Decide(before.rrset(), c)
	if err != nil {
		err = mismatch(before, err)
	}
	return write, err
}

// mismatch adds the existing record to an error that says that the record is not as expected.
func mismatch[R any](r *Record[R], err error) error {
	switch {
	case r == nil || r.isEmpty():
		return fmt.Errorf("%w: there is no such record set", err)
	case r.Foreign != nil:
		return r.Foreign
	}
	return fmt.Errorf("%w: %.200q", err, r.Set.Values)
}

// add adds an edit, or merges it with an earlier one of the same RRset.
func (u *unit[R]) add(e Edit[R]) {
	i := slices.IndexFunc(u.edits, func(o Edit[R]) bool { return o.Key() == e.Key() })
	switch {
	case i < 0:
		u.edits = append(u.edits, e)
	case u.edits[i].Before == nil && e.After == nil: // created, then deleted again
		u.edits = slices.Delete(u.edits, i, i+1)
	default:
		u.edits[i].After = e.After
	}
}

func find[R any](records []Record[R], key backend.Key) *Record[R] {
	if i := slices.IndexFunc(records, func(r Record[R]) bool { return r.Key == key }); i >= 0 {
		return &records[i]
	}
	return nil
}

// checkNeighbors returns an error if a record set cannot exist beside another one of its name: a CNAME must be alone (RFC 1034 §3.6.2), and
// each type has either one record set without a set identifier, or several record sets with set identifiers.
func checkNeighbors[R any](r Record[R], records []Record[R], flattened bool) (other backend.Key, err error) {
	for _, o := range records {
		onlyOneHasSetID := (r.SetID == "") != (o.SetID == "")
		switch {
		case o.isEmpty():
			continue
		case !backend.Coexist(r.Type, o.Type, flattened):
			return o.Key, &besideCNAME{o.Key}
		case r.Type == o.Type && onlyOneHasSetID:
			return o.Key, errMixed
		}
	}
	return backend.Key{}, nil
}

// Flattener is implemented by a Service that can flatten a CNAME. See backend.Limits.Flattens.
type Flattener interface{ Flattens(name string) bool }

func flattens[R any](service Service[R], name string) bool {
	f, ok := service.(Flattener)
	return ok && f.Flattens(name)
}

// besideCNAME is backend.ErrAlone with the other record.
type besideCNAME struct{ key backend.Key }

func (e *besideCNAME) Error() string {
	return fmt.Sprintf("a CNAME cannot have other records at its name, and %s exists there; not changed", e.key)
}

func (e *besideCNAME) Unwrap() error { return backend.ErrAlone }
