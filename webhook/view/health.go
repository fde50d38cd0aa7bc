package view

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Health is the state of external-dns's calls and of the backends.
type Health struct {
	Calls    []Call            `json:"calls"` // the last call of each kind by external-dns, the latest first
	Backends []BackendHealth   `json:"backends"`
	Problems []problem.Problem `json:"problems,omitempty"`         // everything that is wrong now; Stopped and Notes have their messages
	Stopped  []string          `json:"deletionsStopped,omitempty"` // why deletions were blocked in the last synchronization
	Notes    []string          `json:"notes,omitempty"`            // other problems that users should know about
	Standby  string            `json:"standby,omitempty"`          // which replica leads, and why this one does not; "" on the leader
	// HasSynchronized is false until external-dns has sent its records to this configuration.
	HasSynchronized bool   `json:"hasSynchronized"`
	Lease           string `json:"lease,omitempty"` // NAMESPACE/NAME of the Lease with the state; this package leaves it empty
	// TakesConfirmations is true for the demo, which has no Lease, and gets them over HTTP.
	TakesConfirmations bool   `json:"takesConfirmations,omitempty"`
	Cluster            string `json:"cluster,omitempty"` // the owner ID, unless it is the default; this package leaves it empty
	// Delayed are the targets that work again, and may still wait for their return. This package leaves it empty.
	Delayed []string `json:"delayed,omitempty"`
}

// Call is a call of external-dns, with the status of the response.
type Call struct {
	Name   string    `json:"name"`
	At     time.Time `json:"at"`
	Status int       `json:"status"` // the HTTP status code
}

// BackendHealth is the state of a view's backend.
type BackendHealth struct {
	View    string `json:"view"`
	Kind    string `json:"kind"`
	Service string `json:"service,omitempty"` // Kind in the words of the user
	Local   bool   `json:"local,omitempty"`   // each replica writes the zones for a name server in its pod
	Zones   int    `json:"zones"`
	Waits   int    `json:"waits,omitempty"` // number of zones that are unavailable now
	// Broken says since when a zone has been unreadable, and Why gives the reason. Both are empty if all zones can be read.
	Broken string `json:"broken,omitempty"`
	Why    string `json:"why,omitempty"`
}

// Health returns the current state.
func (p *Provider) Health() Health { return p.HealthWith(p.Problems()) }

// HealthWith is Health with other problems than those of Problems. The server knows more of them.
func (p *Provider) HealthWith(problems []problem.Problem) Health {
	h := Health{
		Calls: p.config.Metrics.lastCalls(), Backends: backendHealth(p.zones), Problems: problems, Notes: problem.Notes(problems),
		Stopped:         problem.Messages(problem.Where(problems, func(k problem.Kind) bool { return k == problem.DeletionsRefused })),
		HasSynchronized: p.decisionLog.currentReasons().Decisions != nil,
	}
	if p.config.DryRun {
		h.Notes = append(h.Notes, DryRunReason)
	}
	return h
}

// backendHealth returns the state of each view's backend.
func backendHealth(lister *zones.Lister) (all []BackendHealth) {
	memberships := lister.Zoning().Of
	for _, v := range lister.Views.All {
		b := BackendHealth{View: v.Name, Kind: v.BackendName, Service: v.Service, Local: v.Local}
		for at, membership := range memberships {
			if at.View != v {
				continue
			}
			b.Zones++
			if membership.Waits != "" {
				b.Waits++
			}
			since, why := lister.Trouble(at)
			isEarliest := b.Broken == "" || since < b.Broken // compares texts such as "unreachable since 2026-11-21 02:52:10 UTC"
			if since != "" && isEarliest {
				b.Broken, b.Why = since, why
			}
		}
		all = append(all, b)
	}
	return all
}

// Zones returns the zones of all views, sorted, including zones that are unavailable now.
func (p *Provider) Zones() []string {
	return p.zones.Zoning().Names()
}

// lastCalls returns the last call of each kind, the latest first.
func (m *Metrics) lastCalls() []Call {
	m.calls.mu.Lock()
	defer m.calls.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.calls.last), func(a, b Call) int {
		return cmp.Or(b.At.Compare(a.At), strings.Compare(a.Name, b.Name))
	})
}

// Ready returns why the zones of the views are unknown, or nil.
func (p *Provider) Ready() error { return p.zones.Ready() }

// Readable reports for each view that has zones whether all of them could be read at the last attempt. It sends no request.
func (p *Provider) Readable() map[string]bool { return p.zones.Readable() }

// DryRunReason says why nothing changes in a dry run.
const DryRunReason = "this is a dry run (dryRun), so the webhook changes no record. Remove that setting to make the change"
