package view

import (
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// explainer tells users the state of each name, and the reasons. It changes nothing: it collects what the other parts know in a knowledge,
// from which all answers follow.
type explainer struct {
	setup
	zones           *zones.Lister
	results         *results
	synchronization *synchronization.State
	decisionLog     *decisionLog
	mismatches      *ownershipMismatches
	deletions       *deletion.Tracker
	facts           *factSource
	filter          *domainFilter
	history         *history.History
	rereader        *rereader

	survey parallel.Fresh[survey]
}

// setup is the part of the configuration that explains names.
type setup struct {
	views        *zones.Views
	rules        *policy.Policy
	dryRun       bool
	emptiesZones bool // all records may be deleted, because the cluster is being removed
	runsOnCopies bool // a command such as plan runs the webhook on copied zones, with one external-dns that it controls itself
}

// knowledge is the information from which the states of names follow, at one moment. It is never modified. The key of its maps is
// reasons.hostHash.
type knowledge struct {
	setup
	reasons // the last decisions of the rules, the refusals, and the failed changes

	result        *result
	whyNotUpdated map[uint64]string           // why external-dns does not update a name that it does not own
	verdicts      map[uint64]deletion.Verdict // see verdictsByHost
	otherVerdicts map[uint64][]deletion.Verdict
	danglingEdits []ruleedit.Dangling // of the last synchronization
	zoning        *zones.Zoning
	snapshot      *zones.Snapshot // nil before the first list
	facts         claim.Facts     // the objects that request names; nil if the webhook does not watch them

	publishedObjects claim.Facts         // the objects in external-dns's last complete synchronization
	outdatedHosts    map[string]bool     // host names whose last change external-dns has not read yet
	differingHosts   map[uint64]mismatch // the names whose records differ from the requested ones
	filteredZones    []string            // zones that external-dns's domain filter excludes until it restarts

	examiner *finding.Examiner

	// These are looked up when they are needed, because a copy would take longer than the explanation of a name.
	historyOf  func(view, host string) []history.Change
	troubleOf  func(zones.ViewZone) (since, why string)
	wasDesired func(deletion.Key) bool
	ruleFacts  func() policy.Facts
	wasReread  func(host string) bool // its records have turned out to differ from those of the last complete synchronization
}

func (e *explainer) knowledge() *knowledge {
	k := &knowledge{
		setup: e.setup, reasons: e.decisionLog.currentReasons(), result: e.results.current(),
		zoning: e.zones.Zoning(), snapshot: e.zones.Last(), filteredZones: e.filter.excludedZones(),
		historyOf: e.history.Of, troubleOf: e.zones.Trouble, wasDesired: e.deletions.WasDesired,
		wasReread: e.rereader.changedSinceSynchronization(),
	}
	k.verdicts, k.otherVerdicts = k.verdictsByHost(e.deletions.Pending(time.Now()))
	_, k.danglingEdits = e.facts.edits.earlier.get()
	k.whyNotUpdated, k.differingHosts = e.mismatches.current()
	k.publishedObjects, k.outdatedHosts = e.synchronization.LastComplete(time.Now())
	k.facts = e.facts.objects()
	k.examiner = finding.NewExaminer(e.facts.config.Installation, e.rules, nil, k.facts)
	k.ruleFacts = sync.OnceValue(func() policy.Facts { return e.facts.of(k.facts, k.snapshot) })
	return k
}

// rulesWithFacts returns the rules with the facts that a synchronization would have. Only one goroutine may use the result.
func (k *knowledge) rulesWithFacts() policy.Parts { return k.rules.InParts(k.ruleFacts()) }

// verdictsByHost returns the pending deletion of each name, and its other ones. An address or CNAME takes precedence over other types.
func (r *reasons) verdictsByHost(pending []deletion.Verdict) (verdicts map[uint64]deletion.Verdict, others map[uint64][]deletion.Verdict) {
	verdicts, others = map[uint64]deletion.Verdict{}, map[uint64][]deletion.Verdict{}
	for _, v := range pending {
		if v.IsReplaced && v.Action == deletion.Delete && v.IsAttempted {
			continue // the name has the state of the replacement
		}
		host := r.hostHash(v.View, v.Name)
		if other, found := verdicts[host]; found {
			if isAddressOrCNAME := v.Type == ""; !isAddressOrCNAME {
				v, other = other, v
			}
			others[host] = append(others[host], other)
		}
		verdicts[host] = v
	}
	return verdicts, others
}

// forChanges returns a function that gives the reason for a change, for the history.
func (r *reasons) forChanges(pending []deletion.Verdict) func(*write.Entry) string {
	verdicts, _ := r.verdictsByHost(pending)
	return func(x *write.Entry) string {
		key := r.hostHash(x.View.Name, x.Unit)
		if verdict, isPending := verdicts[key]; isPending && x.New == nil {
			return verdict.Reason
		}
		if d, decided := r.decision(key); decided {
			return d.outcome
		}
		return "no object requests it any more"
	}
}

// Explain returns the state of a host name in each view that has a zone for it. It only examines the objects that request the name, so
// it can be called for many names.
func (p *Provider) Explain(host string) []Name {
	return p.ExplainWith(host, finding.NewExaminer(p.config.Installation, p.config.Policy, nil, nil))
}

// ExplainWith is Explain with the result of Examiner. It exists for the commands and web pages.
func (p *Provider) ExplainWith(host string, examiner *finding.Examiner) []Name {
	k := p.explainer.knowledge()
	k.examiner = examiner
	return k.explain(host)
}

// Examiner returns an examiner of all current objects. flags is nil if those of external-dns are unknown.
func (p *Provider) Examiner(flags finding.Flags) *finding.Examiner {
	return finding.NewExaminer(p.config.Installation, p.config.Policy, flags, p.facts.objects())
}

// Names returns a page of the names that match a query. A query for Suspicious names also ends Quiet, because `spokedns confirm` waits for
// the next synchronization.
func (p *Provider) Names(q Query) Listing {
	if q.Situation == Suspicious {
		p.synchronization.Invalidate()
	}
	return p.explainer.names(q)
}

// Hosts returns every host name that has a record in a zone of the views, or that an object requests there, sorted.
func (p *Provider) Hosts() []string { return p.explainer.knowledge().hosts() }

// Doubtful returns up to limit requested names that have a problem which their state does not show. Names in a state such as
// Failed or Held are omitted.
func (p *Provider) Doubtful(limit int) (names []Name) { return p.explainer.knowledge().doubtful(limit) }

// Rules returns the rules with the facts that a synchronization would have now. Only one goroutine may use the result.
func (p *Provider) Rules() policy.Parts {
	return p.config.Policy.InParts(p.facts.of(p.facts.objects(), p.zones.Last()))
}
