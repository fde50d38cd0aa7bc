package view

import (
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// policiesByView are the share.Policy of names, by the names of their views. Names that this cluster does not share are only included if
// other clusters share them.
type policiesByView map[string]map[string]share.Policy

// sharePlanner derives from the decisions of the rules how names are shared.
type sharePlanner struct {
	views   *zones.Views
	results *results
	claims  Claims                                                            // nil if the webhook does not watch objects
	ready   func(c *claim.Claim, host string, ttl time.Duration) health.State // nil if readiness is not checked
	changed func()                                                            // see Config.SharingChanged
}

// lastSharePolicies returns the policies with which an Adjust begins: the last policies of existing names that are checked for readiness.
// So the check continues while the records are kept after their object was deleted.
func (s *sharePlanner) lastSharePolicies(snapshot *zones.Snapshot) policiesByView {
	policies := policiesByView{}
	for _, v := range s.views.All {
		policies[v.Name] = map[string]share.Policy{}
		for host, last := range s.results.SharePolicies(v) {
			if last.Ready != nil && len(snapshot.Published(v.Name, host)) > 0 {
				last.Addresses = nil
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
		last := s.results.current().shares[d.View][d.Host]
		if d.Action == policy.Hold && last.Share && !d.HasLostAddress { // a held name keeps its records, and how they are shared
			last.Addresses = nil
			policies[v.Name][d.Host] = last
			continue
		}
		isPublished := d.Action == policy.Keep || d.Action == policy.Rewrite || d.HasLostAddress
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
			if d.HasLostAddress {
				sharePolicy.Use = share.Incomplete
			}
		}
		policies[v.Name][d.Host] = sharePolicy
	}
}

// addAddresses adds a requested endpoint to the policy of its host, if it has one.
func (policies policiesByView) addAddresses(view string, e *endpoint.Endpoint) {
	if p, hasPolicy := policies[view][e.DNSName]; hasPolicy && zones.IsAddressOrCNAME(e.RecordType) {
		p.Addresses = append(p.Addresses, e.Targets...)
		policies[view][e.DNSName] = p
	}
}

// store adds the shared names whose addresses are only kept to the policies of an Adjust, and lets these policies take effect.
func (s *sharePlanner) store(policies policiesByView, unrequested []deletion.Reviewed, snapshot *zones.Snapshot) {
	for i := range unrequested {
		v := &unrequested[i].Verdict
		p := policies[v.View][v.Name]
		if use := useOf(v); use != share.Served && len(p.Addresses) == 0 && snapshot.SharedAt(s.views.ByName[v.View], v.Name) != nil {
			p.Use, p.KeptSince = use, v.Since
			policies[v.View][v.Name] = p
		}
	}
	next := *s.results.current()
	hasChanged := policies.haveOtherUses(next.shares)
	next.shares = policies
	s.results.set(&next)
	if hasChanged && s.changed != nil {
		s.changed()
	}
}

func (policies policiesByView) haveOtherUses(before policiesByView) bool {
	for view, byHost := range policies {
		for host, p := range byHost {
			if p.Use != before[view][host].Use {
				return true
			}
		}
	}
	return false
}

// useOf returns what the verdict about an unrequested record says about the addresses of its name. A record that is kept for lack of
// information, or for another publisher, may still be served.
func useOf(v *deletion.Verdict) share.Use {
	isAddress := v.Type == retention.TypeGroup(endpoint.RecordTypeA)
	isDeletedNow := v.Action == deletion.Delete && !v.IsIgnored
	lacksObject := v.Cause == retention.NoObjectLeft || v.Cause == retention.DefinitionMissing
	switch {
	case !isAddress || isDeletedNow:
	case lacksObject && (v.Action == deletion.Block || v.IsCrowded && v.Action == deletion.Wait):
		return share.Blocked
	case lacksObject:
		return share.Leaving
	case v.Cause == retention.ObjectIncomplete:
		return share.Incomplete
	case v.Cause == retention.ExcludedByRule, v.Cause == retention.NotSelected && !v.IsRecent():
		return share.Unselected
	}
	return share.Served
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
