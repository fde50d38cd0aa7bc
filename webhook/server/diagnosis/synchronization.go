package diagnosis

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// The alerts that read what external-dns does, and no problem.
const (
	notSyncedAlert  = "SpokednsNotSynced"
	softErrorsAlert = "SpokednsSoftErrors"
)

// lastCall returns the last call of a kind, or the zero value.
func (s *State) lastCall(name string) view.Call {
	if i := slices.IndexFunc(s.Health.Calls, func(c view.Call) bool { return c.Name == name }); i >= 0 {
		return s.Health.Calls[i]
	}
	return view.Call{}
}

func hasFailed(c view.Call) bool { return c.Status >= http.StatusBadRequest }

// hasSynchronized reports whether external-dns has tried to synchronize.
func (s *State) hasSynchronized() bool {
	return !s.lastCall(extdns.CallAdjust).At.IsZero() || s.cannotList()
}

// cannotList reports whether the last request for the records has failed, and no listing has succeeded since.
func (s *State) cannotList() bool {
	call := s.lastCall(extdns.CallRecords)
	return hasFailed(call) && call.At.After(s.LastListing)
}

// awaitsFirstListing reports whether external-dns has not requested the records from this process yet. It can have got them from the
// previous one, and have continued that synchronization here.
func (s *State) awaitsFirstListing() bool { return s.LastListing.IsZero() && !s.cannotList() }

// isFailing reports whether the last synchronization has failed.
func (s *State) isFailing(hasFailedNames bool) bool {
	apply, adjust := s.lastCall(extdns.CallApply), s.lastCall(extdns.CallAdjust)
	// external-dns only calls apply if it has changes, so the last call can be old. Its failure counts if it belongs to the last
	// synchronization, in which it follows adjust, or if names have still failed.
	isCurrent := apply.At.After(adjust.At) || hasFailedNames
	return s.cannotList() || hasFailed(adjust) || hasFailed(apply) && isCurrent
}

func (s *State) adviceToReadLog() string {
	if s.LogCommand == "" {
		return "read the log of external-dns"
	}
	return "read the log of external-dns: `" + s.LogCommand + "`"
}

// withSynchronization adds the line about the last synchronization. If another line has the cause of its failure, that gets its alerts.
func (s *State) withSynchronization(others []Result) []Result {
	line := Result{Status: Failed, Check: "sync", Fix: s.adviceToReadLog()}
	hasFailedNames := func(r Result) bool { return r.Status == Failed && r.Check == "names" }
	isCause := func(r Result) bool { return r.Problem == problem.ObjectsUnreadable }
	switch {
	case s.Knowledge != nil && s.RunsOnCopies, s.has(problem.ExternalDNSSilent):
		return others
	case !s.hasSynchronized():
		line.Message = "external-dns has not synchronized since the webhook started, so no record is updated"
		line.AddAlerts(notSyncedAlert)
	case s.isFailing(slices.ContainsFunc(others, hasFailedNames)):
		line.Message, line.Fix = "the last synchronization has failed", "see the log of the webhook"
		if line.AddAlerts(softErrorsAlert); s.cannotList() {
			line.AddAlerts(notSyncedAlert)
		}
		isCause = func(r Result) bool { return r.Problem.StopsChanges() || hasFailedNames(r) }
	default:
		ago := s.Now.Sub(s.lastCall(extdns.CallAdjust).At).Round(time.Second)
		return append([]Result{{Status: Passed, Check: "sync", Message: fmt.Sprintf("external-dns synchronized %s ago", ago)}}, others...)
	}
	if i := slices.IndexFunc(others, isCause); i >= 0 {
		others[i].AddAlerts(line.Alerts...)
		return others
	}
	return append([]Result{line}, others...)
}

// checkStandby is for a replica that could not forward the request to a leader.
func (s *State) checkStandby() []Result {
	all := []Result{{
		Status: Failed, Check: "leader", Message: "no leader responds: " + s.Health.Standby, Alerts: []string{notSyncedAlert},
		Fix: "check that the pods are ready, may update their Lease, and reach each other's metrics port",
	}}
	for _, p := range problem.Where(s.Health.Problems, func(k problem.Kind) bool { return k == problem.ObjectsUnreadable }) {
		all = append(all, s.lineOf(p))
	}
	if !s.HasRequests {
		return s.withSynchronization(all)
	}
	return all
}
