// Package etcd provides a backend that stores records in etcd, in the SkyDNS layout of CoreDNS's etcd plugin.
//
// Each value of an RRset has its own key (see layout), in the form for which CoreDNS returns exactly that record (see service). Keys of
// other programs are read as tolerantly as in CoreDNS. When an RRset with such keys is changed, they are replaced in the same
// transaction.
//
// Zones are listed from a watched copy, after one linearizable read that returns the current revision. Units of changes are written in
// transactions, which check that the keys have not changed since the revision of that copy.
package etcd

import (
	"context"
	"log/slog"
	"sync"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Backend implements backend.Backend and backend.Closer.
type Backend struct {
	cfg      Config
	log      *slog.Logger
	limits   backend.Limits
	dialer   dialer
	lifetime context.Context
	cancel   context.CancelFunc

	mu    sync.Mutex
	zones map[string]*zone
}

// New returns a backend. It reads the TLS files, to report mistakes immediately, but does not connect. Invalid settings are
// *setting.Error values.
func New(cfg Config, log *slog.Logger) (*Backend, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = setting.WithDefaults(cfg)
	if _, err := cfg.tls(); err != nil {
		return nil, err
	}
	lifetime, cancel := context.WithCancel(context.Background())
	return &Backend{
		cfg: cfg, log: log, limits: limitsOf(cfg), lifetime: lifetime, cancel: cancel,
		dialer: dialer{cfg: cfg, lifetime: lifetime}, zones: map[string]*zone{},
	}, nil
}

// Close stops the watches and closes the connection.
func (b *Backend) Close() error {
	b.cancel()
	b.dialer.drop(b.dialer.current())
	return nil
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.limits }

// List implements backend.Backend. If the zone has not changed, it returns the same slice.
func (b *Backend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	z := b.zone(zone)
	if _, err := b.refresh(ctx, z); err != nil {
		return nil, b.wrap("list", zone, err)
	}
	sets, err := z.rrsets()
	return sets, b.wrap("list", zone, err)
}

// Probe implements backend.Prober.
func (b *Backend) Probe(ctx context.Context, zone string) error {
	_, err := b.refresh(ctx, b.zone(zone))
	return b.wrap("list", zone, err)
}

// Malformed returns the keys below the zone that CoreDNS cannot read, each with the reason. For their names and all names above, CoreDNS
// responds with an error. The result is empty before the first List.
func (b *Backend) Malformed(zone string) []string {
	return b.zone(zone).malformed()
}

func (b *Backend) zone(name string) *zone {
	b.mu.Lock()
	defer b.mu.Unlock()
	z := b.zones[name]
	if z == nil {
		z = newZone(b.lifetime, layout{prefix: b.cfg.Prefix, zone: name, wildcard: b.cfg.WildcardLabel}, b.log)
		b.zones[name] = z
	}
	return z
}

// refresh connects and updates the zone's copy.
func (b *Backend) refresh(ctx context.Context, z *zone) (*conn, error) {
	c, err := b.dialer.get(ctx)
	if err != nil {
		return nil, err
	}
	if err := z.refresh(ctx, c); err != nil {
		if loginFailed(err) {
			b.dialer.drop(c) // the password may have changed; the next call reads it again
		}
		return nil, err
	}
	return c, nil
}
