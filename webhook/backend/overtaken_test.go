package backend_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestAUnitThatMustBeFirstIsOvertakenByAnyOtherRecord(t *testing.T) {
	set := func(name, typ, value string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: name + ".example.org", Type: typ}, Values: []string{value}}
	}
	address, owner := set("www", "A", "203.0.113.1"), set("a-www", "TXT", "ours")
	for name, c := range map[string]struct {
		existing      []*backend.RRset
		isFirst, want bool
	}{
		"an unused name":       {nil, true, false},
		"the same value":       {[]*backend.RRset{address}, true, true},
		"another family":       {[]*backend.RRset{set("www", "AAAA", "2001:db8::1")}, true, true},
		"a repeated write":     {[]*backend.RRset{address, owner}, true, false},
		"an ordinary creation": {[]*backend.RRset{address}, false, false},
	} {
		current := func(k backend.Key) *backend.RRset {
			for _, r := range c.existing {
				if r.Key == k {
					return r
				}
			}
			return nil
		}
		unit := []backend.Change{{New: address, IsFirst: c.isFirst}, {New: owner, IsFirst: c.isFirst}}
		if got := backend.IsOvertaken(unit, current); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
