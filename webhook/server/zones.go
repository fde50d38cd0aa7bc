package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// zoneLister is a backend that knows the zones of its service.
type zoneLister interface {
	Zones(ctx context.Context) ([]string, error)
}

const (
	zoneListTimeout       = 5 * time.Second // for all backends together
	firstUseRetryInterval = 2 * time.Second
)

// withListedZones returns the configuration with the zones that backends list, for views that have no zones in the file.
func withListedZones(ctx context.Context, f *config.File, backends []backendkind.Opened) (*config.File, error) {
	ctx, cancel := context.WithTimeout(ctx, zoneListTimeout)
	defer cancel()
	complete := *f
	changed := false
	complete.Views = slices.Clone(f.Views)
	for i := range complete.Views {
		v := &complete.Views[i]
		lister, ok := backends[i].Backend.(zoneLister)
		if len(v.Zones) > 0 || v.ZonesFrom != nil || !ok {
			continue
		}
		zones, err := lister.Zones(ctx)
		if err != nil {
			return nil, fmt.Errorf("view %s: the zones it publishes into: %w", v.Name, err)
		}
		if len(zones) == 0 {
			return nil, f.Spelling.Apply(&setting.Error{
				Field: fmt.Sprintf("views[%d].zones", i),
				Want:  "must have zones, because the backend does not list its own",
			})
		}
		v.Zones = zones
		changed = true
	}
	if !changed {
		return f, nil
	}
	return &complete, complete.Validate()
}

// useFirst applies the first configuration. If a service cannot list its zones yet, for example because its container in the same pod
// starts later, useFirst retries in the background. Until then, external-dns gets the status 503.
func (s *Server) useFirst(ctx context.Context, f *config.File) error {
	err := s.Use(ctx, f, reuseBackends)
	backendErr, ok := errors.AsType[*backend.Error](err)
	isTemporary := ok && backendErr.Kind == backend.Temporary
	if !isTemporary {
		return err
	}
	s.log.Warn("waiting for a service before anything is published", "error", err)
	go s.retryFirst(ctx, f, err.Error())
	return nil
}

// retryFirst tries to apply the first configuration until that succeeds or ctx ends. logged is the last error in the log.
func (s *Server) retryFirst(ctx context.Context, f *config.File, logged string) {
	tick := time.NewTicker(firstUseRetryInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		err := s.useIfFirst(ctx, f)
		if err == nil {
			return
		}
		if err.Error() != logged {
			logged = err.Error()
			s.log.Warn("still waiting for a service", "error", err)
		}
	}
}

// useIfFirst applies a configuration, unless a changed file was applied since.
func (s *Server) useIfFirst(ctx context.Context, f *config.File) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Configuration() != nil {
		return nil
	}
	err := s.useLocked(ctx, f, reuseBackends)
	if err == nil {
		s.log.Info("the service responds")
	}
	return err
}
