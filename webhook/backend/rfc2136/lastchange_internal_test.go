package rfc2136

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/wire"
)

// After any sequence of changes, a current copy is not missing the last change, and a copy from before it is.
func TestOnlyAnOutdatedCopyMissesTheLastChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before := newZoneCopy("example.org", recordScope(), 0)
		now := newZoneCopy("example.org", recordScope(), 0)
		value := rapid.SampledFrom([]string{"", "192.0.2.1", "192.0.2.2"})
		set := func(name, value string) *backend.RRset {
			if value == "" {
				return nil
			}
			return &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, TTL: time.Minute, Values: []string{value}}
		}
		put := func(c *zoneCopy, name string, r *backend.RRset) {
			delete(c.index, key{name, wire.A})
			if r != nil {
				c.index[key{name, wire.A}] = int32(len(c.sets))
				c.sets = append(c.sets, *r)
			}
		}
		names := []string{"a.example.org", "b.example.org"}
		for _, name := range names {
			r := set(name, value.Draw(t, "before"))
			put(before, name, r)
			put(now, name, r)
		}
		var w lastChange
		last := ""
		for range rapid.IntRange(0, 6).Draw(t, "changes") {
			name := rapid.SampledFrom(names).Draw(t, "name")
			c := backend.Change{Old: now.find(name, wire.A), New: set(name, value.Draw(t, "after"))}
			if c.Old.Same(c.New) {
				continue
			}
			if name != last {
				put(before, name, c.Old)
				last = name
			}
			w.note([]*unit{{changes: []backend.Change{c}}}, time.Now())
			put(now, name, c.New)
		}
		differs := last != "" && !before.find(last, wire.A).Same(now.find(last, wire.A))
		if w.missingFrom(now) || w.missingFrom(before) != differs {
			t.Fatalf("%v: missing now %t; before %t, want %t", w, w.missingFrom(now), w.missingFrom(before), differs)
		}
	})
}
