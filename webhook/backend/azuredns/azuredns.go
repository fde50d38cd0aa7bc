// Package azuredns implements a backend for zones in Azure DNS and Azure Private DNS.
//
// Both services change one record set in each request and have an ETag for it. A record set is written only if it still has the ETag that
// was read, or still does not exist. Record sets are changed in parallel, but the changes of a unit (a group that belongs together) follow
// the order of backend.Sequence. If one change of a unit fails, its earlier changes are undone.
package azuredns

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Backend reads and writes the zones that one set of credentials can access.
type Backend struct {
	*driver
	service *service
}

// driver implements backend.Backend by calling service.
type driver = hosted.Backend[zoneID, stored]

var (
	_ backend.Backend   = (*Backend)(nil)
	_ backend.Refresher = (*Backend)(nil)
	_ backend.Closer    = (*Backend)(nil)
)

// New returns a backend. It does no network I/O, but reads the files that the configuration names. observe is called for every request to
// Azure.
func New(c Config, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	return NewWithTransport(c, nil, observe, log)
}

// NewWithTransport is like New, but sends all requests through a transport, for example to a fake in simulated time. nil is the default.
func NewWithTransport(c Config, through http.RoundTripper, observe apicall.Observer, log *slog.Logger) (*Backend, error) {
	return open(c, through, observe, log, os.Getenv)
}

func open(c Config, through http.RoundTripper, observe apicall.Observer, log *slog.Logger, getenv func(string) string) (*Backend, error) {
	c = setting.WithDefaults(c.fromEnvironment(getenv))
	if err := c.Validate(); err != nil {
		return nil, err
	}

	transport, err := c.transport()
	if err != nil {
		return nil, err
	}
	if through == nil {
		through = transport
	}
	client, err := c.connect(through, observe)
	if err != nil {
		return nil, err
	}
	client.managesTags = c.Tags

	s := &service{config: c, client: client, transport: transport, log: log}
	s.Zones = hosted.NewZones(c.ZoneCache, s.listZones, s.chooseZone)
	isPrivate := func(zone string) bool { return s.Found(zone).kind == private }
	ops := hosted.Ops{List: "azuredns: list", Read: "azuredns: list", Apply: "azuredns: update"}
	return &Backend{hosted.New(s, ops, c.limits(isPrivate), c.Cache), s}, nil
}

// service implements hosted.Service.
type service struct {
	*hosted.Zones[zoneID, zoneList] // one list for each kind

	config    Config
	client    *client
	transport *clienttls.Transport
	log       *slog.Logger
}

// Classify implements hosted.Service.
func (s *service) Classify(ctx context.Context, err error) (backend.Kind, error) {
	return kindOf(err), explained(ctx, err)
}

// Close implements hosted.Service.
func (s *service) Close() error {
	defer s.transport.CloseIdleConnections()
	return s.Zones.Close()
}

// Read implements hosted.Service. Every write changes ETags, so only the RRsets are compared with the last listing.
func (s *service) Read(ctx context.Context, zone string, last *batchwrite.Content[stored]) (zoneID, *batchwrite.Content[stored], error) {
	began := time.Now()
	z, records, err := s.findAndList(ctx, zone)
	if err != nil {
		return z, nil, err
	}
	c := batchwrite.NewContent[stored](len(records))
	for _, r := range records {
		c.Add(r)
	}
	sameWithTTL := func(a, b backend.RRset) bool { return a.TTL == b.TTL && a.Same(&b) }
	if last != nil && slices.EqualFunc(c.Sets, last.Sets, sameWithTTL) {
		c.Sets = last.Sets // callers recognize an unchanged zone by the same slice
	}
	if s.log != nil {
		s.log.Debug("listed a zone", "zone", z.id, "record_sets", len(records), "took", time.Since(began))
	}
	return z, c, nil
}

// findAndList finds a zone and reads its record sets. If the zone no longer exists, it is searched again, because it can be in another
// resource group.
func (s *service) findAndList(ctx context.Context, zone string) (zoneID, []record, error) {
	const maxAttempts = 2
	for attempt := 1; ; attempt++ {
		z, err := s.Find(ctx, zone)
		if err != nil {
			return z, nil, err
		}
		records, err := s.client.list(ctx, z)
		if !hasStatus(err, http.StatusNotFound) || attempt == maxAttempts {
			return z, records, err
		}
		s.Forget() // makes Find read the lists of zones again
	}
}
