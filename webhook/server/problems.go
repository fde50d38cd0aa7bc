package server

import (
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// Problems returns everything that is wrong with this replica now, the most urgent first.
func (s *Server) Problems() []problem.Problem { return s.scope().problems(s.allProblems()) }

// allProblems also returns those that a standby leaves to the leader.
func (s *Server) allProblems() []problem.Problem {
	all := slices.Concat(s.objectProblems(), s.activity.problems(time.Now()))
	if p := s.Current().Provider(); p != nil {
		isExplained := len(all) > 0
		for _, found := range p.Problems() {
			if found.Kind != problem.SynchronizationFails || !isExplained {
				all = append(all, found)
			}
		}
	}

	all = slices.Concat(all, s.sites.Problems(), s.targets.Problems(), s.certificates.problems(time.Now()),
		problemsOf(problem.EndpointsUnknown, s.endpointsUnknown()))
	if reloader := s.reloader.Load(); reloader != nil {
		if err := reloader.Err(); err != nil {
			all = append(all, problemsOf(problem.ConfigurationRefused, "the webhook still uses its previous configuration: "+err.Error())...)
		}
	}
	return problem.Sorted(all)
}

// problemsOf returns a problem of all views for each message that is not empty. The names that it affects repeat the message.
func problemsOf(kind problem.Kind, messages ...string) (all []problem.Problem) {
	for _, message := range messages {
		if message != "" {
			all = append(all, problem.Problem{Kind: kind, Message: message, Cause: message})
		}
	}
	return all
}

// objectProblems returns why the webhook misses changes of objects. A kind that it may not read only counts if external-dns reads it.
func (s *Server) objectProblems() (all []problem.Problem) {
	f := s.Configuration()
	if s.watcher == nil || f == nil {
		return nil
	}
	for _, status := range s.watcher.Status() {
		_, wasRead := s.readResources.Load(status.Resource)
		source := claim.Source(status.Kind)
		switch isSource := slices.Contains(f.Filters.Sources, source); {
		case status.State == watch.Synced:
			s.readResources.Store(status.Resource, nil)
		case status.State == watch.Unreachable:
			message := "nothing is changed, because the API server cannot be read: " + status.Reason
			return []problem.Problem{{Kind: problem.ObjectsUnreadable, Message: message, Fix: "check the API server, and the credentials for it"}}
		case status.State == watch.Forbidden && (wasRead || isSource):
			all = append(all, problem.Problem{
				Kind:    problem.ObjectsUnreadable,
				Message: fmt.Sprintf("changes of %s are not published, because a permission is missing: %s", status.Resource, status.Reason),
				Fix:     "allow the webhook to get, list and watch " + status.Resource + ". " + diagnosis.RestoreRoles,
			})
		case status.State == watch.Absent && isSource && !s.readyz.synchronized.Load():
			all = append(all, problem.Problem{
				Kind: problem.ObjectsUnreadable, Message: "the cluster has no CRD for " + status.Resource + ", so external-dns exits",
				Fix: "install the CRD (docs/install.md#crds), or remove the source " + source,
			})
		}
	}
	return all
}
