package rfc2136

import (
	"testing"
	"time"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

// After any sequence of changes, a current copy is not missing the last change, and a copy from before it is.
func TestOnlyAnOutdatedCopyMissesTheLastChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		// current gets all changes. For the name that was changed last, before keeps the address from before its last run of changes.
		before := newZoneCopy("example.org", recordScope(), 0)
		current := newZoneCopy("example.org", recordScope(), 0)
		const noRecord = ""
		value := rapid.SampledFrom([]string{noRecord, "192.0.2.1", "192.0.2.2"})
		addressOrNil := func(name, value string) *backend.RRset {
			if value == noRecord {
				return nil
			}
			return &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, TTL: time.Minute, Values: []string{value}}
		}
		// put replaces the address of a name in a copy, or deletes it if r is nil.
		put := func(c *zoneCopy, name string, r *backend.RRset) {
			delete(c.index, key{name, dns.TypeA})
			if r != nil {
				c.index[key{name, dns.TypeA}] = int32(len(c.sets))
				c.sets = append(c.sets, *r)
			}
		}
		names := []string{"a.example.org", "b.example.org"}
		for _, name := range names {
			r := addressOrNil(name, value.Draw(t, "before"))
			put(before, name, r)
			put(current, name, r)
		}

		var noted lastChange
		lastName := ""
		for range rapid.IntRange(0, 6).Draw(t, "changes") {
			name := rapid.SampledFrom(names).Draw(t, "name")
			c := backend.Change{Old: current.find(name, dns.TypeA), New: addressOrNil(name, value.Draw(t, "after"))}
			if c.Old.Same(c.New) {
				continue
			}
			if name != lastName { // consecutive changes of one name count as one
				put(before, name, c.Old)
				lastName = name
			}
			noted.note([]*unit{{changes: []backend.Change{c}}}, time.Now())
			put(current, name, c.New)
		}

		// Nothing is missing if there was no change, or if the changes have restored the original address.
		wantMissing := lastName != "" && !before.find(lastName, dns.TypeA).Same(current.find(lastName, dns.TypeA))
		if noted.missingFrom(current) {
			t.Fatalf("%v is missing from the current copy", noted)
		}
		if missing := noted.missingFrom(before); missing != wantMissing {
			t.Fatalf("%v: missing before %t, want %t", noted, missing, wantMissing)
		}
	})
}
