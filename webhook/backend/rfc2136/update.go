package rfc2136

import (
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// unit contains changes that are made together or not at all.
type unit struct {
	changes []backend.Change
	decided bool // the changes were compared with a current copy of the zone
	tries   int  // number of failed attempts
}

// find returns the unit's change of a name and type, or nil.
func (u *unit) find(name, typ string) *backend.Change {
	for i := range u.changes {
		if k := u.changes[i].Key(); k.Name == name && k.Type == typ {
			return &u.changes[i]
		}
	}
	return nil
}

func (u *unit) hasChange(name string, t uint16) bool { return u.find(name, record.TypeName(t)) != nil }

// add appends a change. Two changes of the same RRset are merged.
func (u *unit) add(c backend.Change) {
	i := slices.IndexFunc(u.changes, func(before backend.Change) bool { return before.Key() == c.Key() })
	switch {
	case i < 0:
		u.changes = append(u.changes, c)
	case u.changes[i].Old == nil && c.New == nil: // a creation and a deletion cancel each other
		u.changes = slices.Delete(u.changes, i, i+1)
	default:
		u.changes[i].New = c.New
	}
}

// encode adds the unit to an UPDATE message: prerequisites that only hold if every RRset equals Old, and the changes. Deletions are
// first, because a server silently ignores a new record that conflicts with an existing CNAME, or a new CNAME that conflicts with other
// records (RFC 2136 §3.4.2.2). Only at the apex, new NS records are added before the old NS records are deleted, because a server never
// deletes the last NS record there (§3.4.2.4).
func (u *unit) encode(m *updateMessage, existing *zoneCopy, sc *scope) {
	keep := make([][]string, len(u.changes)) // indexed like u.changes: the values that are not written again
	for i, c := range u.changes {
		t, _ := record.TypeOf(c.Key().Type)
		if c.Old == nil {
			u.requireAbsent(m, i, t, sc)
			continue
		}
		u.requireOld(m, t, c.Old, existing)
		keep[i] = deleteOld(m, t, c, existing)
	}
	u.encodeNew(m, keep)
}

// deleteOld adds the deletion of a change's old records to the message. It returns the values that need not be written again.
func deleteOld(m *updateMessage, t uint16, c backend.Change, existing *zoneCopy) (kept []string) {
	if isUnchanged(c) {
		return nil
	}
	if isApexNS(m.zone, c.Old.Name, t) {
		return nil // replaceApexNS deletes them later
	}
	kept = keptValues(c, t, existing)
	if len(kept) == 0 {
		m.RemoveRRset(m.rrset(c.Old.Name, t))
		return nil
	}
	m.Remove(m.records(c.Old.Name, t, 0, without(c.Old.Values, kept)...))
	return kept
}

// encodeNew adds the new records of the unit to the message. keep has the values of each change that are not written again.
func (u *unit) encodeNew(m *updateMessage, keep [][]string) {
	for i, c := range u.changes {
		if c.New == nil || isUnchanged(c) {
			continue
		}
		t, _ := record.TypeOf(c.New.Type)
		if hasWireData := c.New.Attrs[AttrData] != ""; hasWireData {
			addVerbatim(m, c.New, t)
			continue
		}
		m.Insert(m.records(c.New.Name, t, c.New.TTL, without(c.New.Values, keep[i])...))
		if c.Old != nil && isApexNS(m.zone, c.New.Name, t) {
			replaceApexNS(m, c)
		}
	}
}

// isUnchanged reports whether a change requests the existing RRset, as external-dns does for the ownership record of every changed
// address. The RRset is then only a prerequisite of the unit. Writing it again would double the work.
func isUnchanged(c backend.Change) bool {
	return c.Old != nil && c.Old.Same(c.New) && c.Old.TTL == c.New.TTL
}

// keptValues returns the values of an RRset that are not written again. This saves most of the work if many clusters have a TXT record at
// one name. It returns nil if a server could silently fail to delete a single record: PowerDNS compares names in records case-sensitively
// but TXT values case-insensitively, and a TXT record may be split into strings in an unusual way.
func keptValues(c backend.Change, t uint16, existing *zoneCopy) []string {
	isAddressOrText := t == dns.TypeA || t == dns.TypeAAAA || t == dns.TypeTXT
	if !isAddressOrText || c.Old == nil || c.New == nil {
		return nil
	}
	replacesOnlyValue := len(c.Old.Values)+len(c.New.Values) == 2 // one old and one new value
	if replacesOnlyValue || c.Old.TTL != c.New.TTL {
		return nil
	}
	if unusualData(existing, c.Old.Name, t) != nil {
		return nil
	}
	fresh := without(c.New.Values, c.Old.Values)
	if differOnlyInCase(slices.Concat(c.Old.Values, fresh)) {
		return nil
	}
	return without(c.New.Values, fresh)
}

func without(values, others []string) []string {
	if len(others) == 0 {
		return values
	}
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return slices.Contains(others, v) })
}

