package etcd

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// writer adds to a plan the writes that replace existing by desired records. The plan becomes a transaction in etcd. Each value of an
// RRset has its own key, which the replica stores as an item.
type writer struct {
	*replica // the local copy of the zone, with the existing records
	plan     *plan
	changed  []changedSet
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

// replace replaces the RRset of one name and type by set, or deletes it if set is nil.
func (w *writer) replace(name string, t rrType, set *backend.RRset) error {
	w.changed = append(w.changed, changedSet{name, t, set})
	dir := w.dir(name, t)
	// The transaction must fail if another writer has changed our keys in this directory since the plan was made.
	if ourKeys := idSpan(dir); !slices.Contains(w.plan.spans, ourKeys) {
		w.plan.spans = append(w.plan.spans, ourKeys)
	}
	var ttl uint32
	if set != nil {
		ttl = uint32(set.TTL / time.Second)
		w.forEachParent(name, t, w.requireGuard)
	}
	if err := w.write(name, dir, t, values(set), ttl); err != nil {
		return err
	}
	if t != typeSRV {
		return nil
	}
	return w.write(name, dir, typeFill, weightFillers(set), ttl) // fillers are stored like records of a type of their own
}

// requireGuard adds to the plan that a parent name needs a guard key. Without one, CoreDNS would answer queries for that name with the
// records below it.
func (w *writer) requireGuard(name string) {
	if !slices.ContainsFunc(w.plan.parents, func(a parent) bool { return a.name == name }) {
		_, exists := w.guards[name]
		w.plan.parents = append(w.plan.parents, parent{name, exists})
	}
}

// write plans a key for each new or changed value, and the deletion of all other keys of the name and type.
func (w *writer) write(name, dir string, t rrType, values []string, ttl uint32) error {
	var obsolete map[string]*item // by key: at first all existing items, in the end those that no value needs
	if items := w.names[name].ofType(t); len(items) > 0 {
		obsolete = make(map[string]*item, len(items))
		for i := range items {
			obsolete[w.keyOfItem(name, &items[i])] = &items[i]
		}
	}

	for _, v := range values {
		key := w.keyFor(name, dir, t, v)
		it, exists := obsolete[key]
		if exists {
			delete(obsolete, key)
			w.plan.keeps = append(w.plan.keeps, keyRevision{key, it.modRevision})
			isInOurFormat := it.form == exact
			isUpToDate := isInOurFormat && it.ttl == ttl && it.value == v
			if isUpToDate {
				continue
			}
		}
		stored, err := w.service(name, t, v, ttl) // "service" is CoreDNS's word for the value of a key
		if err != nil {
			return err
		}
		w.plan.puts = append(w.plan.puts, keyValue{key, stored.encode()})
		if t == typePTR && !exists {
			// A PTR key is not below dir, so it needs a condition of its own that no other writer has created it.
			w.plan.absent = append(w.plan.absent, key)
		}
	}

	for key, it := range obsolete {
		if err := w.deleteKey(name, key, it); err != nil {
			return err
		}
	}
	return nil
}

// keyFor returns our key for a value. It is in dir, and ends with a hash of the value. Only a PTR record is at the path of its name itself.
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

// deleteKey deletes a key. If it also contains a record of another type, that record is written to its own key.
func (w *writer) deleteKey(name, key string, it *item) error {
	deletion := keyRevision{key, it.modRevision}
	if slices.Contains(w.plan.deletes, deletion) {
		return nil
	}
	w.plan.deletes = append(w.plan.deletes, deletion)
	if !it.isForeign() { // our own keys contain only one record
		return nil
	}
	e := w.names[name]
	for _, other := range e.items {
		sharesKey := other.foreignKey == key && other.typ != it.typ
		if !sharesKey {
			continue
		}
		isHandledAnyway := w.hasChanged(name, other.typ) || w.inUnit(name, other.typ)
		if isHandledAnyway {
			continue
		}
		// Replacing the RRset by itself moves it to our own keys.
		unchanged := currentSet(name, other.typ, e.ofType(other.typ))
		if err := w.replace(name, other.typ, unchanged); err != nil {
			return err
		}
	}
	return nil
}

// inUnit reports whether the RRset is among the changes for which the plan is made.
func (w *writer) inUnit(name string, t rrType) bool {
	return slices.ContainsFunc(w.plan.unit, func(c backend.Change) bool { return c.Key().Name == name && typeOf(c.Key().Type) == t })
}

// weightFillers returns the fillers for an SRV RRset, each as "<priority> <weight>".
//
// CoreDNS answers with each weight as a percentage of all weights of its priority, so 10 and 30 would become 25 and 75. A filler with the
// weight 60 brings the sum to 100, which keeps them unchanged. A filler's weight can be negative, and it never appears in an answer.
func weightFillers(set *backend.RRset) []string {
	sums := map[int]int{}
	for _, v := range values(set) {
		if n, _, err := splitNumbers(v, 3); err == nil { // priority, weight and port
			priority, weight := n[0], n[1]
			sums[storedNumber(priority)] += storedNumber(weight) // as CoreDNS reads them: 0 is stored as another number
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

// fillPriority returns the priority of a filler, which determines its key.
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
		after := before // a copy, because typeSet is an array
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
