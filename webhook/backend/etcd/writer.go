package etcd

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// writer adds to a plan the writes that replace existing by desired records.
type writer struct {
	*replica
	plan    *plan
	changed []changedSet
}

// changedSet is the new content of an RRset. set is nil if the RRset is deleted.
type changedSet struct {
	name string
	typ  rrType
	set  *backend.RRset
}

func (w *writer) hasChanged(name string, t rrType) bool {
	return slices.ContainsFunc(w.changed, func(c changedSet) bool { return c.name == name && c.typ == t })
}

// replace replaces the RRset of one name and type by set.
func (w *writer) replace(name string, t rrType, set *backend.RRset) error {
	w.changed = append(w.changed, changedSet{name, t, set})
	dir := w.dir(name, t)
	if s := idSpan(dir); !slices.Contains(w.plan.spans, s) {
		w.plan.spans = append(w.plan.spans, s)
	}
	if set != nil {
		w.forEachParent(name, t, w.requireGuard)
	}
	e := w.names[name]
	if err := w.write(name, dir, t, e.ofType(t), values(set), set); err != nil {
		return err
	}
	if t != typeSRV {
		return nil
	}
	return w.write(name, dir, typeFill, e.ofType(typeFill), weightFills(set), set)
}

// requireGuard adds to the plan that a parent name needs a guard key; see guard.
func (w *writer) requireGuard(name string) {
	if !slices.ContainsFunc(w.plan.parents, func(a parent) bool { return a.name == name }) {
		_, exists := w.guards[name]
		w.plan.parents = append(w.plan.parents, parent{name, exists})
	}
}

// write writes a key for each new or changed value and deletes the other keys of the items.
func (w *writer) write(name, dir string, t rrType, items []item, values []string, set *backend.RRset) error {
	var existing map[string]*item
	if len(items) > 0 {
		existing = make(map[string]*item, len(items))
		for i := range items {
			existing[w.keyOfItem(name, &items[i])] = &items[i]
		}
	}

	for _, v := range values {
		key := w.keyFor(name, dir, t, v)
		ttl := uint32(set.TTL / time.Second)
		it, exists := existing[key]
		if exists {
			delete(existing, key)
			w.plan.keeps = append(w.plan.keeps, keyRevision{key, it.modRevision})
			if it.form == exact && it.ttl == ttl && it.value == v {
				continue
			}
		}
		s, err := w.service(name, t, v, ttl)
		if err != nil {
			return err
		}
		w.plan.puts = append(w.plan.puts, keyValue{key, s.encode()})
		if t == typePTR && !exists {
			w.plan.absent = append(w.plan.absent, key)
		}
	}

	for key, it := range existing {
		if err := w.delete(name, key, it); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) keyFor(name, dir string, t rrType, v string) string {
	switch t {
	case typePTR:
		return w.path(name)
	case typeFill:
		v = fillPriority(v)
	}
	h := hash(t, v)
	return dir + "/" + idMark + t.idPrefix() + string(h[:])
}

// delete deletes a key. If it also contains a record of another type, that record is written to its own key.
func (w *writer) delete(name, key string, it *item) error {
	deletion := keyRevision{key, it.modRevision}
	if slices.Contains(w.plan.deletes, deletion) {
		return nil
	}
	w.plan.deletes = append(w.plan.deletes, deletion)
	if it.key == "" { // our own keys contain only one record
		return nil
	}
	e := w.names[name]
	for _, other := range e.items {
		sharesKey := other.key == key && other.typ != it.typ
		if !sharesKey || w.hasChanged(name, other.typ) || w.inUnit(name, other.typ) {
			continue
		}
		if err := w.replace(name, other.typ, currentSet(name, other.typ, e.ofType(other.typ))); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) inUnit(name string, t rrType) bool {
	return slices.ContainsFunc(w.plan.unit, func(c backend.Change) bool { return c.Key().Name == name && typeOf(c.Key().Type) == t })
}

// weightFills returns a filler value for each SRV priority whose weights do not add up to 100. The filler has the missing weight, which may
// be negative, and its key has no answer. CoreDNS returns each weight as a percentage, which then equals the weight itself.
func weightFills(set *backend.RRset) []string {
	sums := map[int]int{}
	for _, v := range values(set) {
		if n, _, err := splitNumbers(v, 3); err == nil {
			priority, weight := n[0], n[1]
			sums[storedNumber(priority)] += storedNumber(weight)
		}
	}
	var out []string
	for _, priority := range slices.Sorted(maps.Keys(sums)) {
		if missing := 100 - sums[priority]; missing != 0 {
			out = append(out, strconv.Itoa(priority)+" "+strconv.Itoa(missing))
		}
	}
	return out
}

// fillPriority returns the priority of a fill, which determines its key.
func fillPriority(v string) string {
	n, _, _ := splitNumbers(v, 2) // the priority and the weight
	return strconv.Itoa(n[0])
}

// checkAliases rejects a unit that would create a conflict between a CNAME and other records at its name (RFC 2181 §10.1). Existing
// conflicts are accepted.
func (w *writer) checkAliases() *rejection {
	for _, c := range w.changed {
		if c.set == nil {
			continue
		}
		before := w.types(c.name)
		after := before
		for _, other := range w.changed {
			if other.name == c.name {
				after[other.typ] = other.set != nil
			}
		}
		if after.hasAliasConflict() && !before.hasAliasConflict() {
			err := fmt.Errorf("a CNAME cannot have other records at its name (RFC 2181 §10.1): %w", backend.ErrConflict)
			return &rejection{backend.Conflict, c.set.Key, err}
		}
	}
	return nil
}

// typeSet contains the types that exist at a name.
type typeSet [typeFill + 1]bool

func (w *writer) types(name string) (t typeSet) {
	if e := w.names[name]; e != nil {
		for i := range e.items {
			t[e.items[i].typ] = true
		}
	}
	return t
}

func (t typeSet) hasAliasConflict() bool {
	if !t[typeCNAME] {
		return false
	}
	others := t
	others[typeCNAME] = false
	others[typeFill] = false // not a record
	return slices.Contains(others[:], true)
}
