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
	confirmed bool      // the replaced records were just read and are as expected, so the service refuses the new ones
}

// conflict is why a unit cannot be made.
type conflict struct {
	key backend.Key
	err error
}

// errMixed is the reason of a conflict between record sets with and without a set identifier.
var errMixed = errors.New("a record set without a set identifier must be the only one of its name and type; not changed")

// plan finds the edits that the unit needs, or its conflict. No edits are needed if the zone already has its records. keysToRead must be
// read again, because the result depends on an old listing: the service checks the preconditions of edits, but not unchanged records. A
// no-op change needs no check unless it is a guard, because external-dns sends a no-op for the ownership record of each updated record.
func (u *unit[R]) plan(s *ZoneState[R], service Service[R]) (keysToRead []backend.Key) {
	u.edits = nil
	u.cost = Cost{}
	u.conflict = nil
	u.confirmed = false

	drafts := map[string][]Record[R]{} // by name: the records after the edits so far
	for _, c := range u.changes {
		key := c.Key()
		records, fresh := s.at(key.Name)
		if draft, ok := drafts[key.Name]; ok {
			records = draft
		}
		before := find(records, key)
		write, err := decide(before, c)
		if !fresh && dependsOnListing(c, write, err) {
			keysToRead = append(keysToRead, key)
		}
		if err != nil && u.conflict == nil {
			u.conflict = &conflict{key, err}
		}
		if err != nil || !write {
			continue
		}

		e := Edit[R]{Before: before}
		if c.New != nil {
			e.After = &Record[R]{Key: key, Set: c.New, Raw: service.Encode(c.New)}
		}
		drafts[key.Name] = applyEdit(records, e)
		u.add(e)
	}

	for _, e := range u.edits {
		u.cost = u.cost.plus(service.Cost(e))
		if e.After == nil || u.conflict != nil {
			continue
		}
		if other, err := checkNeighbors(*e.After, drafts[e.After.Name], flattens(service, e.After.Name)); err != nil {
			u.conflict = &conflict{e.After.Key, err}
			if _, fresh := s.at(other.Name); !fresh {
				keysToRead = append(keysToRead, other)
			}
		}
	}
	return keysToRead
}

// dependsOnListing reports whether the result of decide for a change is only right if the listing is current.
func dependsOnListing(c backend.Change, write bool, err error) bool {
	if err != nil || c.Guard {
		return true
	}
	isAlreadyMade := !write && !c.Old.Same(c.New)
	return isAlreadyMade
}

func (u *unit[R]) hasEdit(key backend.Key) bool {
	return slices.ContainsFunc(u.edits, func(e Edit[R]) bool { return e.Key() == key })
}

// notRead returns the RRsets that the unit replaces and that were not read during this Apply, if it changes several names.
func (u *unit[R]) notRead(s *ZoneState[R]) (keys []backend.Key) {
	changesSeveralNames := false
	for _, e := range u.edits {
		changesSeveralNames = changesSeveralNames || e.Key().Name != u.edits[0].Key().Name
		if _, fresh := s.at(e.Key().Name); e.Before != nil && !fresh {
			keys = append(keys, e.Key())
		}
	}
	if !changesSeveralNames {
		return nil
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
