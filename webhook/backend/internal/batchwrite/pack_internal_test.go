package batchwrite

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

func text(name string, bytes int) *backend.RRset {
	return &backend.RRset{Key: backend.Key{Name: name, Type: "TXT"}, TTL: time.Minute, Values: []string{strings.Repeat("x", bytes)}}
}

// unitWithCost returns a unit with this cost.
func unitWithCost(i int, c Cost) *unit[int] {
	r := text(fmt.Sprintf("h%d.example.org", i), 1)
	return &unit[int]{changes: []backend.Change{{New: r}}, edits: []Edit[int]{{After: &Record[int]{Key: r.Key, Set: r}}}, cost: c}
}

func fewestRequests(units []*unit[int], room Cost) int {
	var total Cost
	for _, u := range units {
		total = total.plus(u.cost)
	}
	n := 0
	for i := range room {
		n = max(n, (total[i]+room[i]-1)/room[i]) // rounded up
	}
	return n
}

// Every unit is in exactly one request, every request fits, and there are at most 5 % or one more than necessary.
func TestPack(t *testing.T) {
	t.Parallel()
	room := Cost{1000, 1000, 32000}
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.SampledFrom([]Cost{{2, 2, 200}, {20, 1, 600}, {40, 40, 1500}, {1, 1, 1500}, {40, 1, 100}}).Draw(t, "largest unit")
		units := make([]*unit[int], rapid.IntRange(0, 3000).Draw(t, "units"))
		for i := range units {
			var c Cost
			for j := range c {
				c[j] = rapid.IntRange(1, most[j]).Draw(t, "cost")
			}
			units[i] = unitWithCost(i, c)
		}

		rounds := Batches[int]{Room: room}.pack(units)
		requests := slices.Concat(rounds...)
		least := fewestRequests(units, room)
		if len(requests) > least+1 && len(requests)*100 > least*105 {
			t.Fatalf("%d requests, the minimum is %d", len(requests), least)
		}

		seen := map[*unit[int]]bool{}
		for _, request := range requests {
			var sum Cost
			for _, u := range request {
				if seen[u] {
					t.Fatal("a unit is in two requests")
				}
				seen[u] = true
				sum = sum.plus(u.cost)
			}
			if !sum.Fits(room) {
				t.Fatalf("a request of %v does not fit", sum)
			}
		}
		if len(seen) != len(units) {
			t.Fatalf("%d of %d units are in requests", len(seen), len(units))
		}
	})
}

// For typical records, there are at most 5 % more requests than the smallest possible number.
func TestPackNeedsAlmostTheFewestRequests(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	// A cost consists of additions, deletions and bytes. An address has 7 bytes here, and an ownership record 90.
	for name, drawCost := range map[string]func() Cost{
		"names with their ownership":  func() Cost { return Cost{2, 0, 97} },
		"deletions":                   func() Cost { return Cost{0, 2, 97} },
		"creations and deletions":     func() Cost { n := random.IntN(2); return Cost{2 * n, 2 - 2*n, 97} },
		"updates":                     func() Cost { return Cost{1, 1, 14} },
		"one, two or three of a name": func() Cost { n := random.IntN(3); return Cost{1 + n, 0, 7 + 90*n} },
		"texts of any length":         func() Cost { return Cost{1, 0, random.IntN(4000)} },
		"few long texts":              func() Cost { return Cost{2, 0, 14 + random.IntN(2)*random.IntN(30000)} },
	} {
		units := make([]*unit[int], 10_000)
		for i := range units {
			units[i] = unitWithCost(i, drawCost())
		}
		room := Cost{1000, 1000, 100_000}
		got := len(fill(units, room))
		least := fewestRequests(units, room)
		if float64(got) > 1.05*float64(least) {
			t.Errorf("%s: %d requests, the minimum is %d", name, got, least)
		}
	}
}

// An alias is created after its target, because services refuse an alias of a record that does not exist.
func TestAliasesAreSentAfterTheirTargets(t *testing.T) {
	t.Parallel()
	unitOf := func(r backend.RRset) *unit[int] {
		return &unit[int]{changes: []backend.Change{{New: &r}}, edits: []Edit[int]{{After: &Record[int]{Key: r.Key, Set: &r}}}}
	}
	alias := backend.RRset{
		Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{"lb.example.org"},
		Attrs: map[string]string{backend.AttrAlias: "true"},
	}
	target := backend.RRset{Key: backend.Key{Name: "lb.example.org", Type: "A"}, Values: []string{"192.0.2.1"}}
	rounds := Batches[int]{}.pack([]*unit[int]{unitOf(alias), unitOf(target)})
	firstName := func(request []*unit[int]) string { return request[0].changes[0].New.Name }
	isTargetFirst := len(rounds[0]) == 1 && firstName(rounds[0][0]) == "lb.example.org"
	if !isTargetFirst || len(rounds[1]) != 1 {
		t.Errorf("%d requests first, %d then", len(rounds[0]), len(rounds[1]))
	}
}

func TestPartsFitAndKeepTheOrder(t *testing.T) {
	t.Parallel()
	const big = 45_000
	changes := []backend.Change{
		{Unit: "www.zone.example", Old: text("www.zone.example", big), New: text("www.zone.example", big-1)},
		{Unit: "www.zone.example", New: text("a-www.zone.example", big)},
		{Unit: "www.zone.example", New: text("b-www.zone.example", 10)},
	}
	b := Batches[int]{Service: newFakeService(), Room: Cost{1000, 100_000}}
	large := &unit[int]{changes: changes, cost: Cost{3, 200_000}}
	parts := b.splitUnit(large)
	if len(parts) != 2 {
		t.Fatalf("%d parts, want 2", len(parts))
	}
	sameKey := func(a, b backend.Change) bool { return a.Key() == b.Key() }
	if joined := slices.Concat(parts...); !slices.EqualFunc(joined, backend.Sequence(changes), sameKey) {
		t.Errorf("the order is %v", joined)
	}
	b.Room[0] = 1 // record sets in a request
	if parts := b.splitUnit(large); len(parts) != 3 {
		t.Errorf("%d parts of one RRset each, want 3", len(parts))
	}
}

func TestDivideSeparatesTheNamedUnits(t *testing.T) {
	t.Parallel()
	var units []*unit[int]
	for _, name := range []string{"a", "b", "c"} {
		units = append(units, &unit[int]{changes: []backend.Change{{New: text(name, 1)}}})
	}
	named := func(names ...string) (keys []backend.Key) {
		for _, n := range names {
			keys = append(keys, backend.Key{Name: n, Type: "TXT"})
		}
		return keys
	}

	for _, c := range []struct {
		named []backend.Key
		first int // units in the first group; if none or all are named, the units are halved
	}{
		{named: nil, first: 1},
		{named: named("b"), first: 1},
		{named: named("a", "c"), first: 2},
		{named: named("a", "b", "c"), first: 1},
		{named: named("x"), first: 1},
	} {
		if first, second := divide(units, Refusal{Named: c.named}); len(first) != c.first || len(first)+len(second) != 3 {
			t.Errorf("%v: %d and %d, want %d first", c.named, len(first), len(second), c.first)
		}
	}
}
