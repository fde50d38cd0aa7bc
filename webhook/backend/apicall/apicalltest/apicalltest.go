// Package apicalltest contains what the fakes of DNS services have in common: they count requests, inject faults, limit the rate, and list
// zones and record sets in pages.
package apicalltest

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Requests counts the requests to a fake and injects faults of type F into them. The zero value is ready to use.
type Requests[F any] struct {
	mu     sync.Mutex
	counts map[string]int
	faults []*planned[F]
}

// When selects the requests into which a fault is injected.
type When struct {
	Name  string                               // a new fault replaces one with the same name, unless it is ""
	Hits  func(operation, subject string) bool // reports whether a request matches; nil matches all requests
	After int                                  // number of matching requests before the first fault
	Times int                                  // number of matching requests that get the fault
}

// ForOperation selects requests of an operation, or of all operations if it is "". The fault is injected at least once.
func ForOperation(operation string, after, times int) When {
	return When{After: after, Times: max(times, 1), Hits: func(o, _ string) bool { return operation == "" || o == operation }}
}

type planned[F any] struct {
	When
	fault F
}

// Plan adds a fault. Faults happen in the order in which they were added.
func (r *Requests[F]) Plan(w When, fault F) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if w.Name != "" {
		r.faults = slices.DeleteFunc(r.faults, func(p *planned[F]) bool { return p.Name == w.Name })
	}
	if w.Times > 0 {
		r.faults = append(r.faults, &planned[F]{w, fault})
	}
}

// Heal removes all faults that have not happened yet.
func (r *Requests[F]) Heal() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.faults = nil
}

// Meet counts a request and returns the fault to inject, or the zero value. subject names the requested resource for When.Hits.
func (r *Requests[F]) Meet(operation, subject string) (fault F) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.counts == nil {
		r.counts = map[string]int{}
	}
	r.counts[operation]++
	for i, p := range r.faults {
		switch {
		case p.Hits != nil && !p.Hits(operation, subject):
			continue
		case p.After > 0:
			p.After--
			continue
		}
		p.Times--
		if p.Times == 0 {
			r.faults = slices.Delete(r.faults, i, i+1)
		}
		return p.fault
	}
	return fault
}

// Counts returns the number of requests since the last Reset by operation, including rejected ones.
func (r *Requests[F]) Counts() map[string]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	counts := map[string]int{}
	maps.Copy(counts, r.counts)
	return counts
}

// Reset sets all counts to zero.
func (r *Requests[F]) Reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.counts)
}

// Quota is the largest number of requests in a period. The zero value is no limit.
type Quota struct {
	Requests int
	Per      time.Duration

	mu    sync.Mutex
	since time.Time
	used  int
}

// Exceeded counts a request and reports whether there are too many.
func (q *Quota) Exceeded() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if now := time.Now(); now.Sub(q.since) >= q.Per {
		q.since = now
		q.used = 0
	}
	q.used++
	return q.Requests > 0 && q.used > q.Requests
}

// Wait sleeps for d. It returns false if the end of ctx interrupts the sleep.
func Wait(ctx context.Context, d time.Duration) bool {
	return d <= 0 || sleep.For(ctx, d) == nil
}
