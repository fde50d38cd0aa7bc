package server

import (
	"context"
	"log/slog"
	"slices"

	dto "github.com/prometheus/client_model/go"

	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// scope is the views about which a replica reports. A standby decides about all views, but only knows the leader's state as far as its
// local views need it. So it leaves the problems, gauges and warnings of the other views to the leader.
type scope struct {
	isStandby  bool
	localViews []string // only set on standby
}

// scope returns the current scope of this replica.
func (s *Server) scope() scope {
	f := s.Configuration()
	if f == nil || s.leadership.election == nil || s.leadership.mayWrite() || s.cannotElectLeader() {
		return scope{}
	}
	limited := scope{isStandby: true}
	for _, v := range f.Views {
		if backendkind.IsLocal(v) {
			limited.localViews = append(limited.localViews, v.Name)
		}
	}
	return limited
}

func (s scope) has(view string) bool { return !s.isStandby || slices.Contains(s.localViews, view) }

// hasProblemsOf reports whether problems returns those that stop a view, or all views if that is "".
func (s scope) hasProblemsOf(view string) bool {
	return s.has(view) || view == "" && len(s.localViews) > 0
}

// problems returns those within the scope.
func (s scope) problems(all []problem.Problem) (own []problem.Problem) {
	if !s.isStandby {
		return all
	}
	for _, p := range all {
		if p.Kind == problem.ExternalDNSSilent { // its own alert only watches the leader
			p.Kind = problem.SynchronizationFails
		}
		isOfSettings := p.View == "" && !p.Kind.StopsChanges()
		isOfLeader := p.View == "" && p.Kind == problem.EditSelectsNothing // a user may have confirmed the edit there
		if !isOfLeader && (isOfSettings || s.hasProblemsOf(p.View)) {
			own = append(own, p)
		}
	}
	return own
}

// gatherInScope returns the metrics without the gauges of views outside the scope.
func (s *Server) gatherInScope() ([]*dto.MetricFamily, error) {
	families, err := s.registry.Gather()
	scope := s.scope()
	isOutside := func(l *dto.LabelPair) bool {
		return l.GetName() == "view" && l.GetValue() != "" && !scope.has(l.GetValue())
	}
	for _, family := range families {
		if family.GetType() == dto.MetricType_GAUGE {
			family.Metric = slices.DeleteFunc(family.Metric, func(m *dto.Metric) bool { return slices.ContainsFunc(m.GetLabel(), isOutside) })
		}
	}
	return slices.DeleteFunc(families, func(family *dto.MetricFamily) bool { return len(family.GetMetric()) == 0 }), err
}

// scopedLog is a slog.Handler that lowers warnings about views outside the scope to the level debug. It only sees the attributes of
// each call, and not those of With.
type scopedLog struct {
	slog.Handler
	scope func() scope
}

// Handle implements slog.Handler.
func (h scopedLog) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		for attr := range r.Attrs {
			if attr.Key == "view" && !h.scope().has(attr.Value.String()) {
				r.Level = slog.LevelDebug
			}
		}
		if !h.Enabled(ctx, r.Level) {
			return nil
		}
	}
	return h.Handler.Handle(ctx, r)
}
