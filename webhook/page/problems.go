package page

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/status"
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

// hasOwnReason reports whether the reason of a name is more than an outage, which a note names once for all rows.
func (a All) hasOwnReason(n *status.Name) bool {
	return !a.has(func(p problem.Problem) bool {
		if p.Kind == problem.ObjectsUnreadable && n.State == status.Held {
			return true
		}
		stopsZone := p.Kind.StopsChanges() && (p.View == "" || p.View == n.View && p.Zone == n.Zone)
		return stopsZone && (n.State == status.Waiting || n.State == status.Failed && !n.DeletionBlocked)
	})
}

// noteMark returns the color of one of Health.Notes.
func (a All) noteMark(note string) string {
	if a.has(func(p problem.Problem) bool { return p.Kind.StopsChanges() && strings.HasPrefix(note, p.Message) }) {
		return bad
	}
	return warning
}
