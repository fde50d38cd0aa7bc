package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// ReportedStates returns the states of names that doctor reports, with examples.
func ReportedStates() []status.State {
	return []status.State{status.Failed, status.Refused, status.Held, status.LeftAlone, status.Waiting, status.Leaving}
}

func (s *State) checkConfiguration() (all []Result) {
	for _, p := range s.Health.Problems {
		if p.Kind == problem.ConfigurationRefused {
			all = append(all, Result{
				Status: Failed, Check: "config", Message: p.Message, Fix: "correct the configuration, or revert its last change",
			})
		}
	}
	if s.DryRun {
		all = append(all, Result{
			Status: Warning, Check: "config", Message: "this is a dry run, so the webhook changes no record",
			Fix: "unless that is intended, remove dryRun (in the chart: webhook.config.dryRun) or --dry-run",
		})
	}
	return all
}

func (s *State) checkZones() (all []Result) {
	for _, z := range s.Zones {
		r := Result{Status: Passed, View: z.View, Zone: z.Zone, Check: "zone", Message: "the running webhook reads it"}
		switch {
		case z.Error != "":
			r.Status, r.Refusal = Failed, z.Refusal
			r.Message = "for the running webhook, it is " + z.Since + ": " + z.Error
			r.Fix = "see the check access. If that passes and this lasts, restart the pod, which may have former credentials"
		case z.Waits != "":
			r.Status = Warning
			r.Message = "nothing is published in it: " + z.Waits
			r.Fix = "see " + runbook("SpokednsZonesWait")
		case s.cannotList() || s.LastListing.IsZero():
			continue // no problem of this zone is known, but nothing shows that it is read either
		}
		all = append(all, r)
	}
	return all
}

func isUnavailable(z view.ZoneHealth) bool { return z.Error != "" || z.Waits != "" }

// hasUnexplainedWait reports whether names are pending, although no other check gives a reason for that.
func (s *State) hasUnexplainedWait() bool {
	isStopped := s.DryRun || !s.hasSynchronized() || s.cannotList() || slices.ContainsFunc(s.Zones, isUnavailable)
	return s.Counts[status.Waiting] > 0 && !isStopped
}

// checkNames returns lines about blocked deletions and about names with problems. One last line counts the names in all other
// states, except those that external-dns does not request: checkDoubtful reports them, unless a filter or a rule excludes them.
func (s *State) checkNames() (all []Result) {
	blockedDeletions := s.Health.Stopped
	for _, why := range blockedDeletions {
		all = append(all, Result{Status: Failed, Check: "names", Message: why, Fix: "see " + runbook("SpokednsDeletionsRefused")})
	}
	var counts []string
	for _, state := range status.States() {
		examples := s.examplesOf(state)
		all = append(all, examples...)
		if len(examples) == 0 && s.Counts[state] > 0 && state != status.Unasked {
			counts = append(counts, fmt.Sprint(s.Counts[state], " ", state.Text()))
		}
	}
	if len(counts) > 0 {
		all = append(all, Result{Status: Passed, Check: "names", Message: strings.Join(counts, ", ")})
	}
	return all
}

// isProblem reports whether one of the Examples needs a line.
func (s *State) isProblem(n *status.Name) bool {
	switch n.State {
	case status.Waiting:
		return s.hasUnexplainedWait()
	case status.Leaving:
		return len(n.Claims) > 0 && !s.DryRun // an object still requests it
	}
	return slices.Contains(ReportedStates(), n.State) // its state may have changed since it was listed
}

// examplesOf returns the lines about the names in a state.
func (s *State) examplesOf(state status.State) []Result {
	names := slices.DeleteFunc(slices.Clone(s.Examples), func(n status.Name) bool { return n.State != state || !s.isProblem(&n) })
	count := max(s.Counts[state], len(names)) // the counts can be a little older
	return linesAbout(names, func(int) string { return fmt.Sprintf(" (%d in this state)", count) })
}

