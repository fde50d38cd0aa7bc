// Package chain provides a backend for zones of another external-dns webhook provider, over HTTP or a Unix socket. The other webhook can be
// a provider's sidecar, external-dns itself with --webhook-server and any in-tree provider, or another spokedns webhook.
//
// The protocol has no conditional writes, and a request is accepted or rejected as a whole. So this package lists the records before
// and after each write, compares each change with them, and identifies the record that caused an error response.
package chain

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/dnsname/suffix"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
	"github.com/spokedns/spokedns/webhook/backend/listing"
)

// filterLifetime is how long a domain filter is used. external-dns requests it only at startup.
const filterLifetime = 5 * time.Minute

// allZones is the key of the cached listings, which contain all zones of the other webhook.
const allZones = ""

// Backend implements backend.Backend with another webhook.
type Backend struct {
	config  Config
	limits  backend.Limits
	client  *client
	log     *slog.Logger
	filters *listing.Cache[*filter]
	records *listing.Cache[content] // runs one listing for all callers; see recentListing

	peer        *peer
	background  *background
	lastListing atomic.Pointer[listResult]
	stored      storedForms
	listedTypes sync.Map // has the record types that any listing has contained

	// The following are protected by peer.applying.
	pace     pace
	lag      time.Duration // the longest time that an accepted change has needed to appear in a listing
	spelling spelling      // how the provider expects existing TXT values to be quoted, learned from earlier requests

	mu    sync.Mutex
	zones map[string]*zone
}

// zone is the state of one zone.
type zone struct {
	failed     backoff.Units
	attempts   attempts
	repairing  map[string]*repair // by unit (changes that are made together); protected by peer.applying
	rejections *rejectionStore    // units that were rejected even after deleteFirst
}

var (
	_ backend.Backend       = (*Backend)(nil)
	_ backend.Adjuster      = (*Backend)(nil)
	_ backend.Refresher     = (*Backend)(nil)
	_ backend.Expirer       = (*Backend)(nil)
	_ backend.Postponer     = (*Backend)(nil)
	_ backend.AliasFollower = (*Backend)(nil)
	_ backend.Closer        = (*Backend)(nil)
	_ backend.Resumer       = (*Backend)(nil)
)

// New returns a backend. It reads the TLS files and does no network I/O.
func New(c Config, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	return new(Peers).New(c, observe, log)
}

// New is like the function New, but the backend does not send a request while another backend of p writes to the same webhook.
func (p *Peers) New(c Config, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("chain: %w", err)
	}
	c = c.withDefaults()
	client, err := newClient(c, p, observe)
	if err != nil {
		return nil, fmt.Errorf("chain: %w", err)
	}
	return &Backend{
		config: c, limits: limits(c), client: client, log: log,
		filters: listing.New[*filter](filterLifetime), records: listing.New[content](0), zones: map[string]*zone{},
		peer: p.get(c.URL), background: newBackground(), pace: newPace(c.Timeout),
	}, nil
}

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits { return limits(c.withDefaults()) }

// limits returns the limits of the protocol. Adjust determines what the other webhook supports.
func limits(c Config) backend.Limits {
	const notSupported = "it is not supported by this backend"
	missing := map[string]string{"DNAME": notSupported, "TLSA": notSupported}
	whyMissing := c.service() + " only stores " + strings.Join(c.Types, ", ")
	for _, typ := range allTypes() {
		missing[typ] = whyMissing
	}
	for _, typ := range c.Types {
		delete(missing, typ)
	}
	var apexTypes []string
	if c.Provider == "cloudflare" || c.Provider == "pdns" { // the first flattens a CNAME, and the second writes an ALIAS
		apexTypes = slices.DeleteFunc(slices.Clone(c.Types), func(typ string) bool { return typ == "NS" })
	}
	return backend.Limits{
		ApexTypes: apexTypes,
		Types:     c.Types,
		Missing:   missing,
		Wildcard:  c.Provider != "pihole",
		SetIDs:    true,
		Attrs:     []string{backend.AnyAttr},
		Atomic:    backend.AtomicRRset,
		Unshared:  "the protocol of external-dns's webhooks has no conditional changes, so the records of a cluster could be lost",
	}
}

// Limits implements backend.Backend.
func (b *Backend) Limits() backend.Limits { return b.limits }

// Follows implements backend.AliasFollower. Pi-hole only follows a CNAME to its own records. It also has some that it does not list, such
// as those of DHCP, but not below the domain of a registry.
func (b *Backend) Follows(target string) bool {
	last := b.lastListing.Load()
	if b.config.Provider != "pihole" || last == nil || last.err != nil {
		return true
	}
	_, isListed := slices.BinarySearchFunc(last.sets, target, func(r backend.RRset, name string) int { return strings.Compare(r.Name, name) })
	return isListed || !suffix.IsPublic(target[strings.LastIndex(target, ".")+1:]) || backend.InZone(target, "home.arpa")
}

// op returns the name of an operation in errors.
func (b *Backend) op(name string) string { return b.config.Title() + ": " + name }

// Close implements backend.Closer.
func (b *Backend) Close() error {
	b.background.close()
	_ = b.filters.Close() // both always return nil
	_ = b.records.Close()
	b.client.http.CloseIdleConnections()
	return nil
}

// Zones returns the zones in the other webhook's domain filter, sorted. The error is Temporary if there is no response yet, and Rejected
// if the filter does not contain zones.
func (b *Backend) Zones(ctx context.Context) ([]string, error) {
	op := b.op("negotiate")
	b.filters.Changed(allZones) // discards the cached filter
	f, err := b.filter(ctx)
	if err != nil {
		return nil, &backend.Error{Kind: kindOf(err), Op: op, Err: err}
	}
	zones, err := f.zones()
	if err != nil {
		return nil, &backend.Error{Kind: backend.Rejected, Op: op, Err: err}
	}
	return zones, nil
}

// filter returns the other webhook's domain filter.
func (b *Backend) filter(ctx context.Context) (*filter, error) {
	return b.filters.Get(ctx, allZones, func(ctx context.Context, _ *filter) (*filter, error) {
		f, err := b.client.negotiate(ctx)
		return f, b.unreachable(err)
	})
}

// filterFor returns the domain filter if it includes the zone. If a cached filter does not, it is requested again.
func (b *Backend) filterFor(ctx context.Context, op, zone string) (*filter, error) {
	_, wasCached := b.filters.Last(allZones)
	f, err := b.filter(ctx)
	if err == nil && wasCached && f.checkZone(zone) != nil {
		b.filters.Changed(allZones) // discards the cached filter, because the zone may have been added since
		f, err = b.filter(ctx)
	}
	if err != nil {
		return nil, &backend.Error{Kind: kindOf(err), Op: op, Zone: zone, Err: err}
	}
	if err := f.checkZone(zone); err != nil {
		return nil, &backend.Error{Kind: backend.Rejected, Op: op, Zone: zone, Err: err}
	}
	return f, nil
}

func (b *Backend) zoneState(name string) *zone {
	b.mu.Lock()
	defer b.mu.Unlock()
	z := b.zones[name]
	if z == nil {
		z = &zone{repairing: map[string]*repair{}, rejections: newRejectionStore()}
		z.failed.LongestDelayAfter = longestDelayAfter
		z.failed.Recoveries = &b.peer.recoveries
		b.zones[name] = z
	}
	return z
}
