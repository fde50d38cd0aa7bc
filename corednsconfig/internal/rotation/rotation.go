// Package rotation keeps the number of requests constant when many things must be read again from time to time.
package rotation

import (
	"cmp"
	"maps"
	"slices"
	"sync"
)

// Cache keeps values until they are among the oldest. The zero value is empty. It is safe for concurrent use.
type Cache[V any] struct {
	mu      sync.Mutex
	entries map[string]entry[V]
	puts    int
}

type entry[V any] struct {
	value V
	order int
}

// Get returns a value, or false if the caller has to read it again.
func (c *Cache[V]) Get(key string) (V, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, exists := c.entries[key]
	return e.value, exists
}

// Put stores a value as the newest.
func (c *Cache[V]) Put(key string, value V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[string]entry[V]{}
	}
	c.puts++
	c.entries[key] = entry[V]{value, c.puts}
}

// DropOldest removes the n oldest values.
func (c *Cache[V]) DropOldest(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	keys := slices.SortedFunc(maps.Keys(c.entries), func(a, b string) int { return cmp.Compare(c.entries[a].order, c.entries[b].order) })
	for _, key := range keys[:min(n, len(keys))] {
		delete(c.entries, key)
	}
}
