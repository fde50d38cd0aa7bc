package server

import (
	"context"
	"time"
)

// sharedNamesInterval is how often shared names are updated, unless the readiness of a Service changes before.
const sharedNamesInterval = 5 * time.Second

// maintainSharedNames updates the names that several clusters share, until ctx ends.
func (s *Server) maintainSharedNames(ctx context.Context) {
	logged := ""
	for ctx.Err() == nil {
		problem := ""
		err := s.whileLeading(ctx, func(ctx context.Context) error { return s.Current().UpdateSharedNames(ctx) })
		if err != nil && !alreadyLogged(err) {
			problem = err.Error()
		}
		if problem != "" && problem != logged {
			s.log.WarnContext(ctx, "cannot update shared names or heartbeats", "error", problem)
		}
		logged = problem
		select {
		case <-ctx.Done():
		case <-s.readinessChanged:
		case <-time.After(sharedNamesInterval):
		}
	}
}
