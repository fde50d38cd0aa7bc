package etcd

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/spokedns/spokedns/webhook/backend"
)

// plan contains the changes to keys that one unit requires. A unit is a group of RRset changes that are made together.
type plan struct {
	layout
	unit    []backend.Change
	rev     int64         // revision of the zone's copy that the plan is based on
	puts    []keyValue    // keys to write
	deletes []keyRevision // keys to delete
	keeps   []keyRevision // unchanged keys of changed RRsets
	absent  []string      // keys outside of spans that must not exist yet
	spans   []span        // keys that must not have changed since rev
	parents []parent      // names above the records, which need a guard key; see guard
}

type keyValue struct{ key, value string }

// keyRevision is a key and its expected revision.
type keyRevision struct {
	key         string
	modRevision int64
}

// parent is a name above a record.
type parent struct {
	name    string
	guarded bool
}

// rejection describes why a unit cannot be applied: the invalid change and the kind of error.
type rejection struct {
	kind backend.Kind
	key  backend.Key
	err  error
}

// plan compares the unit with the existing records and returns the necessary changes.
func (r *replica) plan(unit []backend.Change, rev int64, limits backend.Limits) (*plan, *rejection) {
	w := writer{
		replica: r, changed: make([]changedSet, 0, len(unit)),
		plan: &plan{layout: r.layout, unit: unit, rev: rev, puts: make([]keyValue, 0, len(unit)), spans: make([]span, 0, len(unit))},
	}
	current := func(k backend.Key) *backend.RRset {
		return currentSet(k.Name, typeOf(k.Type), r.names[k.Name].ofType(typeOf(k.Type)))
	}
	if backend.IsOvertaken(unit, current) {
		return nil, &rejection{backend.Conflict, unit[0].Key(), backend.ErrConflict}
	}
	large := isLarge(unit)
	for _, c := range unit {
		name := c.Key().Name
		t := typeOf(c.Key().Type)
		c.New = withClampedTTL(c.New, limits)

		write, err := r.needsWrite(name, t, c, large)
		if err != nil {
			return nil, &rejection{backend.Conflict, c.Key(), err}
		}
		if write {
			if err := w.replace(name, t, c.New); err != nil {
				return nil, &rejection{backend.Rejected, c.Key(), err}
			}
		}
	}
	if rejected := w.checkAliases(); rejected != nil {
		return nil, rejected
	}
	return w.plan, nil
}

// withClampedTTL returns the RRset with a TTL within the limits. set can be nil, and is not modified.
func withClampedTTL(set *backend.RRset, limits backend.Limits) *backend.RRset {
	if set == nil || limits.Clamp(set.TTL) == set.TTL {
		return set
	}
	clamped := *set
	clamped.TTL = limits.Clamp(set.TTL)
	return &clamped
}

// needsWrite reports whether keys must be written or deleted for a change. An error is a conflict with the existing RRset.
func (r *replica) needsWrite(name string, t rrType, c backend.Change, inLargeUnit bool) (bool, error) {
	items := r.names[name].ofType(t)
	existing := currentSet(name, t, items)
	differs, err := backend.Decide(existing, c)
	wasInterrupted := err != nil && inLargeUnit && partlyMade(existing, c)
	switch {
	case wasInterrupted: // not a conflict: the change is continued
		return true, nil
	case err != nil:
		return false, err
	case differs:
		return true, nil
	}
	// Keys of other programs are replaced even if they have the same values.
	return c.New != nil && !areAsWeWriteThem(items), nil
}

// isLarge reports whether a unit may need several transactions.
func isLarge(unit []backend.Change) bool {
	n := 0
	for _, c := range unit {
		n += len(values(c.Old)) + len(values(c.New))
	}
	return n > maxOps/2 // a transaction also needs room for guards and spans
}

// partlyMade reports whether the existing RRset may be the result of an interrupted change, in a unit that needs several transactions.
func partlyMade(existing *backend.RRset, c backend.Change) bool {
	if existing == nil {
		return false
	}
	for _, v := range existing.Values {
		_, isOld := slices.BinarySearch(values(c.Old), v)
		_, isNew := slices.BinarySearch(values(c.New), v)
		belongsToChange := isOld || isNew
		if !belongsToChange {
			return false
		}
	}
	return true
}

func values(set *backend.RRset) []string {
	if set == nil {
		return nil
	}
	return set.Values
}

// areAsWeWriteThem reports whether the items of an RRset have the keys and values that this backend writes, and a common TTL.
func areAsWeWriteThem(items []item) bool {
	for _, it := range items {
		if it.form != exact || it.ttl != items[0].ttl {
			return false
		}
	}
	return true
}

// isEmpty reports whether no change is necessary.
func (p *plan) isEmpty() bool { return len(p.puts) == 0 && len(p.deletes) == 0 }

// appendCompares appends the conditions for the plan.
func (p *plan) appendCompares(out []*pb.Compare) []*pb.Compare {
	for _, s := range p.spans {
		out = append(out, s.unchangedSince(p.rev))
	}
	for _, key := range p.absent {
		out = append(out, isAbsent(key))
	}
	for _, keys := range [][]keyRevision{p.deletes, p.keeps} {
		for _, expected := range keys {
			out = append(out, expected.isUnchanged())
		}
	}
	return out
}

// appendOperations appends the writes, then the deletions.
func (p *plan) appendOperations(out []*pb.RequestOp) []*pb.RequestOp {
	for _, put := range p.puts {
		out = append(out, putOp(put.key, put.value))
	}
	for _, deleted := range p.deletes {
		out = append(out, deleteOp(deleted.key))
	}
	return out
}
