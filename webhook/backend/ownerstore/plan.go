package ownerstore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

const opApply = "chain: apply"

// plan is how the changes of an Apply are made.
type plan struct {
	forService []backend.Change
	ownership  []backend.Change // the other changes of the same units
	refused    []error
	final      entries // what is stored once the service has made its changes; an entry without an ownership record is deleted
}

// prepare changes the entries so that they cover the records before, during and after the changes, and returns the remaining steps.
func (e entries) prepare(registry ownership.Registry, zone string, records []backend.RRset, changes []backend.Change, now time.Time) plan {
	existing, p := byKey(records), plan{final: entries{}}
	e.forgetUnused(zone, existing, now)
	for _, unit := range backend.Units(changes) {
		u := unitPlan{stored: e, existing: existing, changes: unit, during: entries{}, final: entries{}, day: now.UTC().Format(time.DateOnly)}
		if err := u.decide(registry); err != nil {
			for _, c := range unit {
				p.refused = append(p.refused, &backend.Error{Kind: err.Kind, Op: opApply, Zone: zone, Key: c.Key(), Err: err.Err})
			}
			continue
		}
		maps.Copy(e, u.during)
		maps.Copy(p.final, u.final)
		for _, c := range unit {
			if isOwnership(c) {
				p.ownership = append(p.ownership, c)
			} else {
				p.forService = append(p.forService, c)
			}
		}
	}
	return p
}

// noteFailures lets the ownership records fail with their records. The entries of these names stay as they are, because the service may
// still complete or undo a change.
func (p *plan) noteFailures(errs []*backend.Error) {
	byName := map[string]*backend.Error{}
	for _, err := range errs {
		for _, key := range append([]backend.Key{err.Key}, err.Rest...) {
			byName[key.Name] = err
		}
	}
	maps.DeleteFunc(p.final, func(key backend.Key, _ entry) bool { return byName[key.Name] != nil })
	for _, c := range p.ownership {
		if err := byName[c.Group()]; err != nil {
			p.refused = append(p.refused, &backend.Error{Kind: err.Kind, Op: err.Op, Zone: err.Zone, Key: c.Key(), Err: err.Err})
		}
	}
}

// complete stores the result of changes that the service has made.
func (p *plan) complete(e entries) {
	for key, final := range p.final {
		if e[key] = final; final.OwnershipName == "" {
			delete(e, key)
		}
	}
}

// forgetUnused deletes the entries of records that others have changed or deleted. Those since yesterday stay, because the service may
// still complete or undo our last change.
func (e entries) forgetUnused(zone string, existing map[backend.Key]*backend.RRset, now time.Time) {
	yesterday := now.UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	maps.DeleteFunc(e, func(key backend.Key, x entry) bool {
		isUsed := x.covers(existing[key]) || x.IsManual && existing[key] != nil
		return !isUsed && x.Day < yesterday && backend.InZone(key.Name, zone)
	})
}

func isOwnership(c backend.Change) bool { return c.Key().Type == "TXT" }

// unitPlan is the plan for the changes of one name.
type unitPlan struct {
	stored   entries
	existing map[backend.Key]*backend.RRset
	changes  []backend.Change
	day      string

	during, final entries
}

var errManual = errors.New("somebody else has just created the record; not changed")

// decide sets the entries of the unit's records, or returns why none of its changes may be made.
func (u *unitPlan) decide(registry ownership.Registry) *backend.Error {
	wanted := map[backend.Key]*backend.RRset{} // the records after the changes; nil: deleted
	for _, c := range slices.DeleteFunc(slices.Clone(u.changes), isOwnership) {
		if _, err := backend.Decide(u.existing[c.Key()], c); err != nil {
			return &backend.Error{Kind: backend.Conflict, Err: err}
		}
		if u.stored[c.Key()].IsManual {
			return &backend.Error{Kind: backend.Conflict, Err: errManual}
		}
		wanted[c.Key()] = c.New
	}

	texts := map[backend.Key]*backend.RRset{} // the ownership records after the changes, by their records
	for _, c := range u.changes {
		if !isOwnership(c) {
			continue
		}
		key, found := u.describedBy(registry, c, wanted)
		if !found && c.New != nil {
			return &backend.Error{Kind: backend.Rejected, Err: fmt.Errorf("the service stores no TXT records, and %s describes no record", c.Key())}
		}
		if _, err := backend.Decide(u.stored[key].ownershipOf(u.existing[key]), withoutProperties(c)); err != nil {
			return &backend.Error{Kind: backend.Conflict, Err: err}
		}
		if _, isChanged := wanted[key]; found && !isChanged {
			wanted[key] = u.existing[key]
		}
		texts[key] = c.New
	}

	for key, record := range wanted {
		text, isChanged := texts[key]
		u.plan(key, record, text, isChanged)
	}
	return nil
}

// plan sets the entries of one record. If hasText is true, its ownership record is changed to text, or is deleted.
func (u *unitPlan) plan(key backend.Key, record, text *backend.RRset, hasText bool) {
	next, current := u.stored[key], u.existing[key]
	switch {
	case text != nil:
		next = entry{OwnershipName: text.Name, Ownership: text.Values}
	case next.OwnershipName == "", current != nil && !next.covers(current):
		return // the record is not ours
	}
	next.Day = u.day
	next.Values = slices.Compact(slices.Sorted(slices.Values(slices.Concat(valuesOf(current), valuesOf(record)))))
	u.during[key] = next
	if next.Values = valuesOf(record); record == nil || hasText && text == nil {
		next = entry{}
	}
	u.final[key] = next
}

// describedBy returns the record of an ownership record, among the wanted and the existing ones of the unit's name.
func (u *unitPlan) describedBy(
	registry ownership.Registry, c backend.Change, wanted map[backend.Key]*backend.RRset,
) (key backend.Key, found bool) {
	for _, typ := range ownership.Types() {
		candidate := backend.Key{Name: c.Group(), Type: typ}
		if wanted[candidate] == nil && u.existing[candidate] == nil {
			continue
		}
		if registry.TextName(candidate.Name, typ) == c.Key().Name {
			return candidate, true
		}
		if registry.Notes(c.Key().Name, candidate.Name, typ) { // external-dns has another prefix than the configuration
			key, found = candidate, true
		}
	}
	return key, found
}

// withoutProperties returns the change of an ownership record without the properties that external-dns copies from its record.
func withoutProperties(c backend.Change) backend.Change {
	plain := func(r *backend.RRset) *backend.RRset {
		if r == nil {
			return nil
		}
		return &backend.RRset{Key: r.Key, Values: r.Values}
	}
	return backend.Change{Old: plain(c.Old), New: plain(c.New)}
}

func valuesOf(r *backend.RRset) []string {
	if r == nil {
		return nil
	}
	return r.Values
}
