package write

import (
	"cmp"
	"hash/maphash"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Entry is a change of one RRset of a view. Unit is a host name: the changes of its records and ownership records are made together.
type Entry struct {
	View        *zones.View
	Zone        string
	Key         backend.Key
	Old, New    *backend.RRset
	Unit        string
	Owner       string // the owner label, if there is one
	Object      string // the resource label of a deleted record, if there is one: the object for which it was published
	Requester   string // the resource label of a new record
	TakenOver   bool   // external-dns took ownership of the record after another program had created it
	IsOwnership bool   // the RRset is an ownership record, or a TXT record of package share
	Removed     bool   // external-dns requests to delete the RRset; New may be set, too
	Refused     error  // why the change is invalid
	Postponed   bool   // the change is not made now, which is no failure; see ErrPostponed and withoutConflicts
	Guard       bool   // the entry is only a precondition; see backend.Change
	IsFirst     bool   // see backend.Change
	Why         string // the reason for the change, if it does not follow from the rules
	NotOwned    error  // why external-dns must not change the RRset, if external-dns cannot know that

	BackedOff *backend.Error // the last error of a creation that is not attempted now; see MarkBackedOff
}

// CreatesRecord reports whether the change is valid and due, and creates a record other than an ownership record.
func (x *Entry) CreatesRecord() bool {
	return x.Refused == nil && x.BackedOff == nil && x.Old == nil && x.New != nil && !x.IsOwnership
}

// Op returns "create", "update" or "delete".
func (x *Entry) Op() string {
	switch {
	case x.Old == nil:
		return "create"
	case x.New == nil:
		return "delete"
	}
	return "update"
}

// Record returns the RRset that the entry changes.
func (x *Entry) Record() zones.ViewRecord { return x.View.Record(x.Key) }

// changesNothing reports whether the record is not changed: its deletion is postponed, or it already has its new state. With
// --migrate-from-txt-owner, external-dns requests such updates of all its records.
func (x *Entry) changesNothing() bool {
	if x.Postponed {
		return true
	}
	if x.Old == nil || !zones.Stored(x.Old).Same(x.New) {
		return false
	}
	return x.New.TTL == 0 || x.Old.TTL == x.New.TTL
}

// values returns the new values of a record, or the old ones if it is deleted.
func (x *Entry) values() []string {
	r := cmp.Or(x.New, x.Old)
	if r == nil {
		return nil
	}
	return zones.Stored(r).Values
}

// AppendLogAttributes appends the attributes of a log line about the change.
func (x *Entry) AppendLogAttributes(attributes []slog.Attr) []slog.Attr {
	attributes = append(attributes, slog.String("view", x.View.Name), slog.String("zone", x.Zone), slog.String("op", x.Op()),
		slog.String("record", x.Key.String()), slog.Any("values", x.values()))
	if x.Old != nil && x.New != nil {
		return append(attributes, slog.Any("old", zones.Stored(x.Old).Values))
	}
	return attributes
}

// change returns the entry in the form that the history stores.
func (x *Entry) change(now time.Time, reasonFor func(*Entry) string) history.Change {
	c := history.Change{Time: now, Op: x.Op(), Type: x.Key.Type, SetID: x.Key.SetID, By: x.Owner, Why: x.Why}
	if c.Why == "" {
		c.Why = reasonFor(x)
	}
	if x.Old != nil {
		c.Old = x.Old.Values
	}
	if x.New != nil {
		c.New = x.New.Values
	}
	return c
}

// Hash identifies a change with the new state of its record.
func (x *Entry) Hash(seed maphash.Seed) uint64 {
	var h maphash.Hash
	h.SetSeed(seed)
	add := func(texts ...string) {
		for _, s := range texts {
			_, _ = h.WriteString(s)
			_ = h.WriteByte(0) // so that "a", "bc" and "ab", "c" differ
		}
	}
	add(x.View.Name, x.Op(), x.Key.Name, x.Key.Type, x.Key.SetID)
	if x.New == nil {
		return h.Sum64()
	}
	maphash.WriteComparable(&h, x.New.TTL)
	add(x.New.Values...)
	if len(x.New.Attrs) > 0 {
		for _, name := range slices.Sorted(maps.Keys(x.New.Attrs)) {
			add(name, x.New.Attrs[name])
		}
	}
	return h.Sum64()
}

// ForReview returns the entry in the form that package deletion reviews.
func (x *Entry) ForReview() deletion.Change {
	return deletion.Change{
		ViewZone: x.View.In(x.Zone), Key: x.Key, Old: x.Old, New: x.New, Owner: x.Owner, Object: x.Object, TakenOver: x.TakenOver,
		Requester: x.Requester,
	}
}

// RecordChanges yields the changes that have not failed, except for changes of ownership records.
func (o *Outcome) RecordChanges(entries []*Entry) iter.Seq[deletion.Change] {
	return func(yield func(deletion.Change) bool) {
		for _, x := range entries {
			if x.IsOwnership || o.Failed(x) {
				continue
			}
			if !yield(x.ForReview()) {
				return
			}
		}
	}
}
