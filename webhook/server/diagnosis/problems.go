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
	for _, p := range s.Health.Problems { // the causes come before the problems that sum up their effects
		kind, line := p.Kind.Definition(), s.lineOf(p)
		isExplained := false
		for _, group := range names {
			switch {
			case !group.isAffectedBy(p, s.Health.Problems):
			case group.cause == nil && !kind.IsSummary:
				group.cause, line.Hosts = new(len(all)), append(line.Hosts, group.Hosts...)
			case !kind.IsSummary:
			case group.cause != nil:
				isExplained = true
				all[*group.cause].AddAlerts(line.Alerts...)
			default:
				isExplained, group.Check, group.Problem = true, kind.Check, p.Kind
				group.AddAlerts(line.Alerts...)
			}
		}
		cannotList := func(r Result) bool { return r.View == p.View && r.Zone == p.Zone && r.Problem.StopsChanges() }
		if i := slices.IndexFunc(all, cannotList); i >= 0 && p.Kind == problem.ZoneWaits {
			all[i].AddAlerts(line.Alerts...)
		} else if !isExplained {
			all = append(all, line)
		}
	}
	for _, group := range names {
		if group.cause == nil {
			all = append(all, group.line())
		}
	}
	// Without the real external-dns, it is unknown which objects it reads, and so which records it would delete.
	return slices.DeleteFunc(all, func(r Result) bool { return r.Problem == problem.DeletionsRefused && s.RunsOnCopies })
}

// lineOf returns a problem as the table of its kind says.
func (s *State) lineOf(p problem.Problem) Result {
	kind := p.Kind.Definition()
	line := Result{Status: Failed, View: p.View, Zone: p.Zone, Check: kind.Check, Message: p.Message, Fix: p.Fix, Problem: p.Kind}
	if kind.Severity == problem.Warning {
		line.Status = Warning
	}
	line.AddAlerts(kind.Alert)
	if p.Operation != "" {
		line.AddAlerts(problem.RequestAlert)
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

// Text returns the message with the number of names that a problem concerns, the fix, and the alerts.
func (r *Result) Text() string {
	text := r.Message
	add := func(sentence string) {
		if !strings.HasSuffix(text, "?") {
			text = strings.TrimSuffix(text, ".") + "."
		}
		text += " " + sentence
	}
	if r.Problem != "" && !r.Problem.Definition().IsSummary && len(r.Hosts) > 0 {
		add("That concerns " + describe(r.Hosts))
	}
	if r.Fix != "" {
		add("Fix: " + r.Fix)
	}
	if r.Alerts != nil {
		add("Alert: " + strings.Join(r.Alerts, ", "))
	}
	return text
}

// AddAlerts adds those that the line does not have yet.
func (r *Result) AddAlerts(names ...string) {
	for _, name := range names {
		if name != "" && !slices.Contains(r.Alerts, name) {
			r.Alerts = append(slices.Clip(r.Alerts), name)
		}
	}
}
