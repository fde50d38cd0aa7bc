package apicalltest

import (
	"iter"

	"github.com/google/btree"
)

// Sorted contains zones or record sets in the order of their keys, in which a service lists them.
type Sorted[V any] struct{ tree *btree.BTreeG[entry[V]] }

type entry[V any] struct {
	key   string
	value V
}

// NewSorted returns an empty Sorted.
func NewSorted[V any]() Sorted[V] {
	const degree = 32
	return Sorted[V]{btree.NewG(degree, func(a, b entry[V]) bool { return a.key < b.key })}
}

// Key returns the key of a record set. A name is sorted before all names that begin with it.
func Key(name, typ string) string { return name + " " + typ }

// Get returns the value of a key, or the zero value.
func (s Sorted[V]) Get(key string) V {
	e, _ := s.tree.Get(entry[V]{key: key})
	return e.value
}

// Put adds or replaces a value.
func (s Sorted[V]) Put(key string, v V) { s.tree.ReplaceOrInsert(entry[V]{key, v}) }

// Delete deletes a value, if the key exists.
func (s Sorted[V]) Delete(key string) { s.tree.Delete(entry[V]{key: key}) }

// Len returns the number of values.
func (s Sorted[V]) Len() int { return s.tree.Len() }

// Clone returns a copy. It takes constant time.
func (s Sorted[V]) Clone() Sorted[V] { return Sorted[V]{s.tree.Clone()} }

// From returns the keys and values in ascending order, starting at key.
func (s Sorted[V]) From(key string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		s.tree.AscendGreaterOrEqual(entry[V]{key: key}, func(e entry[V]) bool { return yield(e.key, e.value) })
	}
}

// Page returns up to n of the values that are listed. next is the key with which the next page begins, "" at the end.
func Page[V any](listed iter.Seq2[string, V], n int) (page []V, next string) {
	page = []V{}
	for key, v := range listed {
		if len(page) == n {
			return page, key
		}
		page = append(page, v)
	}
	return page, ""
}
