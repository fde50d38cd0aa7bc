package diagnosis

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

const objectFix = "correct the object"

// nameGroup is the rows that have the same cause. Its Result has no message yet.
type nameGroup struct {
	Result
	example status.Row
	why     string // the cause, as the example has it
	cause   *int   // the index of the line of the problem that is the cause, if any
}

// place matches where a reason applies: in which views, and to which ownership record.
var place = regexp.MustCompile(`^view [^:]+: |ownership record \S+`)

// key returns what the rows of a group have in common. It is the same for "a.org is paused" and "view b: b.org is paused".
func (g *nameGroup) key() string {
	row := g.example
	reasons := strings.Split(strings.NewReplacer(row.Object.String(), "", cmp.Or(row.Host, "\x00"), "").Replace(g.why), "; ")
	for i := range reasons {
		reasons[i] = place.ReplaceAllString(reasons[i], "")
	}
	slices.Sort(reasons)
	return fmt.Sprint(g.Status, g.reason(), slices.Compact(reasons))
}

// reason returns the reason that belongs to the state of the names, or otherwise that of the example's Event. A name without an object has
// no Event, and the most important Event can be about another view than the state.
func (g *nameGroup) reason() report.Reason {
	switch g.example.State {
	case status.Waiting:
		return report.Pending
	case status.Failed:
		return report.Failed
	case status.Held:
		return report.Held
	case status.Refused:
		return report.Refused
	case status.LeftAlone:
		return report.LeftAlone
	case status.Unresolvable:
		return report.Unresolvable
	default:
		return g.example.Reason
	}
}

// isAffectedBy reports whether the names are in a state that a problem causes, or sums up.
func (g *nameGroup) isAffectedBy(p problem.Problem, all []problem.Problem) bool {
	kind := p.Kind.Definition()
	isReason := func(reason string) bool { // a problem is not the cause if the state has another one
		return reason == string(g.reason()) || kind.IsSummary && reason == string(g.example.Reason)
	}
	isHere := func(p problem.Problem) bool {
		in := g.example.In(p.View)
		return p.View == "" || in != nil && (p.Zone == "" || p.Zone == in.Zone)
	}
	stopsHere := func(p problem.Problem) bool { return p.Kind.StopsChanges() && isHere(p) }
	// One zone can stop the synchronization of all.
	isReached := isHere(p) || g.example.State == status.Waiting && p.Kind.StopsChanges() && !slices.ContainsFunc(all, stopsHere)
	return g.Fix == "" && isReached && slices.ContainsFunc(kind.Names, isReason) && strings.Contains(g.why, p.Cause)
}

// line returns the result with its message and its fix.
func (g *nameGroup) line() Result {
	row, line := g.example, g.Result
	slices.Sort(line.Hosts)
	line.Hosts = slices.Compact(line.Hosts)
	subject := cmp.Or(row.Host, row.Object.String())
	if row.Host != "" && row.Object.Kind != "" && !strings.Contains(g.why, row.Object.String()) {
		subject += " of " + row.Object.String()
	}
	if len(line.Hosts) > 1 {
		subject = fmt.Sprintf("%d names, such as %s", len(line.Hosts), subject)
	}
	if line.Message = subject + ": " + g.why; line.Fix == "" && line.Status != Passed && row.State != status.Published {
		line.Message = subject + ": " + row.State.Text() + ": " + g.why
	}
	switch {
	case line.Status == Passed || line.Fix != "":
	case row.Host == "" || row.State == status.Outside || strings.Contains(row.Host, "/"): // explain cannot say more
		line.Fix = objectFix
	default:
		line.Fix = adviceToExplain(row.Host)
	}
	return line
}

func adviceToExplain(host string) string {
	return "`spokedns explain " + shell.Quote(host) + "` has the details"
}

// describe returns the number of different names, and an example.
func describe(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) == 1 {
		return "1 name, " + names[0]
	}
	return fmt.Sprintf("%d names, such as %s", len(names), names[0])
}
