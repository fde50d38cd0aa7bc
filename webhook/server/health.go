package server

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/server/ready"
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
	return s.updateReadinessWatch(f)
}

// updateReadinessWatch starts or stops watching which Services have ready endpoints.
func (s *Server) updateReadinessWatch(f *config.File) error {
	needed := f.Policy().NeedsReadyEndpoints()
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
	notify(s.servingChanged)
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

// addressMoves implements Moves of view.Config: it returns how a failover changes the records of a target.
func (s *Server) addressMoves(target string) view.Moves {
	switch settings := s.targetsFile.Load().Targets[target]; {
	case settings.IsCombined():
		return s.combined.Moves(target)
	case settings.WANIP != nil:
		return s.sites.moves(target)
	case s.objectTargets.Has(target):
		return s.objectMoves(target)
	case s.targets.Has(target):
		return s.movesToHealthyAddresses(target)
	}
	return view.Moves{}
}

// movesToHealthyAddresses returns the Moves of a target with static addresses and a health check.
func (s *Server) movesToHealthyAddresses(target string) view.Moves {
	healthy := func(f family) view.Move {
		return view.Move{Choose: func(existing []string, ttl time.Duration) []string {
			return s.targets.Choose(target, f == ipv4, existing, ttl)
		}}
	}
	return view.Moves{V4: healthy(ipv4), V6: healthy(ipv6)}
}
