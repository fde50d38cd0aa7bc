// Package history stores the last changes of each name in memory.
package history

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"
)

const (
	// maxChangesPerName is the number of changes that are kept of each name.
	maxChangesPerName = 5
	// maxRecentNames is the number of recent names with a history. Up to as many older names are also kept.
	maxRecentNames = 100_000
	// maxRecentChanges limits the total number of changes of recent names. Above it, each name keeps only its last change.
	maxRecentChanges = 150_000
)

// Change is one change of a name.
type Change struct {
	Time  time.Time `json:"time"`
	Op    string    `json:"op"` // "create", "update" or "delete"
	Type  string    `json:"type"`
	SetID string    `json:"setID,omitempty"`
	Old   []string  `json:"old,omitempty"`
	New   []string  `json:"new,omitempty"`
	By    string    `json:"by,omitempty"` // the owner ID of external-dns, or that of all shared names
	Why   string    `json:"why,omitempty"`
}

// History contains the last changes of names. It is safe for concurrent use.
type History struct {
	seed maphash.Seed

	mu            sync.Mutex
	recent, older map[uint64]*storedChange       // the last change, by view and host. If recent is full, it replaces older
	changes       int                            // number of changes in recent
	common        map[commonFields]*commonFields // the shared copies; only saves memory, so it can be cleared at any time
	lastValues    []string                       // the values of the last change of any name; names that change together share this slice
}

// storedChange is a change of one name.
type storedChange struct {
	*commonFields
	earlier  *storedChange // the previous change of the name, or nil
	unixNano int64
	values   []string // the old values, and then the new ones
}

// commonFields are the fields that changes of many names have in common.
type commonFields struct {
	op, typ, setID, by, why string
	oldValues               int // how many of storedChange.values are old values
}

// New returns an empty History.
func New() *History {
	return &History{seed: maphash.MakeSeed(), recent: map[uint64]*storedChange{}, common: map[commonFields]*commonFields{}}
}

func (h *History) key(view, host string) uint64 {
	return maphash.Comparable(h.seed, [2]string{view, host})
}

// Note adds a change of a name in a view. It copies all strings except those in Old and New.
func (h *History) Note(view, host string, c Change) {
	name := h.key(view, host)
	h.mu.Lock()
	defer h.mu.Unlock()
	if values := slices.Concat(c.Old, c.New); !slices.Equal(values, h.lastValues) {
		h.lastValues = values
	}
	last := &storedChange{commonFields: h.commonFieldsOf(c), earlier: h.lastChange(name), unixNano: c.Time.UnixNano(), values: h.lastValues}

	if h.recent[name] == nil && len(h.recent) == maxRecentNames {
		h.older = h.recent
		h.recent = map[uint64]*storedChange{}
		h.changes = 0
	}

	// Replace the name's old list by the new one. The old list is counted first, because it is the tail of the new one, which is trimmed.
	h.changes -= h.recent[name].count()
	last.trimTo(maxChangesPerName)
	h.changes += last.count()
	h.recent[name] = last

	if h.changes > maxRecentChanges {
		h.keepOnlyLastChanges()
	}
}

// keepOnlyLastChanges frees memory by reducing each recent name to one change.
func (h *History) keepOnlyLastChanges() {
	for _, last := range h.recent {
		last.trimTo(1)
	}
	h.changes = len(h.recent)
	clear(h.common)
}

// commonFieldsOf returns the commonFields of a change. Changes with equal fields share one copy.
func (h *History) commonFieldsOf(c Change) *commonFields {
	fields := commonFields{c.Op, c.Type, c.SetID, c.By, c.Why, len(c.Old)}
	common := h.common[fields]
	if common == nil {
		common = new(fields)
		if len(h.common) >= maxRecentNames {
			clear(h.common)
		}
		h.common[*common] = common
	}
	return common
}

func (h *History) lastChange(name uint64) *storedChange {
	if c := h.recent[name]; c != nil {
		return c
	}
	return h.older[name]
}

// count returns the number of changes in the list that begins with c, which may be nil.
func (c *storedChange) count() (n int) {
	for ; c != nil; c = c.earlier {
		n++
	}
	return n
}

// trimTo removes all but the last n changes of a name.
func (c *storedChange) trimTo(n int) {
	for kept := 1; c != nil; kept++ {
		if kept == n {
			c.earlier = nil
		}
		c = c.earlier
	}
}

// Of returns the changes of a name in a view, the last one first.
func (h *History) Of(view, host string) (changes []Change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for c := h.lastChange(h.key(view, host)); c != nil; c = c.earlier {
		changes = append(changes, Change{
			Time:  time.Unix(0, c.unixNano).Truncate(time.Second).UTC(),
			Op:    c.op,
			Type:  c.typ,
			SetID: c.setID,
			Old:   append([]string(nil), c.values[:c.oldValues]...),
			New:   append([]string(nil), c.values[c.oldValues:]...),
			By:    c.by,
			Why:   c.why,
		})
	}
	return changes
}

// ChangedBetween reports whether a name in a view was changed at or after from, and before to.
func (h *History) ChangedBetween(view, host string, from, to time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for c := h.lastChange(h.key(view, host)); c != nil; c = c.earlier {
		if at := time.Unix(0, c.unixNano); at.Before(to) {
			return !at.Before(from)
		}
	}
	return false
}
