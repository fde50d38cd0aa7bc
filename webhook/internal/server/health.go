package server

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/health"
	"github.com/spokedns/spokedns/webhook/internal/server/ready"
	"github.com/spokedns/spokedns/webhook/view"
)

// updateHealthChecks starts and stops what the rules and targets of a configuration require: health checks of addresses, and watching which
// Services have ready endpoints. A run on copies has neither, and shows all names as they are published.
func (s *Server) updateHealthChecks(f *config.File) error {
	if s.copies != nil {
		return nil
	}
	if err := s.targets.Use(s.background, s.withCurrentAddresses(f.Targets)); err != nil {
		return err
	}

	needed := f.Policy().Readies()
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
	notify(s.readinessChanged)
	s.watcher.Stir()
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

// addressMoves implements Moves of view.Config.
func (s *Server) addressMoves(target string) view.Moves {
	if s.objectTargets.Has(target) {
		return s.objectMoves(target)
	}
	if !s.targets.Has(target) {
		return s.sites.moves(target)
	}
	healthy := func(f family) view.Move {
		return view.Move{Choose: func(existing []string, ttl time.Duration) []string {
			return s.targets.Choose(target, f == ipv4, existing, ttl)
		}}
	}
	return view.Moves{V4: healthy(ipv4), V6: healthy(ipv6)}
}
