// Package gandi implements a backend for zones in Gandi LiveDNS (https://api.gandi.net/docs/livedns/).
//
// A zone is a domain that uses LiveDNS, or any name below one. LiveDNS stores whole RRsets and has no ETags, serials or transactions. POST
// creates an RRset only if there is none: the response is 409, or 200 if the values are the same. So records are created without reading
// them first. Before records are replaced or deleted, they are read and checked with backend.Decide. Several types of one name are changed
// in one request (PUT of the name), so that a name that becomes an alias always has an answer. The API could also replace a whole domain in
// one request, but that would delete what other programs wrote in the meantime.
//
// This is not completely safe. If another program changes a record between our read and our write, its change is overwritten. That time is
// one round trip if names are read separately (for few changes, and for names that are written as a whole), and up to one Apply if reading
// the whole zone takes fewer requests. Another record at a name that is written as a whole is lost if it is created within that round trip.
//
// The client is our own, based on apicall.Client. github.com/go-gandi/go-gandi creates an http.Client for each request, so requests cannot
// be rate-limited, retried, counted or canceled, and it keeps only the message of an error.
package gandi

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
	"github.com/spokedns/spokedns/webhook/backend/listing"
)

// Backend reads and writes the domains of one account or organization.
type Backend struct {
	*driver
	account *account
}

type driver = hosted.Backend[string, record]

var (
	_ backend.Backend   = (*Backend)(nil)
	_ backend.Refresher = (*Backend)(nil)
	_ backend.Closer    = (*Backend)(nil)
)

// New returns a backend; it does no network I/O. observe is called for every request and can be nil. Errors are a *setting.Error about c.
func New(c Config, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	return NewWithTransport(c, nil, observe, log)
}

// NewWithTransport is like New, but sends all requests through a transport, for example to a fake in simulated time. nil is the default.
func NewWithTransport(c Config, through http.RoundTripper, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	c = setting.WithDefaults(c)
	client, err := newClient(c, through, observe, log)
	if err != nil {
		return nil, err
	}
	a := &account{
		client:  client,
		limits:  limits(c.DefaultTTL),
		domains: listing.New[string](c.ZoneCache),
		traffic: trafficByDomain{all: map[string]*traffic{}},
	}
	return &Backend{hosted.New(a, hosted.Ops{List: "gandi: list", Apply: "gandi: apply"}, a.limits, c.Cache), a}, nil
}

// account implements hosted.Service. A zone is identified by the domain that contains it.
type account struct {
	client  *client
	limits  backend.Limits
	domains *listing.Cache[string] // by zone
	traffic trafficByDomain
	states  batchwrite.ZoneStates[record] // by domain, so that there is one Apply at a time in each
}

// Classify implements hosted.Service.
func (a *account) Classify(_ context.Context, err error) (backend.Kind, error) {
	return kindOf(err), err
}

// RequestsPerSecond implements hosted.RateLimited.
func (a *account) RequestsPerSecond() float64 { return float64(a.client.limiter.Limit()) }

// Close implements hosted.Service.
func (a *account) Close() error {
	defer a.client.http.CloseIdleConnections()
	return a.domains.Close()
}

// forgetIfGone makes the next Find search for the domain of a zone again if the domain does not exist.
func (a *account) forgetIfGone(zone string, err error) {
	if status(err) == http.StatusNotFound {
		a.domains.Changed(zone)
	}
}
