// Package ownerstore adds ownership records to a DNS service that cannot store TXT records, such as Pi-hole. They are stored elsewhere,
// and are listed with the service's records. So external-dns and the webhook treat the service like any other.
//
// Users of the service do not see these ownership records. So one only applies while its record has the values that we have written.
package ownerstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Service is the backend of a service without TXT records.
type Service interface {
	backend.Backend
	backend.Adjuster
	backend.Refresher
	backend.Expirer
	backend.Postponer
	backend.Closer
	backend.Resumer
	Zones(ctx context.Context) ([]string, error)
}

// readInterval is how soon a List shows what another process has stored, if the service's records are cached, too.
const readInterval = 30 * time.Second

// Backend is a Service with ownership records.
type Backend struct {
	Service
	store    Store
	registry ownership.Registry
	limits   backend.Limits

	mu      sync.Mutex
	data    []byte    // the content of the store when it was last read or written
	entries entries   // data in decoded form
	readAt  time.Time // zero: the next List reads the store
	zones   map[string]*listing
}

// listing is the last List of a zone.
type listing struct {
	ofService []backend.RRset
	result    []backend.RRset // nil after the entries have changed
}

// New returns a backend that keeps the ownership records of a service in a store.
func New(service Service, store Store, registry ownership.Registry) *Backend {
	return &Backend{
		Service: service, store: store, registry: registry, limits: Limits(service.Limits()), entries: entries{}, zones: map[string]*listing{},
	}
}

// IsNeeded reports whether a service with these limits cannot store ownership records.
func IsNeeded(l backend.Limits) bool { return !slices.Contains(l.Types, "TXT") }

// Limits returns the limits of a Backend whose service has these.
func Limits(l backend.Limits) backend.Limits {
	l.Types = slices.Sorted(slices.Values(slices.Concat(l.Types, []string{"TXT"})))
	l.OwnersInCluster, l.SetIDs = true, false
	l.Refuse = func(_ string, r backend.RRset) error {
		if r.Type == "TXT" && !ownership.Noted(r.Type, r.Values) && !slices.ContainsFunc(r.Values, ownership.Sealed) {
			return errors.New("type TXT is not supported: the service does not store it")
		}
		return nil
	}
	return l
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.limits }

// Follows implements backend.AliasFollower.
func (b *Backend) Follows(target string) bool {
	service, isLimited := b.Service.(backend.AliasFollower)
	return !isLimited || service.Follows(target)
}

// List implements backend.Backend. The store is read after the service, and written before it, so no record of ours lacks its entry.
func (b *Backend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	records, err := b.Service.List(ctx, zone)
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.zones[zone]
	switch {
	case last != nil && !isSameSlice(records, last.ofService):
		err = b.edit(ctx, func(e entries) { e.noteManualChanges(last.ofService, records) })
	case last == nil, !b.UsesCache(), time.Since(b.readAt) > readInterval:
		err = b.edit(ctx, func(entries) {})
	}
	if err != nil {
		return nil, &backend.Error{Kind: backend.Temporary, Op: "chain: list", Zone: zone, Err: err}
	}
	if last == nil || last.result == nil || !isSameSlice(records, last.ofService) {
		last = &listing{records, slices.Concat(records, b.entries.ownershipRecords(records))}
		b.zones[zone] = last
	}
	return last.result, nil
}

func isSameSlice(a, b []backend.RRset) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

// Apply implements backend.Backend. If the program is killed at any point, each record that it has written has its entry.
func (b *Backend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if len(changes) == 0 {
		return nil
	}
	ctx = backend.WithCallStart(ctx) // the service then uses the same listing
	if _, err := backend.ListAgain(ctx, b, zone); err != nil {
		return err
	}

	var p plan
	b.mu.Lock()
	err := b.edit(ctx, func(e entries) { p = e.prepare(b.registry, zone, b.zones[zone].ofService, changes, time.Now()) })
	b.mu.Unlock()
	if err != nil {
		return &backend.Error{Kind: backend.Temporary, Op: opApply, Zone: zone, Err: err}
	}
	if len(p.forService) > 0 {
		err = b.Service.Apply(ctx, zone, p.forService)
	}
	if slices.ContainsFunc(backend.Errors(err), func(e *backend.Error) bool { return e.Key == backend.Key{} }) {
		return err
	}
	p.noteFailures(backend.Errors(err))
	b.mu.Lock()
	defer b.mu.Unlock()
	_ = b.edit(ctx, p.complete) // the entries cover the records anyway, and the next List reports a store that fails
	return errors.Join(append(p.refused, err)...)
}

// edit reads the store, and writes it if change modifies an entry. The caller must hold mu.
func (b *Backend) edit(ctx context.Context, change func(entries)) error {
	var data []byte
	var next entries
	err := b.store.Edit(ctx, func(stored []byte) (_ []byte, err error) {
		current := b.entries
		if len(stored) == 0 { // if the store was deleted, this process still knows its content
			stored = b.data
		}
		if !bytes.Equal(stored, b.data) {
			if current, err = decode(stored); err != nil {
				return nil, err
			}
		}
		data, next = stored, maps.Clone(current)
		if change(next); !maps.EqualFunc(current, next, entry.equals) {
			data = encode(next)
		}
		return data, nil
	})
	if err != nil {
		return fmt.Errorf("the ownership records in %s: %w", b.store, err)
	}
	if !bytes.Equal(data, b.data) {
		for _, last := range b.zones {
			last.result = nil
		}
	}
	b.data, b.entries, b.readAt = data, next, time.Now()
	return nil
}

// IsManual implements backend.Witness.
func (b *Backend) IsManual(key backend.Key) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.entries[key].IsManual
}

// Refresh implements backend.Refresher.
func (b *Backend) Refresh(ctx context.Context, zone string, keys []backend.Key) error {
	b.readAgain()
	return b.Service.Refresh(ctx, zone, keys)
}

// Expire implements backend.Expirer.
func (b *Backend) Expire() {
	b.readAgain()
	b.Service.Expire()
}

func (b *Backend) readAgain() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.readAt = time.Time{}
}