func (s *State) checkDoubtful() []Result {
	return linesAbout(s.Doubtful, func(hosts int) string {
		switch {
		case len(s.Doubtful) == MaxDoubtful:
			return fmt.Sprintf(" (at least %d names)", hosts)
		case hosts > 1:
			return fmt.Sprintf(" (%d names)", hosts)
		}
		return ""
	})
}

// MaxDoubtful is the largest number of State.Doubtful.
const MaxDoubtful = 1000

// maxReasons is the largest number of lines for one group of names.
const maxReasons = 8

// linesAbout returns one line for each distinct reason, with the first name that has it. countNote gets the number of hosts with that
// reason, and its result follows the state.
func linesAbout(names []status.Name, countNote func(hosts int) string) (all []Result) {
	whyOf := func(n *status.Name) string { // the message already has the state
		return strings.TrimPrefix(cmp.Or(n.Why, n.Decision), n.State.Text()+": ")
	}
	generalWhy := func(n *status.Name) string { return withoutNames(whyOf(n), n) } // the same for "a.org is paused" and "b.org is paused"

	var examples []*status.Name
	hosts := map[string]map[string]bool{} // by generalWhy
	for i := range names {
		n := &names[i]
		why := generalWhy(n)
		if hosts[why] == nil {
			examples, hosts[why] = append(examples, n), map[string]bool{}
		}
		hosts[why][n.Host] = true
	}
	for _, n := range examples[:min(len(examples), maxReasons)] {
		same := slices.Sorted(maps.Keys(hosts[generalWhy(n)]))
		line := resultForName(n, n.Host+": "+n.State.Text()+countNote(len(same))+": "+whyOf(n))
		line.Hosts = same
		all = append(all, line)
	}
	return all
}

// resultForName returns the line for a name with a problem. Only a failed name is the installation's fault, so others get a warning.
func resultForName(n *status.Name, message string) Result {
	line := Result{
		Status: Warning, View: n.View, Zone: n.Zone, Check: "names", Message: message,
		Fix: "`spokedns explain " + shell.Quote(n.Host) + "` has the details",
	}
	if strings.Contains(n.Host, "/") { // explain would take it for an object
		line.Fix = "correct the name in its object"
	}
	if n.State == status.Failed {
		line.Status = Failed
	}
	return line
}

// withoutNames returns a reason without the names of the host and of its objects.
func withoutNames(why string, n *status.Name) string {
	for _, object := range n.Claims {
		why = strings.ReplaceAll(why, object.String(), "")
	}
	return strings.ReplaceAll(why, n.Host, "")
}

func (s *State) has(kind problem.Kind) bool {
	return slices.ContainsFunc(s.Health.Problems, func(p problem.Problem) bool { return p.Kind == kind })
}

// checkProblems returns the webhook's problems, except those that other checks contain.
func (s *State) checkProblems(others []Result) (all []Result) {
	isShown := func(k problem.Kind) bool { return k.IsNote() && k != problem.ExternalDNSSilent }
	for _, p := range problem.Summarized(problem.Where(s.Health.Problems, isShown)) {
		hasSameError := func(z view.ZoneHealth) bool { return z.Error != "" && z.View == p.View && z.Zone == p.Zone }
		containsIt := func(r Result) bool { return strings.Contains(r.Message, p.Message) }
		if p.Operation == problem.List && slices.ContainsFunc(s.Zones, hasSameError) || slices.ContainsFunc(others, containsIt) {
			continue
		}
		r := Result{Status: Warning, View: p.View, Zone: p.Zone, Check: "webhook", Message: p.Message}
		if p.Kind.StopsChanges() {
			r.Status = Failed
		}
		all = append(all, r)
	}
	if s.NotReady != "" && !s.has(problem.ObjectsUnreadable) {
		all = append(all, Result{Status: Warning, Check: "webhook", Message: "the webhook is not ready: " + s.NotReady})
	}
	return all
}
