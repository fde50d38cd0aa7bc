// Package zonecopy provides copies of a backend's zones, in which changes can be made without changing the original.
package zonecopy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
)

// Backend reads each zone of another backend once, and makes all changes in memory.
type Backend struct {
	source   backend.Backend
	adjuster backend.Adjuster // nil if records are stored as they are requested

	mu     sync.Mutex
	zones  map[string]*zone
	unread map[string]error // why zones could not be read
}

type zone struct {
	original []backend.RRset
	current  *memory.Backend
}

// New returns a copy of the zones in another backend.
func New(source backend.Backend) *Backend {
	adjuster, _ := source.(backend.Adjuster)
	return &Backend{source: source, adjuster: adjuster, zones: map[string]*zone{}, unread: map[string]error{}}
}

// Empty returns a copy that assumes empty zones, but has the limits of the other backend. It sends no requests, so it only adjusts
// records like the other backend if that does not forward them to a provider.
func Empty(source backend.Backend) *Backend {
	b := New(empty{source})
	forwardsToProvider := slices.Contains(source.Limits().Attrs, backend.AnyAttr)
	if !forwardsToProvider {
		b.adjuster, _ = source.(backend.Adjuster)
	}
	return b
}

type empty struct{ backend.Backend }

// List implements backend.Backend.
func (empty) List(context.Context, string) ([]backend.RRset, error) { return nil, nil }

// Backend returns the copy as a backend.Backend. It also implements backend.Adjuster if the original does.
func (b *Backend) Backend() backend.Backend {
	if b.adjuster != nil {
		return struct {
			*Backend
			backend.Adjuster
		}{b, b.adjuster}
	}
	return b
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.source.Limits() }

// IsPublic implements backend.Audience.
func (b *Backend) IsPublic(zone string) bool { return backend.IsPublic(b.source, zone) }

// IsManual implements backend.Witness.
func (b *Backend) IsManual(key backend.Key) bool { return backend.IsManual(b.source, key) }

// List implements backend.Backend.
func (b *Backend) List(ctx context.Context, name string) ([]backend.RRset, error) {
	z, err := b.zone(ctx, name)
	if err != nil {
		return nil, err
	}
	return z.current.List(ctx, name)
}

// Apply implements backend.Backend.
func (b *Backend) Apply(ctx context.Context, name string, changes []backend.Change) error {
	z, err := b.zone(ctx, name)
	if err != nil {
		return err
	}
	return z.current.Apply(ctx, name, changes)
}

// Put adds RRsets to the copy of a zone.
func (b *Backend) Put(ctx context.Context, name string, rrsets []backend.RRset) error {
	z, err := b.zone(ctx, name)
	if err != nil {
		return err
	}
	for _, r := range rrsets {
		z.current.Put(name, r)
	}
	return nil
}

// zone returns a zone, and reads it on the first call.
func (b *Backend) zone(ctx context.Context, name string) (*zone, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if z := b.zones[name]; z != nil {
		return z, nil
	}

	original, err := b.source.List(ctx, name)
	b.unread[name] = err
	if err != nil {
		return nil, err
	}

	current, err := memory.New(memory.Config{Zones: []string{name}, Limits: b.source.Limits()})
	if err != nil {
		return nil, err
	}
	for _, r := range original {
		current.Put(name, r)
	}
	z := &zone{original, current}
	b.zones[name] = z
	return z, nil
}

// Names returns the zones that were read.
func (b *Backend) Names() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.zones))
}

// Zones returns the records of all zones: the original ones, and those after the changes. It fails if a zone could not be read.
func (b *Backend) Zones(ctx context.Context) (before, after []backend.RRset, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(b.unread)) {
		if err := b.unread[name]; err != nil {
			return nil, nil, fmt.Errorf("zone %s cannot be read: %w", name, err)
		}
	}
	inChildren := b.keysBelow()
	for name, z := range b.zones {
		current, err := z.current.List(ctx, name)
		if err != nil {
			return nil, nil, err
		}
		before = appendExcept(before, z.original, inChildren[name])
		after = appendExcept(after, current, inChildren[name])
	}
	return before, after, nil
}

// appendExcept appends the records of a zone without those of its children. It keeps delegations, which both zones have.
func appendExcept(all, zone []backend.RRset, inChildren map[backend.Key]bool) []backend.RRset {
	all = slices.Grow(all, len(zone))
	for _, r := range zone {
		if r.Type == "NS" || !inChildren[r.Key] {
			all = append(all, r)
		}
	}
	return all
}

// keysBelow returns for each zone the original records of its child zones, which some backends list in the parent, too.
func (b *Backend) keysBelow() map[string]map[backend.Key]bool {
	byParent := map[string]map[backend.Key]bool{}
	for name, z := range b.zones {
		for parent := dnsname.Parent(name); parent != ""; parent = dnsname.Parent(parent) {
			if b.zones[parent] == nil {
				continue
			}
			if byParent[parent] == nil {
				byParent[parent] = map[backend.Key]bool{}
			}
			for _, r := range z.original {
				byParent[parent][r.Key] = true
			}
		}
	}
	return byParent
}
