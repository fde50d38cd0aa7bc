// Package clouddns implements a backend for public and private zones in Google Cloud DNS.
//
// Cloud DNS makes a change completely or not at all. A change fails if a deleted record set differs from the existing one, or if an added
// one exists already. So changes are based on the last listing, many of them are sent in one request, and the records are read again only
// if Cloud DNS rejects it.
package clouddns

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Backend reads and writes the managed zones of one or more projects.
type Backend struct {
	*driver
	service *service
}

type driver = hosted.Backend[managedZone, *recordSet]

var (
	_ backend.Backend   = (*Backend)(nil)
	_ backend.Refresher = (*Backend)(nil)
	_ backend.Closer    = (*Backend)(nil)
)

// New returns a backend; it does no network I/O. observe is called for every request, and retries are logged to log. Both can be nil.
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
	s := &service{config: c, client: client}
	s.Zones = hosted.NewZones(c.ZoneCache, client.zones, s.choose)
	ops := hosted.Ops{List: "clouddns: list", Apply: "clouddns: update"}
	return &Backend{hosted.New(s, ops, limits(c.BatchSize, c.DefaultTTL, s.isPrivate), c.Cache), s}, nil
}

// service implements hosted.Service.
type service struct {
	*hosted.Zones[managedZone, []managedZone] // one list for each project

	config Config
	client *client
}

// Classify implements hosted.Service.
func (s *service) Classify(_ context.Context, err error) (backend.Kind, error) {
	return classify(err).kind(), s.handleZoneError(err)
}

// handleZoneError returns an error about a zone as users should read it. If the zone does not exist, it is searched again next time.
func (s *service) handleZoneError(err error) error {
	if classify(err) == gone {
		s.Forget()
	}
	return explainZoneError(err)
}

// Close implements hosted.Service.
func (s *service) Close() error {
	defer s.client.transport.CloseIdleConnections()
	return s.Zones.Close()
}
