package server

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/server/ready"
)

// updateReadinessWatch starts or stops watching which Services have ready endpoints. A run on copies shows all names as they are published.
func (s *Server) updateReadinessWatch(f *config.File) error {
	needed := s.copies == nil && f.Policy().NeedsReadyEndpoints()
	running := s.stopReadyServices != nil
	switch {
	case running && !needed:
		s.readyServices.Store(nil)
		s.stopReadyServices()
		s.stopReadyServices = nil
	case needed && !running && s.cluster != nil:
		services, err := ready.New(s.cluster, s.log, s.signalReadiness)
		if err != nil {
			return err
		}
		var ctx context.Context
		ctx, s.stopReadyServices = context.WithCancel(s.background)
		s.readyServices.Store(services)
		go services.Run(ctx)
	}
	return nil
}

// signalReadiness updates shared names at once, and starts a synchronization of external-dns.
func (s *Server) signalReadiness() {
	sleep.Wake(s.servingChanged)
	s.watcher.Stir() // wakes the waiting request of external-dns
}

// endpointHealth implements Ready of view.Config.
func (s *Server) endpointHealth(c *claim.Claim, host string, ttl time.Duration) health.State {
	if services := s.readyServices.Load(); services != nil {
		return services.State(c, host, ttl)
	}
	return health.Unknown
}

// endpointsUnknown implements ReadyUnknown of view.Config.
func (s *Server) endpointsUnknown() string {
	if services := s.readyServices.Load(); services != nil {
		return services.Unknown()
	}
	return ""
}
