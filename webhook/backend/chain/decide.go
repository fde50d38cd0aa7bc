package chain

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// existingRecords contains the records of one zone in a listing.
type existingRecords struct {
	sets       []backend.RRset // sorted by key
	unreadable map[backend.Key]string
	texts      listedTexts
}

// in returns the records of a zone.
func (r *records) in(zone string) existingRecords {
	return existingRecords{r.zone(zone), r.unreadable, r.texts}
}

// at returns the RRsets of a name.
func (e existingRecords) at(name string) []backend.RRset {
	from, _ := slices.BinarySearchFunc(e.sets, name, func(r backend.RRset, name string) int { return strings.Compare(r.Name, name) })
	to := from
	for to < len(e.sets) && e.sets[to].Name == name {
		to++
	}
	return e.sets[from:to]
}

// find returns the RRset with a key, or nil.
func (e existingRecords) find(key backend.Key) *backend.RRset {
	sets := e.at(key.Name)
	if i := slices.IndexFunc(sets, func(r backend.RRset) bool { return r.Key == key }); i >= 0 {
		return &sets[i]
	}
	return nil
}

// identical reports whether two RRsets have the same values, properties and TTL, or are both nil.
func identical(x, y *backend.RRset) bool {
	if !x.Same(y) {
		return false
	}
	return x == nil || x.TTL == y.TTL
}

// decideUnit determines the necessary writes of a unit, whose changes are made together or not at all. If one change is not allowed, it
// returns an error for every change, and the unit has no writes.
func (a *applyCall) decideUnit(u *unit) []*backend.Error {
	u.writes = nil
	var refused []*backend.Error
	for i := range u.changes {
		c := &u.changes[i]
		current := a.existing.find(c.Key())
		needed, kind, err := a.decideChange(c, current)
		if errors.Is(err, backend.ErrConflict) && u.isHalfMade(c, current) {
			needed, err = true, nil // the difference comes from our own earlier request
		}
		if err != nil {
			refused = append(refused, &backend.Error{Kind: kind, Key: c.Key(), Err: err})
		} else if needed {
			u.writes = append(u.writes, write{*c, current})
		}
	}
	if len(refused) == 0 {
		refused = a.aliasConflicts(u)
	}
	if len(refused) == 0 {
		return nil
	}

	u.writes = nil
	first := refused[0]
	for _, c := range u.changes {
		if !slices.ContainsFunc(refused, func(e *backend.Error) bool { return e.Key == c.Key() }) {
			err := fmt.Errorf("not changed, because %s was rejected", first.Key)
			refused = append(refused, &backend.Error{Kind: first.Kind, Key: c.Key(), Err: err})
		}
	}
	return refused
}

// aliasConflicts returns an error for each write that would leave a CNAME beside other records.
func (a *applyCall) aliasConflicts(u *unit) (refused []*backend.Error) {
	for _, w := range u.writes {
		flattened := w.Key().Name == a.zone && a.backend.limits.Flattens()
		if w.New != nil && !hasValidAlias(u, a.existing.at(w.New.Name), w.New.Name, flattened) {
			refused = append(refused, &backend.Error{Kind: backend.Conflict, Key: w.Key(), Err: backend.ErrAlone})
		}
	}
	return refused
}

// decideChange reports whether a change needs a write, and clamps its TTL. kind classifies err, and has no meaning if err is nil.
func (a *applyCall) decideChange(c *backend.Change, current *backend.RRset) (needed bool, kind backend.Kind, err error) {
	if c.New != nil {
		wanted := *c.New
		wanted.TTL = a.backend.limits.Clamp(wanted.TTL)
		c.New = &wanted
		if err := a.backend.limits.Check(a.zone, wanted); err != nil {
			return false, backend.Rejected, err
		}
	}
	if cause := a.existing.unreadable[c.Key()]; cause != "" {
		return false, backend.Conflict, fmt.Errorf("the existing records cannot be read: %s; they are not changed", cause)
	}
	if c.New != nil && a.backend.stored.accepts(current, c.New) {
		return false, backend.Conflict, nil
	}
	needed, err = backend.Decide(current, *c)
	if needed && !a.filter.matches(c.Key().Name) {
		return false, backend.Rejected, errors.New("the other webhook's domain filter excludes the name")
	}
	return needed, backend.Conflict, err
}

// hasValidAlias reports whether a name with existing RRsets has no CNAME after the unit's writes, or nothing that excludes one.
func hasValidAlias(u *unit, existing []backend.RRset, name string, flattened bool) bool {
	existsAfter := map[backend.Key]bool{}
	for _, r := range existing {
		existsAfter[r.Key] = true
	}
	for _, w := range u.writes {
		if w.Key().Name == name {
			existsAfter[w.Key()] = w.New != nil
		}
	}

	aliases, others := 0, 0
	for key, exists := range existsAfter {
		switch {
		case !exists:
			continue
		case key.Type == "CNAME":
			aliases++
		case !backend.Coexist("CNAME", key.Type, flattened):
			others++
		}
	}
	return aliases == 0 || others == 0
}
