package batchwrite

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Cost is the size of an edit or a request, in the quantities that the service limits, such as values and characters.
type Cost [3]int

func (c Cost) plus(o Cost) Cost {
	for i := range c {
		c[i] += o[i]
	}
	return c
}

// Fits reports whether the cost is within room. 0 means no limit.
func (c Cost) Fits(room Cost) bool {
	for i := range c {
		if room[i] > 0 && c[i] > room[i] {
			return false
		}
	}
	return true
}

// usage returns the largest fraction of the room that is used, over all limits.
func (c Cost) usage(room Cost) (most float64) {
	for i := range c {
		if room[i] > 0 {
			most = max(most, float64(c[i])/float64(room[i]))
		}
	}
	return most
}

// overlap returns how much two costs use the same limits: the scalar product of their fractions.
func (c Cost) overlap(o, room Cost) (sum float64) {
	for i := range c {
		if room[i] > 0 {
			sum += float64(c[i]) / float64(room[i]) * float64(o[i]) / float64(room[i])
		}
	}
	return sum
}

// pack distributes units (groups of changes) over as few requests as possible, in two rounds. A unit with an alias of a record that another
// unit creates is in the second round, because services reject an alias of a record that does not exist. A unit that is larger than a
// request is sent alone, and so is every unit if a request cannot change the whole zone.
func (b Batches[R]) pack(units []*unit[R]) (rounds [2][][]*unit[R]) {
	created := map[backend.Key]*unit[R]{}
	for _, u := range units {
		for _, e := range u.edits {
			if e.After != nil {
				created[backend.Key{Name: e.After.Name, Type: e.After.Type}] = u
			}
		}
	}

	var fitting [2][]*unit[R]
	for _, u := range units {
		round := 0
		if u.needsAliasTarget(created) {
			round = 1
		}
		if b.Scope == Zone && u.cost.Fits(b.Room) {
			fitting[round] = append(fitting[round], u)
		} else {
			rounds[round] = append(rounds[round], []*unit[R]{u})
		}
	}
	for i, units := range fitting {
		rounds[i] = append(rounds[i], fill(units, b.Room)...)
	}
	return rounds
}

// needsAliasTarget reports whether the unit has an alias of a record that another unit creates.
func (u *unit[R]) needsAliasTarget(created map[backend.Key]*unit[R]) bool {
	return slices.ContainsFunc(u.edits, func(e Edit[R]) bool {
		if e.After == nil || !e.After.Set.Alias() {
			return false
		}
		creator := created[backend.Key{Name: e.After.Set.Values[0], Type: e.After.Type}]
		return creator != nil && creator != u
	})
}

// fill distributes units that can be written in any order. It begins with the smallest possible number of requests, and uses more as long
// as the units do not fit.
func fill[R any](units []*unit[R], room Cost) [][]*unit[R] {
	if len(units) == 0 {
		return nil
	}
	ordered := slices.Clone(units)
	slices.SortStableFunc(ordered, func(a, b *unit[R]) int {
		largestFirst := cmp.Compare(b.cost.usage(room), a.cost.usage(room))
		byName := strings.Compare(a.changes[0].Key().Name, b.changes[0].Key().Name)
		return cmp.Or(largestFirst, byName)
	})

	var total Cost
	for _, u := range ordered {
		total = total.plus(u.cost)
	}
	n := 1
	for i := range room {
		if room[i] > 0 {
			needed := (total[i] + room[i] - 1) / room[i] // rounded up
			n = max(n, needed)
		}
	}

	for {
		if requests := spread(ordered, n, room); requests != nil {
			return requests
		}
		n += 1 + n/100 // steps of about 1 % keep the number of attempts small
	}
}

// spread puts each unit, the largest first, into the request with which its cost overlaps least, so that no limit is reached early. It
// returns nil if the units do not fit into n requests.
func spread[R any](ordered []*unit[R], n int, room Cost) [][]*unit[R] {
	requests := make([][]*unit[R], n)
	costs := make([]Cost, n)
	for _, u := range ordered {
		best := -1 // the index of a request with room for the unit, once one is found
		var leastOverlap float64
		for i, c := range costs {
			if !c.plus(u.cost).Fits(room) {
				continue
			}
			if overlap := c.overlap(u.cost, room); best < 0 || overlap < leastOverlap {
				best, leastOverlap = i, overlap
			}
		}
		if best < 0 {
			return nil
		}
		requests[best] = append(requests[best], u)
		costs[best] = costs[best].plus(u.cost)
	}
	return slices.DeleteFunc(requests, func(r []*unit[R]) bool { return len(r) == 0 })
}

// splitUnit divides the changes of a unit into requests. Their order does the least harm if a later request fails. A change that is too
// large for a request is sent alone.
func (b Batches[R]) splitUnit(u *unit[R]) (parts [][]backend.Change) {
	if b.Scope == Zone && u.cost.Fits(b.Room) {
		return [][]backend.Change{u.changes}
	}
	replaced := map[string]bool{} // names with a replaced or deleted record: new records only have a precondition in a request of their own
	for _, c := range u.changes {
		replaced[c.Key().Name] = replaced[c.Key().Name] || c.Old != nil
	}

	var sum Cost
	var last backend.Key
	for _, c := range backend.Sequence(u.changes) {
		key := c.Key()
		cost := b.Cost(Edit[R]{Before: b.record(c.Old), After: b.record(c.New)})
		sum = sum.plus(cost)
		continuesName := b.Scope == Name && key.Name == last.Name && replaced[key.Name]
		together := b.Scope == Zone || continuesName
		joinsLastPart := parts != nil && together && sum.Fits(b.Room)
		if !joinsLastPart {
			parts = append(parts, nil)
			sum = cost
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], c)
		last = key
	}
	return parts
}

func (b Batches[R]) record(r *backend.RRset) *Record[R] {
	if r == nil {
		return nil
	}
	return &Record[R]{Key: r.Key, Set: r, Raw: b.Encode(r)}
}

// divide separates the refused units that change an RRset in named from the rest. If either group is empty, it returns two halves.
func divide[R any](units []*unit[R], named []backend.Key) (first, second []*unit[R]) {
	blamed := make(map[backend.Key]bool, len(named))
	for _, key := range named {
		blamed[key] = true
	}
	for _, u := range units {
		if slices.ContainsFunc(u.changes, func(c backend.Change) bool { return blamed[c.Key()] }) {
			first = append(first, u)
		} else {
			second = append(second, u)
		}
	}
	if len(first) == 0 || len(second) == 0 {
		return units[:len(units)/2], units[len(units)/2:]
	}
	return first, second
}
