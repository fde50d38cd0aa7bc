package simulation

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// The checks in this file compare a run with the settled states of its moments. A moment is the period between two steps of the run. A
// settled state is what a new webhook would publish in empty zones, and each moment m has three:
//   - m.actual, for the objects as they are.
//   - m.wanted, if no address or Gateway were missing.
//   - m.unrestricted, if names.allow were not set either.
//
// The variable at is always a host name on one of the DNS servers, and explained is what the running webhook reports about it.

// wants reports whether a name must keep its address at a moment. It must if the settled state has one. It also must if the DNS service
// refuses the new address record of its only object: an empty zone then gets no address, but an existing one must not be deleted.
func (m moment) wants(at name) bool {
	requesters := m.requesting(at.host)
	isOnlyObjectRefused := len(requesters) == 1 && requesters[0].isRefusedByService() && requesters[0].hasAddressOrGateway()
	state := m.wanted.states[at]
	isAddressRefused := isOnlyObjectRefused && state.State == status.Refused && isAddressRefusal(state.Why)
	lacksAddress := func(s *settled) bool { return !s.records[at].hasAddress() }
	return !slices.ContainsFunc(m.wanted.forAnyOwner(at.host), lacksAddress) || isAddressRefused
}

func (o object) hasAddressOrGateway() bool { return len(o.Addresses) > 0 || len(o.Gateways) > 0 }

// isOfFormerSibling reports whether the only object of a name is refused, and the existing records were published for another object.
// For example, they have the set identifier blue, and the refused object has only ever had green. So it is no reason to keep them.
func (r *run) isOfFormerSibling(m moment, at name, existing records) bool {
	requesters := m.requesting(at.host)
	if len(requesters) != 1 || m.wanted.records[at].hasAddress() {
		return false
	}
	refused := requesters[0]
	if len(refused.setIDs()) == 0 {
		return false
	}
	mayBeItsOwn := func(record backend.RRset) bool {
		hasSetID := func(o object) bool { return o.Name == refused.Name && slices.Contains(o.setIDs(), record.SetID) }
		hadSetID := func(earlier moment) bool { return slices.ContainsFunc(earlier.objects, hasSetID) }
		return record.SetID == "" || slices.ContainsFunc(r.momentsSoFar(), hadSetID)
	}
	return !slices.ContainsFunc(existing, mayBeItsOwn)
}

// isAddressRefusal reports whether the reason of a refusal begins with the type of an address or CNAME, as in "A: …".
func isAddressRefusal(why string) bool {
	typ, _, _ := strings.Cut(why, ":")
	return zones.IsAddressOrCNAME(typ)
}

// checkUnknown checks that a new webhook does not publish an excluded name because one of its Gateways, or an address, is missing.
func (r *run) checkUnknown() {
	for i, m := range r.moments {
		for _, at := range namesIn(m.config, r.hosts) {
			requesters := m.requesting(at.host)
			isOneRoute := len(requesters) == 1 && isRoute(requesters[0].Kind)
			isDropped := strings.HasPrefix(m.wanted.states[at].Decision, "drop by")
			isPublishedAnyway := isOneRoute && isDropped && m.actual.records[at].hasAddress()
			// Views that publish by targetCIDRs are exempt: which of their rules applies depends on the addresses that the route has now.
			if isPublishedAnyway && !r.hasRuleByAddress(m, at, policy.Keep, policy.Rewrite) {
				r.fail(nothingNew, "after step %d, %s on server %d gets %v, although it is dropped", i, at.host, at.server, m.actual.records[at])
			}
		}
	}
}

// hasRuleByAddress reports whether the view of a name has a rule with targetCIDRs and one of these actions.
func (r *run) hasRuleByAddress(m moment, at name, actions ...policy.Action) bool {
	byAddress := func(rule policy.Rule) bool {
		return len(rule.Match.TargetCIDRs) > 0 && slices.Contains(actions, rule.Action)
	}
	return slices.ContainsFunc(m.config.Views, func(v viewSettings) bool {
		return v.Server == at.server && slices.ContainsFunc(r.view(v).Rules, byAddress)
	})
}

