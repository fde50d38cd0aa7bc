package chain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// write is a necessary change and the existing RRset.
type write struct {
	backend.Change
	current *backend.RRset
}

// unit contains changes that are made together or not at all. The provider does not guarantee that, so a unit can be half made after a
// request, and then needs a repair.
type unit struct {
	name    string
	changes []backend.Change // all changes that the caller has requested
	writes  []write          // changes that are still necessary
	// replaced contains the RRsets that existed before the first request. Some providers delete before they create, and may stop in
	// between. It has an entry for each change that was sent, which is nil for a creation.
	replaced map[backend.Key]*backend.RRset
	// wasRefused means that its last request was rejected, or that the zone has no room for it. So no record will appear later.
	wasRefused bool
}

// isOwnership reports whether a change is about an ownership record: a TXT record whose name differs from that of its unit, which Group
// returns. For example, a-www.example.org is in the unit www.example.org.
func isOwnership(c backend.Change) bool {
	return c.Key().Type == "TXT" && c.Key().Name != c.Group()
}

// isRecord reports whether a change is about any other record than an ownership record.
func isRecord(c backend.Change) bool { return !isOwnership(c) }

// swapsCNAME reports whether a CNAME is created or deleted together with other changes at its name.
func (u *unit) swapsCNAME() bool {
	for _, alias := range u.writes {
		creates := alias.current == nil && alias.New != nil
		deletes := alias.current != nil && alias.New == nil
		createsOrDeletes := creates || deletes
		if alias.Key().Type != "CNAME" || !createsOrDeletes {
			continue
		}
		sharesName := func(w write) bool { return w.Key().Name == alias.Key().Name && w.Key() != alias.Key() }
		if slices.ContainsFunc(u.writes, sharesName) {
			return true
		}
	}
	return false
}

// describeDesired returns the desired records as a text, with which two attempts are compared. It is empty if the unit only deletes.
func (u *unit) describeDesired() string {
	var out []string
	for _, c := range u.changes {
		if c.New != nil {
			out = append(out, fmt.Sprint(c.New.Key, c.New.Values))
		}
	}
	return strings.Join(out, " ")
}

// describeMissing is like describeDesired, but only for the records that do not exist yet. It omits ownership records, so that it stays the
// same if a repair writes them.
func (u *unit) describeMissing() string {
	var out []string
	for _, w := range u.writes {
		if w.New != nil && !isOwnership(w.Change) {
			out = append(out, fmt.Sprint(w.New.Key, w.New.Values))
		}
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

// unfinishedChanges returns the changes that are not made yet, and those that a repair may undo.
func (u *unit) unfinishedChanges() []backend.Change {
	open := make([]backend.Change, 0, len(u.changes))
	for _, c := range u.changes {
		isSentDeletion := c.New == nil && u.replaced[c.Key()] != nil
		isRefusedCreation := c.Old == nil && u.wasRefused
		if u.needs(c.Key()) || isSentDeletion || isRefusedCreation {
			open = append(open, c)
		}
	}
	return open
}

// needs reports whether an RRset must still be written.
func (u *unit) needs(key backend.Key) bool {
	return slices.ContainsFunc(u.writes, func(w write) bool { return w.Key() == key })
}

// saveReplaced stores the existing RRset of a write that is sent for the first time.
func (u *unit) saveReplaced(w write) {
	if u.replaced == nil {
		u.replaced = make(map[backend.Key]*backend.RRset, len(u.writes))
	}
	if _, saved := u.replaced[w.Key()]; !saved {
		u.replaced[w.Key()] = w.current
	}
}

// isHalfMade reports whether current may result from a partly applied request: the change was sent, and each value is an old or new value.
func (u *unit) isHalfMade(c *backend.Change, current *backend.RRset) bool {
	before, sent := u.replaced[c.Key()]
	if !sent {
		return false
	}
	if current == nil {
		return true
	}
	has := func(r *backend.RRset, value string) bool { return r != nil && slices.Contains(r.Values, value) }
	for _, value := range current.Values {
		isOldOrNew := has(before, value) || has(c.New, value)
		if !isOldOrNew {
			return false
		}
	}
	return true
}

// hasLostRecords reports whether a request has deleted an RRset of the unit while desired records are still missing.
func (u *unit) hasLostRecords(existing existingRecords) bool {
	for key, before := range u.replaced {
		wasDeleted := before != nil && existing.find(key) == nil
		if wasDeleted && u.describeMissing() != "" {
			return true
		}
	}
	return false
}
