// Package diagnosis judges the state of a running webhook for doctor. Its decisions are pure.
package diagnosis

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// Path is where the web pages serve the Report.
const Path = "/diagnosis"

// Status is the result of a check.
type Status string

// The results.
const (
	Passed  Status = "ok"
	Skipped Status = "skip" // the check does not apply, or is impossible from here
	Warning Status = "warn"
	Failed  Status = "fail"
)

// Result is a line of doctor.
type Result struct {
	Status  Status `json:"status"`
	View    string `json:"view,omitempty"`
	Zone    string `json:"zone,omitempty"`
	Check   string `json:"check"`
	Message string `json:"message"`
	Fix     string `json:"fix,omitempty"`
	// Hosts are the names that a line of the check "names" stands for, as far as the webhook has examined them.
	Hosts []string `json:"hosts,omitempty"`
	// Refusal is set if a DNS service responds, but does not let the webhook read the zone. It is a backend.Kind: denied or rejected.
	Refusal string `json:"refusal,omitempty"`
}

// Report is what a webhook says about itself.
type Report struct {
	Checks []Result `json:"checks"`
	// Settling is true if a problem is normal for a few seconds after a start or a change.
	Settling bool `json:"settling,omitempty"`
	// Misspelled is the result of MisspelledZones, for the Job of the chart, which cannot read objects.
	Misspelled []string `json:"misspelled,omitempty"`
}

// State is what a webhook knows at one moment.
type State struct {
	Now         time.Time
	LastRequest time.Time // when a request of external-dns was last open; zero if there was none
	LastListing time.Time // when the zones were last read for external-dns; zero if they never were
	LogCommand  string    // prints the log of external-dns; "" outside a pod
	DryRun      bool
	HasNewSite  bool   // the first address of a site is being read, or has just been read
	NotReady    string // why the webhook is not ready
	Health      view.Health
	Zones       []view.ZoneHealth
	Counts      map[status.State]int
	Examples    []status.Name // some names in each of ReportedStates
	Doubtful    []status.Name // see view.Provider.Doubtful
	Misspelled  []string      // see Report.Misspelled
}

// Judge returns the results of all checks.
func Judge(s *State) Report {
	if s.Health.Standby != "" {
		return Report{Checks: s.checkStandby(), Settling: true, Misspelled: s.Misspelled}
	}
	checks := slices.Concat([]Result{s.checkSynchronization()}, s.checkConfiguration(), s.checkZones(), s.checkNames())
	checks = slices.Concat(checks, s.checkDoubtful(), s.checkProblems(checks), s.checkAlerts())
	awaitsSite := s.HasNewSite && s.Counts[status.Held] > 0
	isSettling := !s.hasSynchronized() || s.awaitsFirstListing() || s.hasUnexplainedWait() || awaitsSite
	return Report{Checks: checks, Settling: isSettling, Misspelled: s.Misspelled}
}
