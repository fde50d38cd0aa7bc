// Package memory provides a backend with zones in memory. It is the reference for other backends, and replaces them in tests and dry
// runs.
package memory

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// Config contains the zones and their limits.
type Config struct {
	Zones  []string       // names of the zones, which are created empty
	Limits backend.Limits // limits of the zones; the default is Everything()
}

// Everything returns the limits of a server that supports all types of backend.Canonical.
func Everything() backend.Limits {
	return backend.Limits{
		Types:      []string{"A", "AAAA", "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV", "TXT"},
		Missing:    map[string]string{"DNAME": "names below it would have to be guarded too", "TLSA": "this webhook does not support it"},
		ApexTypes:  []string{"A", "AAAA", "MX", "NAPTR", "PTR", "SRV", "TXT"},
		Wildcard:   true,
		DefaultTTL: 5 * time.Minute,
		Atomic:     backend.AtomicUnit,
	}
}

// Backend implements backend.Backend in memory. It rejects the same changes as a DNS server.
type Backend struct {
	limits     backend.Limits
	zoneStates batchwrite.ZoneStates[raw]

	mu    sync.Mutex
	zones map[string]*zone
}

var _ backend.Backend = (*Backend)(nil)

// New returns a backend with empty zones. It returns an error if a zone is not a domain name.
func New(c Config) (*Backend, error) {
	b := &Backend{limits: c.Limits, zones: make(map[string]*zone, len(c.Zones))}
	if b.limits.Types == nil {
		b.limits = Everything()
	}
	for _, name := range c.Zones {
		canonical, err := backend.Name(name)
		if err != nil {
			return nil, fmt.Errorf("memory: zone: %w", err)
		}
		b.zones[canonical] = &zone{name: canonical, limits: b.limits, names: map[string][]record{}}
	}
	return b, nil
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.limits }

// List implements backend.Backend. It returns the same slice until the zone changes.
func (b *Backend) List(ctx context.Context, name string) ([]backend.RRset, error) {
	const op = "memory: list"
	b.mu.Lock()
	defer b.mu.Unlock()
	z, err := b.zone(op, name)
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, &backend.Error{Kind: backend.Temporary, Op: op, Zone: name, Err: context.Cause(ctx)}
	}
	return z.list(), nil
}

// Apply implements backend.Backend.
func (b *Backend) Apply(ctx context.Context, name string, changes []backend.Change) error {
	const op = "memory: apply"
	b.mu.Lock()
	defer b.mu.Unlock()
	z, err := b.zone(op, name)
	if err != nil {
		return err
	}
	return batchwrite.Batches[raw]{
		Service: z, Op: op, Zone: name, ZoneState: b.zoneStates.Of(name), Room: batchwrite.Cost{b.limits.MaxBatch},
	}.Apply(ctx, nil, changes)
}

// Put sets an RRset as if another client had written it. It panics if the zone does not exist.
func (b *Backend) Put(name string, r backend.RRset) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.zones[name].set(r.Key, &r)
}

// Remove deletes an RRset as if another client had deleted it. It panics if the zone does not exist.
func (b *Backend) Remove(name string, key backend.Key) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.zones[name].set(key, nil)
}

func (b *Backend) zone(op, name string) (*zone, error) {
	z, ok := b.zones[name]
	if !ok {
		return nil, &backend.Error{Kind: backend.Rejected, Op: op, Zone: name, Err: errors.New("there is no such zone")}
	}
	return z, nil
}
