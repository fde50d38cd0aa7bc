package diagnosis

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

func (s *State) has(kind problem.Kind) bool {
	return slices.ContainsFunc(s.Health.Problems, func(p problem.Problem) bool { return p.Kind == kind })
}

// checkProblems returns a line for each cause: either a problem, or a group of names whose cause is no problem of the webhook.
func (s *State) checkProblems(names []*nameGroup) (all []Result) {
	for _, p := range s.Health.Problems {
		kind, line := p.Kind.Definition(), s.lineOf(p)
		isExplained := false
		for _, group := range names {
			if !group.isAffectedBy(p) {
				continue
			}
			if kind.IsSummary {
				isExplained = true
				group.Check, group.Problem = kind.Check, p.Kind
				group.addAlerts(line.Alerts...)
			} else if strings.Contains(group.why, p.Cause) {
				group.isExplained = true
				line.Hosts = append(line.Hosts, group.Hosts...)
			}
		}
		if len(line.Hosts) > 0 {
			line.Message = strings.TrimSuffix(line.Message, ".") + ". That concerns " + describe(line.Hosts)
		}
		if !isExplained {
			all = append(all, line)
		}
	}
	for _, group := range names {
		// A problem that explains a group has taken its place, and so it gets the alerts that only count its names.
		if i := slices.IndexFunc(all, func(r Result) bool { return slices.Contains(r.Hosts, group.Hosts[0]) }); group.isExplained {
			all[i].addAlerts(group.Alerts...)
		}
	}
	for _, group := range names {
		if !group.isExplained {
			all = append(all, group.line())
		}
	}
	// Without the real external-dns, it is unknown which objects it reads, and so which records it would delete.
	return slices.DeleteFunc(all, func(r Result) bool {
		return r.Problem == problem.DeletionsRefused && s.Knowledge != nil && s.RunsOnCopies
	})
}

// lineOf returns a problem as the table of its kind says.
func (s *State) lineOf(p problem.Problem) Result {
	kind := p.Kind.Definition()
	line := Result{Status: Failed, View: p.View, Zone: p.Zone, Check: kind.Check, Message: p.Message, Fix: p.Fix, Problem: p.Kind}
	if kind.Severity == problem.Warning {
		line.Status = Warning
	}
	line.addAlerts(kind.Alert)
	if p.Operation != "" {
		line.addAlerts(problem.RequestAlert)
	}
	if p.Operation == problem.List && p.Failure != backend.Temporary.String() {
		line.Refusal = p.Failure
	}
	switch {
	case p.Kind == problem.ExternalDNSSilent:
		line.Fix = s.adviceToReadLog()
	case line.Fix == "" && kind.Alert != "":
		line.Fix = "see docs/runbooks/" + kind.Alert + ".md"
	}
	return line
}

func (r *Result) addAlerts(names ...string) {
	for _, name := range names {
		if name != "" && !slices.Contains(r.Alerts, name) {
			r.Alerts = append(r.Alerts, name)
		}
	}
}
