package server

import (
	"context"
	"log/slog"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/server/resolver"
	"github.com/spokedns/spokedns/webhook/server/zonecopy"
)

// Originals are the zones that are copied. The zero value selects the zones of the backends.
type Originals struct {
	Delays    bool            // keep names as long as the configuration says; otherwise the final result is reached at once
	Empty     bool            // assume empty zones, and do not read those of the backends
	OfCluster bool            // the objects are those of a real cluster, whose identity can be compared with heartbeats
	Lookup    resolver.Lookup // replaces the lookups of host names; nil: they are made
	Earlier   *Server         // another run on copies of the same views, whose result is copied
}

// zoneCopies has the copies that are changed instead of the zones.
type zoneCopies struct {
	Originals
	byBackend map[backend.Backend]*zonecopy.Backend // keyed by the original backend, which another configuration can reuse
}

// backendFor returns the backend that a view writes to: a copy of b, or b itself without copies.
func (c *zoneCopies) backendFor(view int, b backend.Backend) backend.Backend {
	switch {
	case c == nil:
		return b
	case c.byBackend[b] != nil: // already copied
	case c.Earlier != nil:
		c.byBackend[b] = zonecopy.New(c.Earlier.ZoneCopy(view).Backend())
	case c.Empty:
		c.byBackend[b] = zonecopy.Empty(b)
	default:
		c.byBackend[b] = zonecopy.New(b)
	}
	return c.byBackend[b].Backend()
}

// NewOnCopies returns a Server that only changes copies of the zones. Its background work ends with ctx.
func NewOnCopies(
	ctx context.Context, in *commandline.Invocation, f *config.File, api *rest.Config, log *slog.Logger, zones Originals,
) (*Server, error) {
	s, err := New(in, f, api, log, new(slog.LevelVar))
	if err != nil {
		return nil, err
	}
	s.background = ctx
	s.opener.AssumeEmpty = zones.Empty || zones.Earlier != nil
	s.copies = &zoneCopies{Originals: zones, byBackend: map[backend.Backend]*zonecopy.Backend{}}
	s.targets.SkipsChecks, s.targets.Hosts.IsDirect = true, true
	if zones.Lookup != nil {
		s.targets.Hosts.Lookup = zones.Lookup
	}
	return s, nil
}

// ZoneCopy returns the copy of a view's zones. view is its index in the configuration.
func (s *Server) ZoneCopy(view int) *zonecopy.Backend {
	return s.copies.byBackend[s.backends[view].Backend]
}

// Backend returns the backend of a view. view is its index in the configuration.
func (s *Server) Backend(view int) backend.Backend { return s.backends[view].Backend }

// WriteZones ends the run on copies: from now on, the zones themselves are changed.
func (s *Server) WriteZones(ctx context.Context) error {
	s.copies, s.isCommand = nil, true
	return s.Use(ctx, s.Configuration(), reopenBackends)
}

// Watcher returns the watcher of Kubernetes objects, or nil without an API server.
func (s *Server) Watcher() *watch.Watcher { return s.watcher }
