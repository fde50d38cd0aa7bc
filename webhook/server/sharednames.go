package server

import (
	"context"
	"time"
)

// sharedNamesInterval is how often shared names are updated, unless this cluster begins or stops to serve one before.
const sharedNamesInterval = 5 * time.Second

// maintainSharedNames updates the names that several clusters share, until ctx ends.
func (s *Server) maintainSharedNames(ctx context.Context) {
	logged := ""
	startedAt := time.Now()
	for ctx.Err() == nil {
		problem := ""
		err := s.whileLeading(ctx, func(ctx context.Context) error { return s.Current().UpdateSharedNames(ctx) })
		if isStarting := time.Since(startedAt) < sharedNamesInterval; !isStarting && s.cannotElectLeader() {
			err = s.runLimited(ctx, s.Current().UpdateWithoutLeader)
		}
		if err != nil && !alreadyLogged(err) {
			problem = err.Error()
		}
		if problem != "" && problem != logged {
			s.log.WarnContext(ctx, "cannot update shared names or heartbeats", "error", problem)
		}
		logged = problem
		select {
		case <-ctx.Done():
		case <-s.servingChanged:
		case <-time.After(sharedNamesInterval):
		}
	}
}

// cannotElectLeader reports whether this replica may not write, and lacks the API server that would let it or another one do so.
// Applications keep running meanwhile, so the other clusters must not count this one as lost.
func (s *Server) cannotElectLeader() bool {
	if s.leadership.mayWrite() {
		return false
	}
	e := s.leadership.election
	if isStateUnread := e == nil; isStateUnread {
		return true
	}
	hasStartedWithoutObjects := e.Ready() != nil && s.watcher.Synced() != nil // it then takes no part in the election
	return e.Err() != nil || hasStartedWithoutObjects
}
