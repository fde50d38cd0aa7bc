// Package rfc2136 provides a backend for DNS servers that support dynamic updates, such as BIND, Knot and PowerDNS.
//
// It sends UPDATE messages with prerequisites (RFC 2136) and reads by zone transfer: first the whole zone (AXFR), then only changes
// (IXFR). Messages are signed with TSIG or GSS-TSIG and sent over TCP or TLS.
package rfc2136

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/grant"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/listing"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// Backend implements backend.Backend for the zones of one or several primary servers.
type Backend struct {
	servers  []*server
	replicas int // number of servers that replicate from another one and are not written to
	limits   backend.Limits
	listings *listing.Cache[[]backend.RRset] // listing a large zone over a slow connection takes longer than a call
	lifetime context.Context                 // ends with Close
	cancel   context.CancelFunc
	applied  atomic.Bool // Apply was called. Until then, as in the command plan, no records are copied to excluded servers

	refused sync.Map // by zone; see refusedIn

	mu    sync.Mutex
	zones map[string]*primaries
}

var (
	_ backend.Backend  = (*Backend)(nil)
	_ backend.Closer   = (*Backend)(nil)
	_ backend.Degraded = (*Backend)(nil)
)

// New returns a backend with connections of its own. See Pool.New.
func New(c Config) (*Backend, error) { return new(Pool).New(c) }

// New returns a backend that uses the pool's connections. It reads the configured files and reports mistakes as *setting.Error values. It
// does not connect.
func (p *Pool) New(c Config) (*Backend, error) {
	servers, err := p.open(c)
	if err != nil {
		return nil, err
	}
	b := &Backend{servers: servers, limits: c.Limits(), listings: listing.New[[]backend.RRset](0), zones: map[string]*primaries{}}
	if c.ActiveDirectory != "" {
		b.replicas = len(servers) - 1
	}
	b.lifetime, b.cancel = context.WithCancel(context.Background())
	return b, nil
}

// open returns the servers of a configuration. It does not connect.
func (p *Pool) open(c Config) ([]*server, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	signer, keys, err := c.signature()
	if err != nil {
		return nil, err
	}
	if _, err := c.TLS.config(); err != nil {
		return nil, setting.Under("tls", err)
	}

	memoryLimit := zoneMemoryLimit(grant.Memory())
	var servers []*server
	for _, addr := range c.Servers {
		s := &server{
			addr:          addr,
			signer:        signer,
			tsig:          c.TSIG,
			timeout:       cmp.Or(c.Timeout, defaultTimeout),
			memoryLimit:   memoryLimit,
			retryInterval: 3 * time.Second,
		}
		if c.ActiveDirectory != "" {
			s.unsignedQueries = true
			s.maxContextAge = directoryContextAge
		}
		s.newKey = keys(s)
		s.route = p.routeTo(addr, c, s.timeout)
		s.querier = &querier{server: s}
		if c.TLS.Enabled {
			s.tls = c.TLS.config
		}
		servers = append(servers, s)
	}
	return servers, nil
}

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits {
	l := backend.Limits{
		Missing: map[string]string{
			"DNAME": "names below it would have to be guarded too",
			"SOA":   "the server manages it",
			"TLSA":  "this webhook does not support it; existing records of this type are kept unchanged",
		},
		Wildcard:   true,
		MinTTL:     c.MinTTL,
		DefaultTTL: max(c.MinTTL, cmp.Or(c.DefaultTTL, defaultTTL)),
		MaxText:    31_000, // a message must have space for the old and the new TXT value
		Atomic:     backend.AtomicUnit,
	}
	limitForDirectory(c.ActiveDirectory, &l)
	for _, t := range recordScope().types {
		name := record.TypeName(t)
		if l.Missing[name] != "" {
			continue
		}
		l.Types = append(l.Types, name)
		if name != "CNAME" && name != "NS" {
			l.ApexTypes = append(l.ApexTypes, name)
		}
	}
	return l
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.limits }

// List implements backend.Backend. If the servers' RRsets differ, all values are returned without a TTL, so that the next
// synchronization writes them to all servers. Excluded servers are ignored.
func (b *Backend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	fail := func(err error) error {
		return &backend.Error{Kind: backend.Temporary, Op: opList, Zone: zone, Err: err}
	}
	if ctx.Err() != nil {
		return nil, fail(context.Cause(ctx))
	}
	sets, err := b.listings.Get(ctx, zone, func(ctx context.Context, _ []backend.RRset) ([]backend.RRset, error) {
		return b.primaries(zone).list(ctx)
	})
	if err != nil && !errors.As(err, new(*backend.Error)) { // the error is from waiting for the listing
		err = fail(err)
	}
	return sets, err
}

// Probe implements backend.Prober.
func (b *Backend) Probe(ctx context.Context, zone string) error { return b.primaries(zone).probe(ctx) }

// Apply implements backend.Backend.
func (b *Backend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	b.applied.Store(true)
	doneWriting := b.listings.Writing(zone)
	defer doneWriting()
	return b.refusedIn(zone).Apply(ctx, changes, func(string) string { return "" }, func(due []backend.Change) error {
		units, errs := permittedUnits(b.limits, zone, due)
		sortForRoom(units)
		return errors.Join(append(errs, b.primaries(zone).apply(ctx, units))...)
	})
}

// Close stops listings and attempts to restore servers, and closes the connections that no other backend uses. Apply still works afterwards
// and connects again.
func (b *Backend) Close() error {
	b.cancel()
	_ = b.listings.Close() // it does not fail
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range b.zones {
		for _, s := range p.sessions {
			s.wait()
		}
	}
	for _, s := range b.servers {
		s.route.leave(s)
	}
	return nil
}

func (b *Backend) primaries(zone string) *primaries {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, ok := b.zones[zone]
	if !ok {
		p = &primaries{zone: zone, backend: b, excluded: make([]*exclusion, len(b.servers))}
		for _, s := range b.servers {
			p.sessions = append(p.sessions, newSession(s, zone, recordScope()))
		}
		b.zones[zone] = p
	}
	return p
}
