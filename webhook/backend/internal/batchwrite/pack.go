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

// pack distributes units (groups of changes) over as few requests as possible. A request is a list of units, and a round is a list of
// requests that can be sent concurrently.
//
// Services reject an alias of a record that does not exist. So if one unit creates the target of another unit's alias, the alias is sent
// in the last round. A unit that frees room in one request and needs it in the next has a round of its own, because the zone may be full.
func (b Batches[R]) pack(units []*unit[R]) (rounds [][][]*unit[R]) {
	created := unitsByCreatedRecord(units)
	var independent, dependent []*unit[R]
	for _, u := range units {
		switch {
		case u.needsAliasTarget(created):
			dependent = append(dependent, u)
		case b.Scope == RRset && u.changesType():
			rounds = append(rounds, [][]*unit[R]{{u}})
		default:
			independent = append(independent, u)
		}
	}
	return append(rounds, b.packRound(independent), b.packRound(dependent))
}

// changesType reports whether the unit deletes one record set and creates another.
func (u *unit[R]) changesType() bool {
	return slices.ContainsFunc(u.edits, func(e Edit[R]) bool { return e.After == nil }) &&
		slices.ContainsFunc(u.edits, func(e Edit[R]) bool { return e.Before == nil })
}

// packRound distributes units that do not depend on each other over requests.
func (b Batches[R]) packRound(units []*unit[R]) (requests [][]*unit[R]) {
	var combinable []*unit[R]
	for _, u := range units {
		if b.fitsZoneRequest(u) {
			combinable = append(combinable, u)
		} else {
			requests = append(requests, []*unit[R]{u})
		}
	}
	return append(requests, fill(combinable, b.Room)...)
}

// fitsZoneRequest reports whether a request can change any names of the zone, and has room for the whole unit.
func (b Batches[R]) fitsZoneRequest(u *unit[R]) bool { return b.Scope == Zone && u.cost.Fits(b.Room) }

// unitsByCreatedRecord returns which unit writes each name and type.
func unitsByCreatedRecord[R any](units []*unit[R]) map[backend.Key]*unit[R] {
	created := map[backend.Key]*unit[R]{}
	for _, u := range units {
		for _, e := range u.edits {
			if e.After != nil {
				created[backend.Key{Name: e.After.Name, Type: e.After.Type}] = u
			}
		}
	}
	return created
}

// needsAliasTarget reports whether the unit has an alias of a record that another unit creates.
func (u *unit[R]) needsAliasTarget(created map[backend.Key]*unit[R]) bool {
	return slices.ContainsFunc(u.edits, func(e Edit[R]) bool {
		if e.After == nil || !e.After.Set.Alias() {
			return false
		}
		target := backend.Key{Name: e.After.Set.Values[0], Type: e.After.Type}
		creator := created[target]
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

	n := minRequests(ordered, room)
	for {
		if requests := spread(ordered, n, room); requests != nil {
			return requests
		}
		n += 1 + n/100 // steps of about 1 % keep the number of attempts small
	}
}

// minRequests returns how many requests the units would need if no room were wasted.
func minRequests[R any](units []*unit[R], room Cost) int {
	var total Cost
	for _, u := range units {
		total = total.plus(u.cost)
	}
	n := 1
	for i := range room {
		if room[i] > 0 {
			needed := (total[i] + room[i] - 1) / room[i] // rounded up
			n = max(n, needed)
		}
	}
	return n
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
	if b.fitsZoneRequest(u) {
		return [][]backend.Change{u.changes}
	}
	replacesRecords := map[string]bool{} // by name: whether the unit replaces or deletes a record there
	for _, c := range u.changes {
		if c.Old != nil {
			replacesRecords[c.Key().Name] = true
		}
	}
	canShareRequest := func(previous, next backend.Change) bool {
		if b.Scope != Name {
			return b.Scope == Zone
		}
		// If a name only gets new records, each is sent alone, because only then does the service check that it does not exist yet.
		name := previous.Key().Name
		return name == next.Key().Name && replacesRecords[name]
	}

	var partCost Cost // of the last part
	sequence := backend.Sequence(u.changes)
	for i, c := range sequence {
		cost := b.Cost(Edit[R]{Before: b.record(c.Old), After: b.record(c.New)})
		joinsLastPart := i > 0 && canShareRequest(sequence[i-1], c) && partCost.plus(cost).Fits(b.Room)
		if joinsLastPart {
			parts[len(parts)-1] = append(parts[len(parts)-1], c)
			partCost = partCost.plus(cost)
		} else {
			parts = append(parts, []backend.Change{c})
			partCost = cost
		}
	}
	return parts
}

func (b Batches[R]) record(r *backend.RRset) *Record[R] {
	if r == nil {
		return nil
	}
	return &Record[R]{Key: r.Key, Set: r, Raw: b.Encode(r)}
}
