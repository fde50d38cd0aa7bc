package claim

import (
	"hash/maphash"
	"iter"
	"maps"
	"reflect"
)

// shardCount is the number of maps in a table. A write after a copy clones only one of them.
const shardCount = 256

// table is a copy-on-write map: a copy shares every shard, and the first write to a shared shard clones that shard. Writers need a lock.
// Reading a copy needs no lock.
type table[K comparable, V any] struct {
	seed   maphash.Seed
	shards [shardCount]shard[K, V]
}

type shard[K comparable, V any] struct {
	entries map[K]V
	shared  bool // whether a copy uses the same map
}

func newTable[K comparable, V any]() *table[K, V] { return &table[K, V]{seed: maphash.MakeSeed()} }

func (t *table[K, V]) shard(k K) *shard[K, V] {
	hash := maphash.Comparable(t.seed, k)
	return &t.shards[hash%shardCount]
}

func (t *table[K, V]) get(k K) V { return t.shard(k).entries[k] }

func (t *table[K, V]) set(k K, v V) { t.shard(k).writable()[k] = v }

func (t *table[K, V]) remove(k K) { delete(t.shard(k).writable(), k) }

// writable returns a map that no copy uses.
func (s *shard[K, V]) writable() map[K]V {
	switch {
	case s.entries == nil:
		s.entries = map[K]V{}
	case s.shared:
		s.entries = maps.Clone(s.entries)
	}
	s.shared = false
	return s.entries
}

// copy returns a table with the current entries. Later writes to t do not change it.
func (t *table[K, V]) copy() *table[K, V] {
	for i := range t.shards {
		t.shards[i].shared = true
	}
	c := *t
	return &c
}

// changedSince yields the keys whose values differ from those in an earlier copy, or are only in one of both.
func (t *table[K, V]) changedSince(earlier *table[K, V], equal func(a, b V) bool) iter.Seq[K] {
	return func(yield func(K) bool) {
		for i := range t.shards {
			now, before := t.shards[i].entries, earlier.shards[i].entries
			if reflect.ValueOf(now).UnsafePointer() == reflect.ValueOf(before).UnsafePointer() { // both still share the shard
				continue
			}
			for k, v := range now {
				if !equal(v, before[k]) && !yield(k) {
					return
				}
			}
			for k := range before {
				if _, remains := now[k]; !remains && !yield(k) {
					return
				}
			}
		}
	}
}

// all yields the entries in no order.
func (t *table[K, V]) all(yield func(K, V) bool) {
	for i := range t.shards {
		for k, v := range t.shards[i].entries {
			if !yield(k, v) {
				return
			}
		}
	}
}
