package view

import (
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// standInPatience is how long external-dns may take to report a change of the objects, before the webhook reads it from its own watch.
const standInPatience = 15 * time.Second

// standIn says whether this cluster can serve its shared names while external-dns does not synchronize, for example because it crashes.
// Its calls must not overlap.
type standIn struct {
	rules     *policy.Policy
	facts     *factSource
	sharing   *sharePlanner
	addresses *addressTracker

	reported   claim.Facts // the objects of the last synchronization
	caughtUpAt time.Time   // when external-dns was last seen to synchronize, or to have nothing to do
}

// PoliciesIn returns share.HeartbeatMonitor.StandIn for a zone, or nil if the last synchronization is recent enough.
func (s *standIn) PoliciesIn(zone *zones.Content, snapshot *zones.Snapshot) func(host string) (share.Policy, bool) {
	current, reported := s.facts.objects(), s.addresses.lastSynchronized()
	if reported != s.reported || current == reported || s.caughtUpAt.IsZero() {
		s.reported, s.caughtUpAt = reported, time.Now()
	}
	if time.Since(s.caughtUpAt) < standInPatience {
		return nil
	}
	rules := s.rules.InParts(s.facts.of(current, snapshot))
	return func(host string) (share.Policy, bool) {
		if reported != nil && slices.Equal(reported.ByHost(host), current.ByHost(host)) {
			return share.Policy{}, false
		}
		return s.policyOf(zone.View, host, current.ByHost(host), rules, snapshot), true
	}
}

// policyOf applies the rules to the endpoints that external-dns would probably report for the objects of a host.
func (s *standIn) policyOf(v *zones.View, host string, objects []*claim.Claim, rules policy.Parts, snapshot *zones.Snapshot) share.Policy {
	var endpoints []*endpoint.Endpoint
	hasLostAddress, mayHaveAddress := false, false
	for _, c := range objects {
		if !c.Requests(host) || rules.Excludes(v.Name, c, host) == policy.ExcludedByFilter {
			continue
		}
		if c.Names(host) {
			endpoints = append(endpoints, endpointsFor(c.Ref, host, c.TargetsOf(host))...)
		}
		isLost := (c.Awaits(host) || !c.Names(host)) && !policy.IsPaused(c)
		hasLostAddress, mayHaveAddress = hasLostAddress || isLost, mayHaveAddress || !isLost && !c.OnlyBeside(host)
	}

	policies := policiesByView{v.Name: {}}
	decided, _ := rules.Adjust(endpoints, []string{host}) // the only error is that the existing records are unknown
	isOfOtherView := func(d policy.Decision) bool { return d.View != v.Name }
	s.sharing.addSharePolicies(policies, slices.DeleteFunc(decided.Decisions, isOfOtherView), snapshot)
	for _, e := range decided.Endpoints {
		if of, _, ok := s.sharing.views.ViewOf(e.SetIdentifier); ok && of == v {
			policies.addAddresses(v.Name, e)
		}
	}
	p := policies[v.Name][host]
	if len(p.Addresses) == 0 && hasLostAddress && !mayHaveAddress {
		p.Use = share.Incomplete
	}
	return p
}
