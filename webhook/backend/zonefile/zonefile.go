// Package zonefile provides a backend for zone files (RFC 1035 §5) of DNS servers that reload changed files automatically.
//
// Zone files are also edited manually, so records that are not changed keep their text. A change replaces only the text of its records.
// The result is parsed, and only written if no other record has changed.
package zonefile

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/listing"
)

// Backend implements backend.Backend for a directory of zone files.
type Backend struct {
	cfg        Config
	limits     backend.Limits
	listings   *listing.Cache[*content] // if a volume hangs, only one goroutine waits for it
	zoneStates batchwrite.ZoneStates[raw]
	known      sync.Map // zone → the last *content that was read or written
}

var (
	_ backend.Backend = (*Backend)(nil)
	_ backend.Closer  = (*Backend)(nil)
)

// New returns a backend. It does not read the zone files. Errors are *setting.Error values about c.
func New(c Config) (*Backend, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	c.Name = cmp.Or(c.Name, defaultName)
	const noCaching = 0 // the lifetime of a listing
	return &Backend{cfg: c, listings: listing.New[*content](noCaching), limits: c.Limits()}, nil
}

// Limits returns what the files can store.
func (Config) Limits() backend.Limits {
	const unsupported = "this webhook does not support it; existing records of this type are kept unchanged"
	return backend.Limits{
		Types:      []string{"A", "AAAA", "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV", "TXT"},
		Missing:    map[string]string{"DNAME": unsupported, "TLSA": unsupported},
		Wildcard:   true,
		DefaultTTL: 5 * time.Minute,
		Atomic:     backend.AtomicBatch,
		Unshared:   "only one webhook can write the files",
	}
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.limits }

// Close implements backend.Closer.
func (b *Backend) Close() error { return b.listings.Close() }

// List implements backend.Backend. It returns the same slice until the file changes.
func (b *Backend) List(ctx context.Context, name string) ([]backend.RRset, error) {
	z := b.zone("file: list", name)
	if ctx.Err() != nil {
		return nil, z.fail(context.Cause(ctx))
	}
	c, err := b.listings.Get(ctx, name, func(ctx context.Context, _ *content) (*content, error) { return z.read(ctx) })
	if err != nil {
		return nil, z.fail(err)
	}
	return c.Sets, nil
}

// Apply implements backend.Backend.
func (b *Backend) Apply(ctx context.Context, name string, changes []backend.Change) error {
	z := b.zone("file: apply", name)
	z.units = make(map[backend.Key]string, len(changes))
	for _, c := range changes {
		z.units[c.Key()] = c.Unit
	}
	doneWriting := b.listings.Writing(name)
	defer doneWriting()
	return batchwrite.Batches[raw]{
		Service: z, Op: z.op, Zone: name, ZoneState: b.zoneStates.Of(name),
	}.Apply(ctx, nil, changes) // without a listing, Batches reads the file itself
}

func (b *Backend) zone(op, name string) *zone {
	return &zone{Backend: b, op: op, name: name, path: filepath.Join(b.cfg.Directory, strings.Replace(b.cfg.Name, "*", name, 1))}
}
