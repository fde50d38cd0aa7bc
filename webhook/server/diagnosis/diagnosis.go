// Package diagnosis presents what a webhook knows as the lines of doctor: its problems, the rows of its names, and the mistakes that only a
// pass over all objects or records shows. Its decisions are pure.
package diagnosis

import (
	"iter"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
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

	Problem problem.Kind `json:"problem,omitempty"` // the kind of problem that the line reports, if any
	Alerts  []string     `json:"alerts,omitempty"`  // those that fire if the cause lasts
	Hosts   []string     `json:"hosts,omitempty"`   // the names that the line stands for
	// Refusal is set if a DNS service responds, but does not let the webhook read the zone. It is a backend.Kind: denied or rejected.
	Refusal string `json:"refusal,omitempty"`
}

// Report is what a webhook says about itself.
type Report struct {
	Checks []Result `json:"checks"`
	// Settling is true if a problem is normal for a few seconds after a start or a change.
	Settling bool `json:"settling,omitempty"`
	// IsComplete is false if the webhook has not examined zones and objects, because it does not lead, or has no configuration yet.
	IsComplete bool `json:"complete,omitempty"`
}

// State is what a webhook knows at one moment.
type State struct {
	Now          time.Time
	HasRequests  bool      // external-dns has sent one
	LastListing  time.Time // when the zones were last read for external-dns; zero if they never were
	LogCommand   string    // prints the log of external-dns; "" outside a pod
	HasNewSite   bool      // the first address of a site is being read, or has just been read
	NotReady     string    // why the webhook is not ready
	WhyNamesWait string    // see view.Provider.WhyNamesWait
	Health       view.Health

	// These are nil before the first configuration.
	*view.Knowledge
	Config   *config.File
	Rows     iter.Seq[status.Row]
	Examiner *finding.Examiner
	Manages  func(host, recordType string) bool // also nil if the flags of external-dns are unknown
	Cluster  *Cluster                           // also nil without a real cluster
}

// Cluster is what a webhook has read from its API server, besides the objects that request names.
type Cluster struct {
	Resources   []watch.Status
	ZoneObjects []zonesource.Object
	Addresses   map[string][]string // of the targets whose addresses are current
	ID          string              // the opaque identity in heartbeats
	IDError     error
	LeaseError  error // why the Lease with the webhook's state cannot be read
}

// Judge returns the results of all checks.
func Judge(s *State) Report {
	report, isTaken := s.judgeState()
	if report.IsComplete {
		report.Checks = slices.Concat(report.Checks, s.checkSettings(), s.checkZones(isTaken))
	}
	return report
}

// judgeState reports the synchronization, the problems and the names. isTaken is that of checkNames.
func (s *State) judgeState() (_ Report, isTaken map[string]bool) {
	if s.Health.Standby != "" {
		return Report{Checks: s.checkStandby(), Settling: true}, nil
	}
	names := s.checkNames()
	l := lines{all: s.withSynchronization(slices.Concat(s.checkProblems(names.problems), names.others))}
	if s.NotReady != "" && !problem.IsStopped(s.Health.Problems) {
		l.add(Warning, "webhook", "the webhook is not ready: "+s.NotReady, "")
	}
	if s.Knowledge != nil && s.DryRun {
		l.add(Warning, "config", "this is a dry run, so the webhook changes no record",
			"unless that is intended, remove dryRun (in the chart: webhook.config.dryRun) or --dry-run")
	}
	isSettling := !s.hasSynchronized() || s.awaitsFirstListing() || names.arePending || s.HasNewSite && s.has(problem.NamesHeld)
	return Report{Checks: l.all, Settling: isSettling, IsComplete: s.Knowledge != nil}, names.isTaken
}

// lines collects the results for a zone, a view, or the whole cluster.
type lines struct {
	view, zone string
	all        []Result
}

func (l *lines) add(s Status, check, message, fix string, hosts ...string) {
	l.all = append(l.all, Result{Status: s, View: l.view, Zone: l.zone, Check: check, Message: message, Fix: fix, Hosts: hosts})
}

// warnOf adds a warning for each problem of a summary.
func (l *lines) warnOf(check string, problems finding.Summary, fix string) {
	for _, line := range problems.Lines() {
		l.add(Warning, check, line, fix)
	}
}
