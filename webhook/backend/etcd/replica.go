package etcd

import (
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// replica is a copy of the keys below one zone at one revision. After each change of a key, only the affected names are updated in the
// list of RRsets.
type replica struct {
	layout
	log *slog.Logger

	names       map[string]*entry
	foreignKeys map[string]string   // keys of other programs → the name of their records
	guards      map[string]struct{} // names with a guard key, which hides the records below the name from its answers
	below       map[string]int      // number of names with records below the name
	invalid     map[string]error    // keys that cannot be read → reason
	unanswered  []string            // keys whose host CoreDNS does not return, not logged yet

	list  []backend.RRset
	dirty map[string]struct{} // names whose RRsets in list are outdated; nil: no list yet
}

// entry contains the records of one name.
type entry struct {
	items   []item  // sorted by type
	indexes []int32 // indexes of the name's RRsets in replica.list
}

// newReplica returns an empty replica with capacity for the number of keys.
func newReplica(l layout, log *slog.Logger, keys int) *replica {
	return &replica{
		layout: l, log: log,
		names: make(map[string]*entry, keys), foreignKeys: map[string]string{}, guards: map[string]struct{}{},
		below: map[string]int{}, invalid: map[string]error{},
	}
}

// put sets a key's new value.
func (r *replica) put(key string, value []byte, modRevision int64, leased bool) {
	r.remove(key)
	r.add(key, value, modRevision, leased)
}

// add adds a new key.
func (r *replica) add(key string, value []byte, modRevision int64, leased bool) {
	parsed, err := r.read(key, value, modRevision, leased)
	if err != nil { // CoreDNS logs the same error for every affected query
		r.invalid[key] = err
		r.log.Warn("a key in etcd is not a record, so it is not changed", "zone", r.zone, "key", key, "error", err)
		return
	}
	if parsed.guard {
		r.guards[parsed.name] = struct{}{}
		return
	}

	e := r.names[parsed.name]
	if e == nil {
		e = &entry{}
		r.names[parsed.name] = e
	}
	if len(e.items) == 0 {
		r.countBelow(parsed.name, 1)
	}
	for _, it := range parsed.items[:parsed.n] {
		e.items = slices.Insert(e.items, e.startOfType(it.typ), it)
		if it.isForeign() {
			r.foreignKeys[it.foreignKey] = parsed.name
		}
	}

	if !leased && parsed.hasHostHiddenByText() {
		r.unanswered = append(r.unanswered, key)
	}
	r.markDirty(parsed.name)
}

// hasHostHiddenByText reports whether a key contains a host name and a text, of which CoreDNS returns only the text. The host is then
// marked as unreliable. Do not call it for a key with a lease: all its items have that mark, because they end with the lease.
func (k *parsedKey) hasHostHiddenByText() bool {
	hasHostAndText := k.n == 2
	host := &k.items[0]
	return hasHostAndText && host.form == unreliable && !host.typ.isAddress()
}

// logUnanswered logs once which keys have a host that CoreDNS does not return.
func (r *replica) logUnanswered() {
	if len(r.unanswered) > 0 {
		r.log.Warn("CoreDNS answers with the text of a key, not with the name beside it; "+
			"external-dns writes its own records again, each in a key of its own",
			"zone", r.zone, "keys", len(r.unanswered), "first", r.unanswered[0])
		r.unanswered = nil
	}
}

func (r *replica) remove(key string) {
	delete(r.invalid, key)
	if name, foreign := r.foreignKeys[key]; foreign {
		delete(r.foreignKeys, key)
		r.removeAt(name, key)
		return
	}
	name, id, ok := r.parseKey(key)
	if !ok {
		return
	}
	if isGuard := id == idMark; isGuard {
		delete(r.guards, name)
		return
	}
	removed := r.removeAt(name, key)
	if !removed && name == "apex.dns."+r.zone { // the addresses of the apex are stored at this path
		r.removeAt(r.zone, key)
	}
}

// removeAt removes the key's items from the name, and reports whether there were any.
func (r *replica) removeAt(name, key string) bool {
	e := r.names[name]
	if e == nil {
		return false
	}
	kept := slices.DeleteFunc(e.items, func(it item) bool { return r.keyOfItem(name, &it) == key })
	if len(kept) == len(e.items) {
		return false
	}
	e.items = kept
	if len(kept) == 0 {
		r.countBelow(name, -1)
	}
	r.markDirty(name)
	return true
}

// markDirty marks the name's RRsets in the list as outdated.
func (r *replica) markDirty(name string) {
	if r.dirty != nil {
		r.dirty[name] = struct{}{}
	}
}

// countBelow adds n to the count of each parent of a name: 1 if the name got its first record, -1 if it lost its last record.
func (r *replica) countBelow(name string, n int) {
	for name != r.zone {
		name = name[strings.IndexByte(name, '.')+1:]
		r.below[name] += n
		if r.below[name] == 0 {
			delete(r.below, name)
		}
	}
}

// needsGuard reports whether records below the name require a guard.
func (r *replica) needsGuard(name string) bool {
	if r.below[name] > 0 {
		return true
	}
	// The addresses of the apex are stored at apex.dns.<zone>, so they are also below two names.
	apex := r.names[r.zone]
	if apex == nil {
		return false
	}
	isAboveApexPath := name == r.zone || name == "dns."+r.zone
	return isAboveApexPath && slices.ContainsFunc(apex.items, func(it item) bool { return it.typ.isAddress() })
}

// currentSet returns the RRset of items of one type, or nil without items.
func currentSet(name string, t rrType, items []item) *backend.RRset {
	if len(items) == 0 {
		return nil
	}
	return new(rrset(name, t, items))
}

func rrset(name string, t rrType, items []item) backend.RRset {
	set := backend.RRset{Key: backend.Key{Name: name, Type: t.String()}, Values: make([]string, len(items))}
	ttl := items[0].ttl
	for i := range items {
		set.Values[i] = items[i].value
		ttl = min(ttl, items[i].ttl)
	}
	set.TTL = time.Duration(ttl) * time.Second
	if len(items) > 1 {
		slices.Sort(set.Values)
		set.Values = slices.Compact(set.Values)
	}
	return set
}

// startOfType returns the index at which the items of a type begin, or would be inserted.
func (e *entry) startOfType(t rrType) int {
	start, _ := slices.BinarySearchFunc(e.items, t, func(it item, t rrType) int { return int(it.typ) - int(t) })
	return start
}

// ofType returns the items of one type. They are adjacent.
func (e *entry) ofType(t rrType) []item {
	if e == nil {
		return nil
	}
	first := e.startOfType(t)
	end := first
	for end < len(e.items) && e.items[end].typ == t {
		end++
	}
	return e.items[first:end]
}

// rrsets returns all RRsets. The slice is never modified afterwards. Without changes, the same slice is returned.
func (r *replica) rrsets() []backend.RRset {
	u := update{replica: r, list: r.list}
	if isFirstList := r.dirty == nil; isFirstList {
		u.list = make([]backend.RRset, 0, len(r.names))
		u.copied = true
		for name := range r.names {
			u.rewrite(name)
		}
		r.dirty = map[string]struct{}{}
	}
	for name := range r.dirty {
		u.rewrite(name)
	}
	clear(r.dirty)
	u.compact()
	r.list = u.list
	return r.list
}

// update builds a new list of RRsets without modifying the previous list, which callers still use.
type update struct {
	*replica
	list        []backend.RRset
	copied      bool    // list is no longer the previous list, and may be modified
	freeIndexes []int32 // positions of deleted RRsets in list
}

// copyList copies the list before its first change.
func (u *update) copyList() {
	if !u.copied {
		u.list = append(make([]backend.RRset, 0, len(u.list)+len(u.dirty)), u.list...)
		u.copied = true
	}
}

// rewrite updates the RRsets of a name in the list.
func (u *update) rewrite(name string) {
	e := u.names[name]
	if e == nil {
		return
	}
	written := 0
	for items := e.items; len(items) > 0; {
		t := items[0].typ
		ofType := e.ofType(t)
		items = items[len(ofType):]
		if t == typeFill { // only corrects the weights of SRV records, and is not a record itself
			continue
		}
		set := rrset(name, t, ofType)
		// CoreDNS does not return an unreliable item, or only until its lease ends.
		if slices.ContainsFunc(ofType, func(it item) bool { return it.form == unreliable }) {
			set.TTL = 0 // external-dns requests another TTL and therefore writes the record again
		}
		u.store(e, written, &set)
		written++
	}

	// If the name has fewer RRsets than before, its remaining positions become free.
	u.freeIndexes = append(u.freeIndexes, e.indexes[written:]...)
	e.indexes = e.indexes[:written]
	if len(e.items) == 0 {
		delete(u.names, name)
	}
}

// store makes set the nth RRset of a name. It reuses the name's nth position in the list, or appends a new position.
func (u *update) store(e *entry, n int, set *backend.RRset) {
	if n >= len(e.indexes) {
		u.copyList()
		e.indexes = append(e.indexes, int32(len(u.list)))
		u.list = append(u.list, *set)
		return
	}
	index := e.indexes[n]
	if listed := &u.list[index]; set.Same(listed) && set.TTL == listed.TTL {
		return
	}
	u.copyList()
	u.list[index] = *set
}

// compact moves RRsets from the end of the list to the free indexes.
func (u *update) compact() {
	if len(u.freeIndexes) == 0 {
		return
	}
	u.copyList()
	slices.Sort(u.freeIndexes)
	// The highest index is first, so that the RRset that is moved is never a deleted one.
	for _, index := range slices.Backward(u.freeIndexes) {
		last := int32(len(u.list) - 1)
		if index != last {
			moved := u.list[last]
			u.list[index] = moved
			indexes := u.names[moved.Name].indexes
			position := slices.Index(indexes, last)
			indexes[position] = index
		}
		u.list[last] = backend.RRset{}
		u.list = u.list[:last]
	}
}