// replaceApexNS deletes the obsolete apex NS records individually, after the new records are added. Knot only changes the TTL of an RRset
// when a record is added, so a change of the TTL adds and deletes a temporary record.
func replaceApexNS(m *updateMessage, c backend.Change) {
	values := without(c.Old.Values, c.New.Values)
	if c.Old.TTL != c.New.TTL {
		const temporary = "spokedns.invalid"
		m.Insert(m.records(c.New.Name, dns.TypeNS, c.New.TTL, temporary))
		values = append(values, temporary)
	}
	m.Remove(m.records(c.Old.Name, dns.TypeNS, 0, values...))
}

// requireOld adds the prerequisite that the RRset has exactly the old values.
func (u *unit) requireOld(m *updateMessage, t uint16, old *backend.RRset, existing *zoneCopy) {
	// PowerDNS ignores case when it compares TXT records, so an exact prerequisite for values such as "a" and "A" always fails. After
	// repeated failures, such an RRset only has to exist.
	if failedRepeatedly := u.tries > 1; failedRepeatedly && differOnlyInCase(old.Values) {
		m.RRsetUsed(m.rrset(old.Name, t))
		return
	}
	if unusual := unusualData(existing, old.Name, t); unusual != nil && existing.find(old.Name, t).Same(old) {
		m.Used(m.verbatim(old.Name, t, 0, unusual...))
		return
	}
	m.Used(m.records(old.Name, t, 0, old.Values...))
}

// unusualData returns the wire data of an existing RRset if it cannot be derived from the values, as for a TXT value "ab" that is stored
// as "a" "b". Otherwise it returns nil.
func unusualData(existing *zoneCopy, name string, t uint16) [][]byte {
	if existing == nil { // the zone has not been transferred yet
		return nil
	}
	return existing.verbatimData[key{name, t}]
}

// differOnlyInCase reports whether two of the values differ only in case.
func differOnlyInCase(values []string) bool {
	seen := make(map[string]bool, len(values))
	for _, v := range values {
		v = strings.ToLower(v)
		if seen[v] {
			return true
		}
		seen[v] = true
	}
	return false
}

// requireAbsent adds the prerequisites for the RRset that the unit's i-th change creates: the name has no RRset of that type, and the
// change would not leave a CNAME beside other records.
func (u *unit) requireAbsent(m *updateMessage, i int, t uint16, sc *scope) {
	name := u.changes[i].Key().Name
	createdHere := func(c backend.Change) bool { return c.Key().Name == name && c.Old == nil }
	isFirstCreation := slices.IndexFunc(u.changes, createdHere) == i // prerequisites about the whole name are only added once
	switch {
	case u.expectsUnusedName(m.zone, name, t):
		if isFirstCreation {
			m.NameNotUsed(m.rrset(name, dns.TypeANY))
		}
	case t == dns.TypeCNAME:
		u.requireRoomForCNAME(m, name, sc)
	default:
		m.RRsetNotUsed(m.rrset(name, t))
		if isFirstCreation && !u.hasChange(name, dns.TypeCNAME) {
			m.RRsetNotUsed(m.rrset(name, dns.TypeCNAME))
		}
	}
}

// expectsUnusedName reports whether the unit creates an RRset of the type on the condition that its name has no records at all.
func (u *unit) expectsUnusedName(zone, name string, t uint16) bool {
	existsHere := func(c backend.Change) bool { return c.Key().Name == name && c.Old != nil }
	if slices.ContainsFunc(u.changes, existsHere) {
		return false
	}
	if t == dns.TypeCNAME {
		return true // it cannot share its name
	}
	// The first attempt assumes that a name below the apex is new, which needs one prerequisite instead of one for each type. If this is
	// wrong, the unit is decided again with the existing records.
	return !u.decided && name != zone
}

// requireRoomForCNAME adds the prerequisites for a CNAME that replaces other RRsets: the name has no RRsets apart from those.
func (u *unit) requireRoomForCNAME(m *updateMessage, name string, sc *scope) {
	for _, t := range sc.types {
		if t == dns.TypeCNAME || !u.hasChange(name, t) {
			m.RRsetNotUsed(m.rrset(name, t))
		}
	}
}
