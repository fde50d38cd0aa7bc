package view

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// Problems returns what is wrong now, the most urgent first.
func (p *Provider) Problems() []problem.Problem {
	all := p.zones.Problems()
	for _, failing := range p.writer.Failing.Problems() {
		isSameOutage := func(read problem.Problem) bool {
			return read.Kind.StopsChanges() && failing.Kind.StopsChanges() && read.View == failing.View && read.Zone == failing.Zone
		}
		if !slices.ContainsFunc(all, isSameOutage) {
			all = append(all, failing)
		}
	}
	if !problem.IsStopped(all) { // otherwise, synchronizations fail for the same reason
		all = append(all, p.synchronizationProblems()...)
	}
	if outdated := p.DomainFilterOutdated(); outdated != "" {
		all = append(all, problem.Problem{Kind: problem.DomainFilterOutdated, Message: outdated})
	}
	return problem.Sorted(slices.Concat(
		all, p.deletions.Problems(), p.config.Metrics.throttling.problems(), p.repeats.problems(), p.failoverProblems(),
		p.monitors.Problems(time.Now()), ownerIDProblems(p.zones.Identity()), p.heartbeatMemory.Problems(),
		p.results.current().contestedProblems(), p.retainer.leftOverProblems(), zonelessProblems(p.zones),
		silentOwnerProblems(p.zones.Last()), p.edits.problems(), p.mismatches.currentProblems(), p.decisionLog.problems(),
	))
}

// synchronizationProblems returns why external-dns gets errors, apart from those of single zones.
func (p *Provider) synchronizationProblems() []problem.Problem {
	fails := func(what string, err error) []problem.Problem {
		return []problem.Problem{{Kind: problem.SynchronizationFails, Message: what + ": " + err.Error()}}
	}
	if err := p.Ready(); err != nil {
		return fails("the list of zones cannot be read", err)
	}
	if p.externalDNS.isUnpaired.Load() {
		return []problem.Problem{{Kind: problem.SynchronizationFails, Message: errUnpaired.Error()}}
	}
	if err := p.adjuster.lastError.Load(); err != nil {
		return fails("the rules cannot be applied, so nothing is changed", *err)
	}
	return nil
}

// Notes returns the messages of the problems that users should know about, except blocked deletions.
func (p *Provider) Notes() []string { return problem.Notes(p.Problems()) }
