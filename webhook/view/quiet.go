package view

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/insync"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Quiet reports whether the next synchronization has nothing to do: external-dns has requested everything that the objects request in this
// version of the object index, all its changes were made, and no deletion or handover is due.
func (p *Provider) Quiet(version uint64) bool {
	return p.synchronization.IsInSync(version) && !p.isAnythingDue() && !p.updater.Shortcut.IsAhead()
}

func (p *Provider) isAnythingDue() bool {
	return p.deletions.AnyDue(time.Now()) || p.tenures.isDue(time.Now())
}

// MayPostpone reports whether the next synchronization would only confirm what the webhook has published itself. It waits until
// FollowObjects has examined the changes, and returns false if ctx ends first.
func (p *Provider) MayPostpone(ctx context.Context, changes claim.Changes) bool {
	synchronized, isInSync := p.synchronization.InSyncVersion()
	return isInSync && changes.Stirred <= synchronized && !p.isAnythingDue() && p.whyNoNewNames() == "" &&
		p.updater.Shortcut.NeedsNoSynchronization(ctx, synchronized, changes.Version)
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

// version returns the version of the objects, or 0 if it is unknown.
func (a *adjuster) version() uint64 {
	if a.changes == nil {
		return 0
	}
	return a.changes().Version
}

// noteInSync stores whether everything that the objects request in a version is requested by external-dns, or published without it.
// outdated are the host names whose last change external-dns has not read yet.
func (a *adjuster) noteInSync(in *request, facts claim.Facts, version uint64, backlog immediate.Backlog) (outdated []string) {
	if a.changes == nil || facts == nil {
		return nil
	}
	complete, outdated := insync.Complete(in.all(), facts, a.rules.FilteredBy, a.changes().Recent, time.Now())
	if arePublished := backlog.NoteLate(outdated, facts); complete || len(outdated) > 0 && arePublished && insync.AllKnown(in.all(), facts) {
		a.synchronization.CaughtUp(version)
	}
	return outdated
}

// EndQuiet makes the next synchronization begin at once.
func (p *Provider) EndQuiet() { p.synchronization.Invalidate() }
