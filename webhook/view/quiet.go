package view

import (
	"iter"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/insync"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Quiet reports whether the next synchronization has nothing to do: external-dns has requested everything that the objects request in this
// version of the object index, all its changes were made, and no deletion or handover is due.
func (p *Provider) Quiet(version uint64) bool {
	return p.synchronization.IsInSync(version) && !p.deletions.AnyDue(time.Now()) && !p.tenures.isDue(time.Now())
}

// Settled reports whether the last synchronization had the zones as they were last listed, and its result can only change if an object, a
// zone or the configuration does. It is false if a name is held, shared or waits for its deletion, or if its addresses come from a site, a
// health check, pods, nodes or a DNS query of external-dns.
func (p *Provider) Settled() bool { return p.synchronization.IsSettled(p.zones.Last()) }

// dependsOnMoreThanObjects reports whether a decision can change while all objects and zones stay the same.
func dependsOnMoreThanObjects(d policy.Decision) bool {
	return d.Action == policy.Hold || d.Follows != "" || d.Share != nil || d.Behind != nil || d.Unreported
}

// allDecided reports whether the last Adjust has decided about every host name in the zones for which external-dns should report records.
// Otherwise external-dns may be behind, and nothing shows when it has caught up.
func (a *adjuster) allDecided(facts claim.Facts) bool {
	decisions := a.decisionLog.currentReasons().Decisions
	zoning := a.zones.Zoning()
	for c := range claim.All(facts) {
		for _, host := range c.Hosts {
			undecided := func(v *zones.View) bool {
				_, isInZone := zoning.ZoneOf(v, host)
				_, decided := decisions[a.decisionLog.HostHash(v.Name, host)]
				return isInZone && !decided
			}
			hasRecords := len(c.TargetsOf(host))+len(c.Others[host]) > 0
			if hasRecords && slices.ContainsFunc(a.views.All, undecided) && a.rules.FilteredBy(c, host) == "" {
				return false
			}
		}
	}
	return true
}

// noteInSync stores whether external-dns has requested everything that the objects request. outdated are the host names whose last change
// external-dns has not read yet.
func (a *adjuster) noteInSync(in iter.Seq[*insync.Endpoint], facts claim.Facts, now time.Time) (outdated []string) {
	if a.changes == nil || facts == nil {
		return nil
	}
	c := a.changes()
	complete, outdated := insync.Complete(in, facts, a.rules.FilteredBy, c.Recent, now)
	if complete {
		a.synchronization.CaughtUp(c.Version)
	}
	return outdated
}

// EndQuiet makes the next synchronization begin at once.
func (p *Provider) EndQuiet() { p.synchronization.Invalidate() }
