package page

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

func (a All) has(matches func(problem.Problem) bool) bool {
	return slices.ContainsFunc(a.Health.Problems, matches)
}

// isFailing reports whether a zone of a backend cannot be read, or accepts no change.
func (a All) isFailing(b view.BackendHealth) bool {
	return b.Broken != "" || a.has(func(p problem.Problem) bool { return p.View == b.View && p.Kind.StopsChanges() })
}

// hasOwnReason reports whether the reason of a row is more than an outage, which a note names once for all rows.
func (a All) hasOwnReason(r status.Row) bool {
	if r.State == status.Published {
		return r.Reason != report.Pending
	}
	return len(r.Views) == 0 || slices.ContainsFunc(r.Views, func(v status.RowView) bool { return v.State == r.State && !a.isInOutage(v) })
}

func (a All) isInOutage(v status.RowView) bool {
	return a.has(func(p problem.Problem) bool {
		if p.Kind == problem.ObjectsUnreadable && v.State == status.Held {
			return true
		}
		stopsZone := p.Kind.StopsChanges() && (p.View == "" || p.View == v.View && p.Zone == v.Zone)
		return stopsZone && (v.State == status.Waiting || v.State == status.Failed && v.Situation != status.Suspicious)
	})
}

// warnings describes the problems of a name's objects that the state of no view shows.
func (e Explanation) warnings() (all []string) {
	for _, r := range e.Problems {
		isShown := r.State != status.Published && slices.ContainsFunc(e.Views, func(n status.Name) bool { return n.State == r.State })
		if text := r.Object.String() + ": " + r.Why; !isShown && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// caveats describes why the explanation may not show the present state.
func (e Explanation) caveats() (all []string) {
	add := func(before, cause, after string) {
		if cause != "" {
			all = append(all, before+cause+after)
		}
	}
	add("", e.Standby, ". Query the leader instead")
	add("the Kubernetes objects may have changed since, and cannot be read: ", e.Unread, "")
	add(cachedReason, e.Cached, "")
	add("", e.Outdated, "")
	if e.FromDNSNames {
		all = append(all, "you may not ask the webhook, so this is the last state that it has written to a DNSName")
	}
	return append(all, e.Notes...)
}

// why returns the reason of a view, without the refusals that are warnings.
func (e Explanation) why(n status.Name) string {
	warnings := strings.Join(e.warnings(), "\n")
	for _, denial := range n.Denied {
		if strings.Contains(warnings, denial.Object.String()+": ") {
			n.Why = strings.TrimPrefix(strings.Replace("; "+n.Why, "; not allowed for "+denial.Object.String()+": "+denial.Why, "", 1), "; ")
		}
	}
	return n.Why
}

// hints returns the hints of a view that are no warnings.
func (e Explanation) hints(n status.Name) []string {
	warnings := strings.Join(e.warnings(), "\n")
	return slices.DeleteFunc(slices.Clone(n.Hints), func(hint string) bool { return strings.Contains(warnings, hint) })
}

// noteMark returns the color of one of Health.Notes.
func (a All) noteMark(note string) string {
	if a.has(func(p problem.Problem) bool { return p.Kind.StopsChanges() && strings.HasPrefix(note, p.Message) }) {
		return bad
	}
	return warning
}