// checkExcluded checks that a name has no address if a rule drops its only object, and the webhook has had the time to notice that. This
// also applies while external-dns is behind, and if the object may not use the name. The caller must hold mu.
func (r *run) checkExcluded(at name, explained status.Name) {
	m := r.moments[r.now]
	requesters := m.requesting(at.host)
	if len(requesters) != 1 {
		return
	}
	state := m.unrestricted.states[at] // it lacks an object that only has the host in an annotation that external-dns does not read
	isRequester := func(ref claim.Ref) bool { return ref.Name == requesters[0].Name }
	isDropped := strings.HasPrefix(state.Decision, "drop by") && (!m.lists(at.host) || slices.ContainsFunc(state.Claims, isRequester))
	isRecordOfRequester := strings.HasSuffix(explained.Object, "/"+requesters[0].Namespace+"/"+requesters[0].Name)
	if !isDropped || !isRecordOfRequester {
		return
	}

	isHindered := m.has(serverDown, updatesRejected, apiDown, forbidden)
	hasHadTime := r.elapsed()-m.start > r.reactionTime()+r.recoveryAt(r.now)
	if isHindered || !hasHadTime || r.mustWaitForExternalDNS(m, at) {
		return
	}
	if published := r.recordsInZone(at); published.hasAddress() {
		r.violated(excludedWins, at, "still has %v (%s: %s)", published, explained.State, explained.Why)
	}
}

// mustWaitForExternalDNS reports whether external-dns is behind, and the webhook cannot decide about a name without it. That has two
// possible causes:
//   - A rule matches by address, and only external-dns shows which addresses it publishes.
//   - The set identifier decides, and the webhook is not configured with the prefixes of the annotations that external-dns reads.
func (r *run) mustWaitForExternalDNS(m moment, at name) bool {
	if !m.has(externalDNSLags) {
		return false
	}
	knowsPrefixes := len(r.file(m.config).Filters.AnnotationPrefixes) > 0
	needsSetID := strings.Contains(m.unrestricted.states[at].Why, "set identifier") && !knowsPrefixes
	return needsSetID || r.hasRuleByAddress(m, at, policy.Keep, policy.Rewrite, policy.Drop)
}

// checkNamespace checks that an object keeps an exclusive name. Once the name was published for this object alone, it must not be denied to
// the object without a valid reason (see mayTakeNameFrom). The caller must hold mu.
func (r *run) checkNamespace(at name, explained status.Name) {
	if !r.Installation.deletes() || r.Installation.NoRegistry {
		return
	}
	for _, denied := range explained.Denied {
		// Go back step by step, until an event may have given the name to another object.
		for i := r.now; i > 0 && !r.mayTakeNameFrom(denied.Object.Name, i); i-- {
			if r.wasSoleOwnerBefore(denied.Object.Name, at, i) && !r.mayHaveReturned(at.host, denied.Object.Namespace, i) {
				r.violated(keepsNamespace, at, "is denied to %s: %s", denied.Object, denied.Why)
			}
		}
	}
}

// mayHaveReturned reports whether a host is requested now by a namespace that had requested it before another one was its sole owner at
// step i, and less than an hour earlier.
func (r *run) mayHaveReturned(host, soleOwner string, i int) bool {
	for j := i - 1; j > 0 && r.moments[i].start-r.moments[j].start < tenancy.ReturnTime; j-- {
		for _, former := range r.moments[j-1].requesting(host) {
			isOfFormer := func(o object) bool { return o.owner() == former.owner() }
			if former.owner() != soleOwner && slices.ContainsFunc(r.moments[r.now].requesting(host), isOfFormer) {
				return true
			}
		}
	}
	return false
}

// mayTakeNameFrom reports whether step i is a valid reason for an object to lose its name.
func (r *run) mayTakeNameFrom(objectName string, i int) bool {
	m, before := r.moments[i], r.moments[i-1]
	changesObject := m.Put != nil && m.Put.Name == objectName
	hasOtherEvent := m.Reload != nil || m.Restore != nil || m.Foreign != nil || m.Move != nil
	hasFaults := len(m.faults)+len(before.faults) > 0
	return changesObject || hasOtherEvent || hasFaults
}

// wasSoleOwnerBefore reports whether a name was published for only this object before step i, for longer than any deletion takes.
func (r *run) wasSoleOwnerBefore(objectName string, at name, i int) bool {
	m, before := r.moments[i], r.moments[i-1]
	requesters := before.requesting(at.host)
	wasAlone := len(requesters) == 1 && requesters[0].Name == objectName && !before.lists(at.host)
	wasPublished := before.wasProcessed && before.wanted.records[at].hasAddress() && r.recordsAt(at, m.start).hasAddress()
	hasLasted := m.start-before.start > longestDeleteAfter+r.reactionTime()
	return wasAlone && wasPublished && hasLasted
}
