package view

import (
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Knowledge is the information from which the states of names follow, at one moment. It is never modified. The key of its maps is
// Reasons.HostHash.
type Knowledge struct {
	Views        *zones.Views
	Rules        *policy.Policy
	DryRun       bool
	EmptiesZones bool // all records may be deleted, because the cluster is being removed
	RunsOnCopies bool // a command such as plan runs the webhook on copied zones, with one external-dns that it controls itself

	Reasons // the last decisions of the rules, the refusals, and the failed changes

	Unpublished    map[string]bool // see result
	contested      map[hostKey]contest
	yielded        clusters.YieldedNames
	reviewedZoning *zones.Zoning // see result.zoning
	Noticed        NoticedHosts
	WhyNotUpdated  map[uint64]string           // why external-dns does not update a name that it does not own
	Verdicts       map[uint64]deletion.Verdict // see verdictsByHost
	otherVerdicts  map[uint64][]deletion.Verdict
	danglingEdits  []ruleedit.Dangling // of the last synchronization
	Zoning         *zones.Zoning
	Snapshot       *zones.Snapshot // nil before the first list
	Facts          claim.Facts     // the objects that request names; nil if the webhook does not watch them

	PublishedObjects claim.Facts             // the objects in external-dns's last complete synchronization
	OutdatedHosts    map[string]bool         // host names whose last change external-dns has not read yet
	Ahead            map[string]*claim.Claim // the hosts that are published for this version of their only object, whatever it has read
	differingHosts   map[uint64]mismatch     // the names whose records differ from the requested ones
	filteredZones    []string                // zones that external-dns's domain filter excludes until it restarts

	// These are looked up when they are needed, because a copy would take longer than the explanation of a name.
	HistoryOf      func(view, host string) []history.Change
	ChangedBetween func(view, host string, from, to time.Time) bool
	TroubleOf      func(zones.ViewZone) (since, why string)
	WasDesired     func(deletion.Key) bool
	ruleFacts      func() policy.Facts
	WasReread      func(host string) bool // its records have turned out to differ from those of the last complete synchronization
}

// Knowledge returns what the parts of the Provider know now.
func (p *Provider) Knowledge() *Knowledge {
	c := &p.config
	ahead, decisions := p.updater.Shortcut.Published() // first, so that the snapshot has their records
	snapshot, _ := p.zones.LastKnown()
	k := &Knowledge{
		Views: &p.zones.Views, Rules: c.Policy, DryRun: c.DryRun, EmptiesZones: c.rails().EmptiesZones(), RunsOnCopies: c.Thorough,
		Reasons: reasonsWith(p.decisionLog.currentReasons(), decisions), Zoning: p.zones.Zoning(), Snapshot: snapshot, Ahead: ahead,
		HistoryOf: p.history.Of, ChangedBetween: p.history.ChangedBetween, TroubleOf: p.zones.Trouble, WasDesired: p.deletions.WasDesired,
		WasReread: p.rereader.changedSinceSynchronization(), filteredZones: p.filter.excludedZones(), yielded: p.yields.Last(),
	}
	last := p.results.current()
	k.Unpublished, k.contested, k.reviewedZoning = last.unpublished, last.contested, last.zoning
	if noticed := p.adjuster.noticedHosts.Load(); noticed != nil {
		k.Noticed = *noticed
	}
	k.Verdicts, k.otherVerdicts = k.verdictsByHost(p.deletions.Pending(time.Now()))
	_, k.danglingEdits = p.ruleEdits.get()
	k.WhyNotUpdated, k.differingHosts = p.mismatches.current()
	k.PublishedObjects, k.OutdatedHosts = p.synchronization.LastComplete(time.Now())
	k.Facts = p.Objects()
	k.ruleFacts = sync.OnceValue(func() policy.Facts { return p.facts.of(k.Facts, k.Snapshot) })
	return k
}

// Objects returns the objects that request names, or nil if the webhook does not watch them.
func (p *Provider) Objects() claim.Facts { return p.facts.objects() }

// Policy returns the rules.
func (p *Provider) Policy() *policy.Policy { return p.config.Policy }

// CompleteUpTo returns the time up to which the last synchronization shows all changes of objects.
func (p *Provider) CompleteUpTo() time.Time { return p.synchronization.CompleteUpTo(time.Now()) }

// HasSynchronized reports whether external-dns has synchronized since the webhook started.
func (k *Knowledge) HasSynchronized() bool { return k.Decisions != nil }

// IsConclusive reports whether the states of all names are known. Only a second synchronization shows which differences external-dns
// ignores.
func (k *Knowledge) IsConclusive() bool {
	return k.HasSynchronized() && len(k.differingHosts) <= len(k.WhyNotUpdated)
}

// IsSuspicious reports whether a name awaits a confirmation. key is its Reasons.HostHash.
func (k *Knowledge) IsSuspicious(key uint64) bool {
	d, isDecided := k.Decisions[key]
	return isDecided && d.IsSuspicious || k.Verdicts[key].Action == deletion.Block
}

// IsYielded reports whether this cluster leaves a requested name to another one with its owner ID, until a user confirms.
func (k *Knowledge) IsYielded(n NameInView) bool {
	_, isYielded := k.yielded[clusters.Name(n)]
	return isYielded && k.Taken[k.HostHash(n.View, n.Host)]
}

// WhyContested returns a warning if another cluster has a published name, too.
func (k *Knowledge) WhyContested(view, host string) string {
	return k.contested[hostKey{view, host}].warning
}

// HasUnwrittenRecords reports whether a name differs from its requested records, and external-dns has not tried to write some of these.
// key is its HostHash.
func (k *Knowledge) HasUnwrittenRecords(key uint64) bool {
	return k.differingHosts[key].requested != nil
}

// WhyFiltered returns advice if external-dns's domain filter excludes a host until it restarts, or "".
func (k *Knowledge) WhyFiltered(host string) string {
	if !within(host, k.filteredZones) {
		return ""
	}
	return restartAdvice(k.filteredZones)
}

// RulesWithFacts returns the rules with the facts that a synchronization would have. Only one goroutine may use the result.
func (k *Knowledge) RulesWithFacts() policy.Parts { return k.Rules.InParts(k.ruleFacts()) }

// DanglingEdits returns the edits that a synchronization would find dangling now.
func (k *Knowledge) DanglingEdits() []ruleedit.Dangling { return k.ruleFacts().Dangling }

// verdictsByHost returns the pending deletion of each name, and its other ones. An address or CNAME takes precedence over other types.
func (r *Reasons) verdictsByHost(pending []deletion.Verdict) (verdicts map[uint64]deletion.Verdict, others map[uint64][]deletion.Verdict) {
	verdicts, others = map[uint64]deletion.Verdict{}, map[uint64][]deletion.Verdict{}
	for _, v := range pending {
		if v.IsReplaced && v.Action == deletion.Delete && v.IsAttempted {
			continue // the name has the state of the replacement
		}
		host := r.HostHash(v.View, v.Name)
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
func (r *Reasons) forChanges(pending []deletion.Verdict) func(*write.Entry) string {
	verdicts, _ := r.verdictsByHost(pending)
	return func(x *write.Entry) string {
		key := r.HostHash(x.View.Name, x.Unit)
		if verdict, isPending := verdicts[key]; isPending && x.New == nil {
			return verdict.Reason
		}
		if d, decided := r.Decision(key); decided {
			return d.Outcome
		}
		return "no object requests it any more"
	}
}

// Rules returns the rules with the facts that a synchronization would have now. Only one goroutine may use the result.
func (p *Provider) Rules() policy.Parts {
	return p.config.Policy.InParts(p.facts.of(p.facts.objects(), p.zones.Last()))
}
