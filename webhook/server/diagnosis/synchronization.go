package diagnosis

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// How long external-dns can send no request.
const (
	UsualSilence = 75 * time.Second // a little more than the default --interval of external-dns
	MaxSilence   = 5 * time.Minute  // as in the chart's alert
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
func (s *State) isFailing() bool {
	apply, adjust := s.lastCall(extdns.CallApply), s.lastCall(extdns.CallAdjust)
	// external-dns only calls apply if it has changes, so the last call can be old. Its failure counts if it belongs to the last
	// synchronization, in which it follows adjust, or if names are still in the state Failed.
	isCurrent := apply.At.After(adjust.At) || s.Counts[status.Failed] > 0
	cannotApply := hasFailed(apply) && isCurrent
	return s.cannotList() || hasFailed(adjust) || cannotApply
}

func (s *State) ago(t time.Time) time.Duration { return s.Now.Sub(t).Round(time.Second) }

func (s *State) adviceToReadLog() string {
	if s.LogCommand == "" {
		return "read the log of external-dns"
	}
	return "read the log of external-dns: `" + s.LogCommand + "`"
}

func (s *State) checkSynchronization() Result {
	r := Result{Status: Failed, Check: "sync", Fix: s.adviceToReadLog()}
	silence := s.ago(s.LastRequest)
	switch {
	case !s.hasSynchronized():
		r.Message = "external-dns has not synchronized since the webhook started, so no record is updated"
	case silence > MaxSilence, s.has(problem.ExternalDNSSilent):
		r.Message = fmt.Sprintf("external-dns has sent no request for %s, so no record is updated", silence)
	case s.isFailing():
		r.Message = "the last synchronization has failed"
		r.Fix = "see the following lines, or the log of the webhook"
	case silence > UsualSilence:
		r.Status = Warning
		r.Message = fmt.Sprintf("external-dns has sent no request for %s", silence)
	default:
		r.Status = Passed
		r.Message = fmt.Sprintf("external-dns synchronized %s ago", s.ago(s.lastCall(extdns.CallAdjust).At))
		r.Fix = ""
	}
	return r
}

// checkStandby is for a replica that could not forward the request to a leader.
func (s *State) checkStandby() []Result {
	all := []Result{{
		Status: Failed, Check: "leader", Message: "no leader responds (alert SpokednsNotSynced): " + s.Health.Standby,
		Fix: "check that the pods are ready, may update their Lease, and reach each other's metrics port",
	}}
	for _, p := range s.Health.Problems {
		if p.Kind == problem.ObjectsUnreadable {
			all = append(all, Result{Status: Failed, Check: "webhook", Message: p.Message, Fix: "see " + runbook("SpokednsViewStopped")})
		}
	}
	if s.LastRequest.IsZero() {
		all = append(all, s.checkSynchronization())
	}
	return all
}
