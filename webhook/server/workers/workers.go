// Package workers runs what the targets of a configuration need, and keeps running what the next one needs, too.
package workers

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
)

// Worker runs until its context ends.
type Worker interface{ Work(context.Context) }

// Pool has one Worker for each key. The zero value has none. It is safe for concurrent use, but calls of Use must not overlap.
type Pool[K comparable, W Worker] struct {
	running  map[K]running[W]
	byTarget atomic.Pointer[map[string]W]
}

type running[W any] struct {
	worker W
	stop   context.CancelFunc
}

// Use gives each target the Worker of its key, creates the missing ones, and stops all others. After an error, nothing has changed.
func (p *Pool[K, W]) Use(ctx context.Context, keys map[string]K, create func(target string) (W, error)) error {
	next, byTarget := map[K]running[W]{}, map[string]W{}
	for _, target := range slices.Sorted(maps.Keys(keys)) {
		key := keys[target]
		r, exists := next[key]
		if !exists {
			r, exists = p.running[key]
		}
		if !exists {
			var err error
			if r.worker, err = create(target); err != nil {
				return err
			}
		}
		next[key], byTarget[target] = r, r.worker
	}
	for key, r := range p.running {
		if _, isNeeded := next[key]; !isNeeded {
			r.stop()
		}
	}
	p.running = next
	p.byTarget.Store(&byTarget)
	for key, r := range next {
		if r.stop == nil {
			own, stop := context.WithCancel(ctx)
			next[key] = running[W]{r.worker, stop}
			go r.worker.Work(own)
		}
	}
	return nil
}

// ByTarget returns the Worker of each target. The caller must not modify the result.
func (p *Pool[K, W]) ByTarget() map[string]W { return *cmp.Or(p.byTarget.Load(), new(map[string]W)) }
