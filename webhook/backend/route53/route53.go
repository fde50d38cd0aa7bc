// Package route53 implements a backend for hosted zones in Amazon Route 53.
//
// To change a record set, a change batch deletes the existing one and creates the new one. Route 53 makes a batch completely or not at all,
// and rejects it if a deleted record set differs from the existing one. So changes of other programs are never overwritten.
package route53

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"

	service "github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
	"github.com/spokedns/spokedns/webhook/backend/listing"
)

// Backend reads and writes hosted zones.
type Backend struct {
	*driver
	forms   forms
	account *account
}

type driver = hosted.Backend[hostedZone, *types.ResourceRecordSet]

var (
	_ backend.Backend   = (*Backend)(nil)
	_ backend.Adjuster  = (*Backend)(nil)
	_ backend.Refresher = (*Backend)(nil)
	_ backend.Closer    = (*Backend)(nil)
)

const opUpdate = "route53: update"

// New returns a backend that does not share its rate limit with other backends. It does no network I/O. Mistakes in the settings are a
// *setting.Error. log can be nil.
func New(c Config, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	return new(Budgets).New(c, observe, log)
}

// New returns a backend that shares the rate limit of its account with the other backends opened from b.
func (b *Budgets) New(c Config, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	c = setting.WithDefaults(c)
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}

	budget := b.limiterFor(c)
	client := clienttls.Follow(func() (*service.Client, error) { return newClient(c, budget, b.Transport, observe) }, c.files()...)
	if _, err := client.Now(); err != nil {
		return nil, err
	}

	a := &account{config: c, client: client, log: log, tags: listing.New[map[string]map[string]string](hosted.DiscoveryTime(c.ZoneCache))}
	a.Zones = hosted.NewZones(c.ZoneCache, a.listZones, a.choose)
	a.forms = forms{c, a.isPrivate}
	ops := hosted.Ops{List: "route53: list", Apply: opUpdate}
	return &Backend{driver: hosted.New(a, ops, limits(a.forms), c.Cache), forms: a.forms, account: a}, nil
}

// Apply implements backend.Backend.
func (b *Backend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if ctx.Err() != nil {
		return &backend.Error{Kind: backend.Temporary, Op: opUpdate, Zone: zone, Err: context.Cause(ctx)}
	}
	return b.driver.Apply(ctx, zone, changes)
}

// account implements hosted.Service for the hosted zones that one set of credentials can access.
type account struct {
	*hosted.Zones[hostedZone, []hostedZone] // a single list

	config Config
	forms  forms
	client *clienttls.Followed[*service.Client]
	log    *slog.Logger
	tags   *listing.Cache[map[string]map[string]string] // tags by zone ID; the cache key is a list of zone IDs

	selected atomic.Pointer[[]string] // the IDs of the zones whose tags FindZones has read
}

// Classify implements hosted.Service. A zone that does not exist is searched again next time.
func (a *account) Classify(_ context.Context, err error) (backend.Kind, error) {
	if isGone(err) {
		a.Forget()
	}
	return kindOf(err), readable(err)
}

// RequestsPerSecond implements hosted.RateLimited.
func (a *account) RequestsPerSecond() float64 { return float64(a.config.RequestsPerSecond) }

// Close implements hosted.Service.
func (a *account) Close() error { return errors.Join(a.tags.Close(), a.Zones.Close()) }
