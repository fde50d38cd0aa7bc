package view

import (
	"context"
	"errors"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/health"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// policiesByView are the share.Policy of names, by the names of their views. Names that this cluster does not share are only included if
// other clusters share them.
type policiesByView map[string]map[string]share.Policy

// sharePlanner derives from the decisions of the rules how names are shared.
type sharePlanner struct {
	views   *zones.Views
	results *results
	claims  Claims                                                             // nil if the webhook does not watch objects
	ready   func(c *claim.Claim, host string, ttl time.Duration) policy.Health // nil if readiness is not checked
}

// lastSharePolicies returns the policies with which an Adjust begins: the last policies of existing names that are checked for readiness.
// So the check continues while the records are kept after their object was deleted.
func (s *sharePlanner) lastSharePolicies(snapshot *zones.Snapshot) policiesByView {
	policies := policiesByView{}
	for _, v := range s.views.All {
		policies[v.Name] = map[string]share.Policy{}
		for host, last := range s.results.SharePolicies(v) {
			if last.Ready != nil && len(snapshot.Published(v.Name, host)) > 0 {
				policies[v.Name][host] = last
			}
		}
	}
	return policies
}

// addSharePolicies adds the policies that follow from decisions.
func (s *sharePlanner) addSharePolicies(policies policiesByView, decisions []policy.Decision, snapshot *zones.Snapshot) {
	for i := range decisions {
		d := &decisions[i]
		v := s.views.ByName[d.View]
		last, hadPolicy := s.results.current().shares[d.View][d.Host]
		if d.Action == policy.Hold && hadPolicy && last.Ready != nil { // a held name keeps its records, so their readiness check continues
			policies[v.Name][d.Host] = last
			continue
		}
		isPublished := d.Action == policy.Keep || d.Action == policy.Rewrite
		if !isPublished || backend.Reserved(d.Host) {
			continue
		}
		isShared := d.Share != nil || snapshot.SharedAt(v, d.Host) != nil
		if !isShared {
			continue
		}

		// An annotation can request sharing in any view, even if its backend cannot share names. Unshared then has the reason.
		sharePolicy := share.Policy{Share: d.Share != nil && v.Backend.Limits().Unshared == ""}
		if sharePolicy.Share {
			sharePolicy.Priority = d.Share.Priority
			sharePolicy.Ready = s.readinessOf(d.Behind, d.Host)
		}
		policies[v.Name][d.Host] = sharePolicy
	}
}

// readinessOf returns a function that reports whether one of the objects has ready endpoints for a host, or nil if that is not checked.
func (s *sharePlanner) readinessOf(refs []claim.Ref, host string) func(time.Duration) health.State {
	if len(refs) == 0 || s.ready == nil || s.claims == nil {
		return nil
	}
	claims, ready := s.claims, s.ready // the function can outlive the configuration
	return func(ttl time.Duration) health.State {
		facts := claims.Snapshot()
		states := make([]health.State, len(refs))
		for i, ref := range refs {
			if c := facts.ByRef(ref); c != nil {
				states[i] = ready(c, host, ttl)
			}
		}
		return health.Best(states)
	}
}

// sharedByOthers returns an error if a view cannot publish a name because other clusters share it.
func (policies policiesByView) sharedByOthers(v *zones.View, host string, snapshot *zones.Snapshot) error {
	if z := snapshot.SharedAt(v, host); z != nil {
		return z.CanPublish(host, policies[v.Name][host])
	}
	return nil
}

// UpdateSharedNames updates shared names without external-dns: it writes this cluster's heartbeat, and excludes clusters without a
// heartbeat or ready endpoints. A zone that cannot be read or written is retried later, and the other zones are still updated. It also
// checks the heartbeats of all other owners, and reads cached records again that stand in the way of a change. Calls must not overlap.
func (p *Provider) UpdateSharedNames(ctx context.Context) error {
	defer func() { p.config.Metrics.countSilentOwners(p.zones.Last()) }()
	return errors.Join(p.sharedNames.Update(ctx), p.heartbeats.Update(ctx), p.rereader.readObstacles(ctx))
}
