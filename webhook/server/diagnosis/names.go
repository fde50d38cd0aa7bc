package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// names is the result of checkNames.
type names struct {
	problems   []*nameGroup
	others     []Result        // the names that are excluded on purpose, and the number in each state
	isTaken    map[string]bool // the hosts whose rows say that others have them, or that clients do not get them
	arePending bool            // some wait, although nothing stops the webhook
}

// checkNames groups the rows by their causes.
func (s *State) checkNames() (found names) {
	if s.Rows == nil {
		return found
	}
	found.isTaken = map[string]bool{}
	counts, groups := map[status.State]int{}, map[string]*nameGroup{}
	for row := range s.Rows {
		g := s.groupOf(row)
		if g == nil || g.Status == Passed {
			counts[row.State]++
		}
		if g == nil {
			continue
		}
		if row.State == status.LeftAlone || row.State == status.Refused || row.State == status.Unresolvable {
			found.isTaken[row.Host] = true
		}
		found.arePending = found.arePending || row.State == status.Waiting && g.Check == "names" && s.isWorking(g.View)
		key := g.key()
		if first := groups[key]; first == nil {
			groups[key], found.problems = g, append(found.problems, g)
		} else if first.Hosts = append(first.Hosts, g.Hosts...); row.Compare(first.example) < 0 {
			g.Hosts = first.Hosts
			*first = *g
		}
	}
	slices.SortFunc(found.problems, func(a, b *nameGroup) int { return a.example.Compare(b.example) })
	found.problems = slices.DeleteFunc(found.problems, func(g *nameGroup) bool {
		if g.Status == Passed {
			found.others = append(found.others, g.line())
		}
		return g.Status == Passed
	})

	var numbers []string
	for _, state := range status.RowStates() {
		if counts[state] > 0 {
			numbers = append(numbers, fmt.Sprint(counts[state], " ", state.Text()))
		}
	}
	if len(numbers) > 0 && !s.RunsOnCopies {
		found.others = append(found.others, Result{Status: Passed, Check: "names", Message: strings.Join(numbers, ", ")})
	}
	return found
}

// groupOf returns the group of a single row, or nil if there is nothing to say about it.
func (s *State) groupOf(row status.Row) *nameGroup {
	g := &nameGroup{Result: Result{Status: Warning, Check: "names"}, example: row, why: row.Why}
	g.Hosts = []string{cmp.Or(row.Host, row.Object.String())}
	if i := slices.IndexFunc(row.Views, func(v status.RowView) bool { return v.State == row.State }); i >= 0 {
		g.View, g.Zone = row.Views[i].View, row.Views[i].Zone
	}
	cause := s.causeOf(row)
	isRequested := row.Object.Kind != "" && !row.IsFormer && (row.Host != "" || cause.IsCause())
	switch {
	case row.IsFormer && s.RunsOnCopies: // the real external-dns may read objects that the simulated one does not
		return nil
	case row.State == status.Waiting && row.Object.Kind == "" && hasRecords(row): // it is probably unmanaged
		return nil
	case row.State == status.Outside && cause.Kind == finding.Mistake:
		g.why = cause.Reason
	case row.State == status.Outside && (!row.IsProblem || row.Reason == report.OutsideZones && strings.Contains(row.Host, ".")):
		return nil // checkZoneNames counts them for each zone that they miss
	case cause.Kind == finding.Flag, cause.Kind == finding.MissingFlag:
		g.Check, g.why, g.Fix = "flags", cause.Reason, "unless that is intended, change the flag"
	case row.State == status.Failed: // only this is the installation's fault
		g.Status = Failed
	case row.State == status.Waiting && !s.isWorking(g.View) && !problem.IsStopped(s.Health.Problems):
		// The line about the synchronization or the dry run says why it waits, so only the mistakes in its object are news.
		if g.why, g.Fix = s.mistakesIn(row, cause), objectFix; g.why == "" {
			return nil
		}
	case row.IsProblem:
	case cause.Kind.IsExclusion(), row.Reason == report.Doubtful && row.State != status.Published:
		g.Status = Passed
	case row.State == status.Held, row.State == status.Waiting: // the person who runs doctor does not wait for a minute
	case isRequested && (row.State == status.Unasked || row.State == status.Leaving) && !s.DryRun:
	case row.Reason == report.Doubtful:
		g.Status = Passed
	default:
		return nil
	}
	return g
}

func hasRecords(row status.Row) bool {
	return slices.ContainsFunc(row.Views, func(v status.RowView) bool { return len(v.Records) > 0 })
}

// causeOf returns what keeps external-dns from publishing a name of an object, or only some of its records.
func (s *State) causeOf(row status.Row) finding.Finding {
	if s.Facts == nil || row.IsFormer || row.State == status.Dropped || s.Facts.ByRef(row.Object) == nil {
		return finding.Finding{}
	}
	evidence := finding.Reported
	if !hasRecords(row) {
		evidence = finding.Unreported
	}
	return s.Examiner.Why(s.Facts.ByRef(row.Object), row.Host, evidence)
}

// mistakesIn returns what is wrong with the object of a row, whatever the state of its name is.
func (s *State) mistakesIn(row status.Row, cause finding.Finding) (why string) {
	if s.Facts == nil || s.Facts.ByRef(row.Object) == nil || cause.Kind.IsExclusion() {
		return ""
	}
	c := s.Facts.ByRef(row.Object)
	if policy.IsPaused(c) {
		why = c.String() + " is paused by its annotation " + s.Rules.AnnotationKey("webhook-pause")
	}
	for _, f := range append(s.Examiner.Remarks(c), cause) {
		if !f.Kind.IsExclusion() {
			why = view.JoinReasons(why, f.Reason)
		}
	}
	return why
}

// isWorking reports whether the next synchronization should change the names of a view.
func (s *State) isWorking(viewName string) bool {
	waits := func(p problem.Problem) bool {
		return (p.View == "" || p.View == viewName) && slices.Contains(p.Kind.Definition().Names, string(report.Pending))
	}
	return !s.DryRun && s.HasSynchronized() && !slices.ContainsFunc(s.Health.Problems, waits)
}
