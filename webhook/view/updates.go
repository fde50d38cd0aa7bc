package view

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// FailOver gives names the new addresses of their targets, without waiting for external-dns. After a restart, that works as soon as
// external-dns has synchronized once. The caller repeats the call from time to time, for changes that were postponed or have failed.
func (p *Provider) FailOver(ctx context.Context) (immediate.Moved, error) {
	start := time.Now()
	moved, err := p.updater.FollowTargets(ctx, p.immediate)
	if p.config.DryRun {
		moved.Records = 0
	}
	_, left := p.updater.Problems(start)
	p.config.Metrics.failedOver(moved, left, time.Since(start), err)
	if err != nil {
		err = fmt.Errorf("failover: %w", err)
	}
	return moved, err
}

// FollowObjects is like FailOver, for the new addresses and the new names of objects.
func (p *Provider) FollowObjects(ctx context.Context) (immediate.Moved, error) {
	c := &p.config
	if !c.Failover || c.Changes == nil || c.Claims == nil || p.facts.hasUnreadObjects() || c.Registry.IgnoresZones() {
		return immediate.Moved{}, p.updater.Shortcut.Withdraw(ctx, p.immediate) // a former configuration may have created names
	}
	return p.updater.FollowObjects(ctx, p.immediate, c.Changes())
}

// WhyNamesWait returns the lasting reason why new names are only created by a synchronization, or "".
func (p *Provider) WhyNamesWait() string {
	switch c := &p.config; {
	case !c.Failover:
		return "the setting failover is false"
	case c.DryRun:
		return "this is a dry run"
	case c.Prediction == nil:
		return "the webhook does not run in a pod with external-dns"
	case c.Prediction().WhyUnknown != "":
		return c.Prediction().WhyUnknown
	case c.OtherSources:
		return "external-dns may have a source whose objects the webhook does not read"
	}
	return ""
}

// whyNoNewNames is immediate.NewNames.WhyUnready.
func (p *Provider) whyNoNewNames() string {
	if why := p.WhyNamesWait(); why != "" {
		return why
	}
	hasSynchronized := p.decisionLog.currentReasons().Decisions != nil && p.adjuster.lastError.Load() == nil
	if !hasSynchronized || !p.config.IsExternalDNSRunning() || p.externalDNS.isUnpaired.Load() || p.facts.hasUnreadObjects() {
		return "external-dns does not synchronize"
	}
	return cmp.Or(p.facts.interruption(), p.DomainFilterOutdated())
}

func (p *Provider) failoverProblems() []problem.Problem {
	all, _ := p.updater.Problems(p.immediate.SynchronizedAt())
	return append(all, p.updater.Shortcut.Problems()...)
}

// standIn implements share.HeartbeatMonitor.StandIn: it says whether this cluster serves its shared names while external-dns is down.
func (p *Provider) standIn(zone *zones.Content, snapshot *zones.Snapshot) func(host string) (share.Policy, bool) {
	v := zone.View
	forecast := p.updater.Ahead(p.immediate, v.Name, snapshot)
	if forecast == nil {
		return nil
	}
	return func(host string) (share.Policy, bool) {
		decided := forecast(host)
		if decided == nil {
			return share.Policy{}, false
		}
		policies := policiesByView{v.Name: {}}
		isOfOtherView := func(d policy.Decision) bool { return d.View != v.Name }
		p.adjuster.sharing.addSharePolicies(policies, slices.DeleteFunc(decided.Decisions, isOfOtherView), snapshot)
		for _, e := range decided.Endpoints {
			if of, _, ok := p.zones.Views.ViewOf(e.SetIdentifier); ok && of == v {
				policies.addAddresses(v.Name, e)
			}
		}
		sharePolicy := policies[v.Name][host]
		if len(sharePolicy.Addresses) == 0 && decided.HasLostAddress {
			sharePolicy.Use = share.Incomplete
		}
		return sharePolicy, true
	}
}
