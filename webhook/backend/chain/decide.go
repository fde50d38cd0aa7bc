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
	ofAllZones []backend.RRset
	unreadable map[backend.Key]string
	texts      listedTexts
}

// in returns the records of a zone.
func (r *records) in(zone string) existingRecords {
	return existingRecords{r.zone(zone), r.sets, r.unreadable, r.texts}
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
	refused := a.collectWrites(u)
	if len(refused) == 0 {
		refused = a.aliasConflicts(u)
	}
	if len(refused) == 0 {
		return nil
	}
	u.writes = nil
	return refuseOtherChanges(u, refused)
}

// collectWrites clamps the TTLs of a unit's changes, and sets u.writes to the necessary ones. It returns the errors of forbidden changes.
func (a *applyCall) collectWrites(u *unit) (refused []*backend.Error) {
	u.writes = nil
	for i := range u.changes {
		c := &u.changes[i]
		a.clampTTL(c)
		current := a.existing.find(c.Key())
		needed, refusal := a.decideChange(u, c, current)
		if refusal != nil {
			refused = append(refused, refusal)
		} else if needed {
			u.writes = append(u.writes, write{*c, current})
		}
	}
	return refused
}

// clampTTL replaces c.New, which belongs to the caller of Apply, by a copy with a TTL within the limits.
func (a *applyCall) clampTTL(c *backend.Change) {
	if c.New != nil {
		clamped := *c.New
		clamped.TTL = a.backend.limits.Clamp(clamped.TTL)
		c.New = &clamped
	}
}

// refuseOtherChanges appends an error for each change of a unit that has none yet. These errors name the first refused change.
func refuseOtherChanges(u *unit, refused []*backend.Error) []*backend.Error {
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
		if w.New != nil && !obeysCNAMERule(u, a.existing.at(w.New.Name), w.New.Name, flattened) {
			refused = append(refused, &backend.Error{Kind: backend.Conflict, Key: w.Key(), Err: backend.ErrAlone})
		}
	}
	return refused
}

// decideChange reports whether a change of the unit u needs a write, or why it is not allowed.
func (a *applyCall) decideChange(u *unit, c *backend.Change, current *backend.RRset) (needed bool, refusal *backend.Error) {
	refuse := func(kind backend.Kind, err error) *backend.Error {
		return &backend.Error{Kind: kind, Key: c.Key(), Err: err}
	}
	if c.New != nil {
		if err := a.backend.limits.Check(a.zone, *c.New); err != nil {
			return false, refuse(backend.Rejected, err)
		}
	}
	if cause := a.existing.unreadable[c.Key()]; cause != "" {
		return false, refuse(backend.Conflict, fmt.Errorf("the existing records cannot be read: %s; they are not changed", cause))
	}
	if c.New != nil && a.backend.stored.accepts(current, c.New) {
		return false, nil // an earlier write has shown that the service stores c.New as current
	}

	needed, err := backend.Decide(current, *c)
	switch {
	case needed && !a.filter.matches(c.Key().Name):
		return false, refuse(backend.Rejected, errors.New("the provider's domain filter excludes the name"))
	case errors.Is(err, backend.ErrConflict) && u.isHalfMade(c, current):
		return true, nil // the difference comes from our own earlier request
	case err != nil:
		return false, refuse(backend.Conflict, err)
	}
	return needed, nil
}

// obeysCNAMERule reports whether a name obeys the rule for CNAMEs after the unit's writes: if it has one, it has no other records. A CNAME
// that the service flattens to addresses only excludes addresses.
func obeysCNAMERule(u *unit, existing []backend.RRset, name string, flattened bool) bool {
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
