package server

import (
	"context"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/healthcheck"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// Network replaces the connections of a Server to DNS services and to the addresses that it checks.
type Network struct {
	Backend func(config.View) backend.Backend
	Dial    healthcheck.Dial
	Lookup  resolver.Lookup
	// IdleWaitPerRecord overrides idleWaitPerRecord, so that a test with a few records gets the long idle wait of a large cluster.
	IdleWaitPerRecord time.Duration
}

// StartOn starts a new Server like Run, but without sockets, so that it can run in simulated time. It returns the handler for the requests
// of external-dns. After ctx has ended, the caller calls stop.
func (s *Server) StartOn(ctx context.Context, network Network, f *config.File) (protocol http.Handler, stop func(), err error) {
	s.opener.Replace = network.Backend
	s.targets.Checks.Dial, s.targets.Hosts.Lookup = network.Dial, network.Lookup
	s.idleWaitPerRecord = network.IdleWaitPerRecord
	const noPagesAddress, noPassword = "", ""
	stop, err = s.start(ctx, f, nil, noPagesAddress)
	if err != nil {
		return nil, nil, err
	}
	return s.protocolHandler(ctx, f.Server, noPassword), stop, nil
}

// Gather returns what a Server of StartOn would serve at /metrics.
func (s *Server) Gather() ([]*dto.MetricFamily, error) { return s.gatherInScope() }

// Observer returns the function to which the backend of a view reports its requests.
func (s *Server) Observer(v config.View) apicall.Observer {
	return s.metrics.API(v.Name, v.Backend.Kind)
}
