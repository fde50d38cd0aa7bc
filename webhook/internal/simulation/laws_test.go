package simulation

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// wants reports whether a name must keep its address at a moment: the settled state has one, or the DNS service refuses its only object.
func (m moment) wants(at name) bool {
	requesters := m.requesting(at.host)
	isRefused := len(requesters) == 1 && requesters[0].isRefusedByService() && requesters[0].hasAddressOrGateway()
	state := m.wanted.states[at]
	isAddressRefused := isRefused && state.State == view.Refused && isAddressRefusal(state.Why)
	return m.wanted.records[at].hasAddress() || isAddressRefused
}

func (o object) hasAddressOrGateway() bool { return len(o.Addresses) > 0 || len(o.Gateways) > 0 }

// isOfFormerSibling reports whether the refused object of a name has a set identifier, and has never had those of the existing records.
// The object's record would then exist beside these records, and not replace them.
func (r *run) isOfFormerSibling(m moment, at name, existing records) bool {
	requesters := m.requesting(at.host)
	if len(requesters) != 1 || m.wanted.records[at].hasAddress() || len(requesters[0].setIDs()) == 0 {
		return false
	}
	mayBeItsOwn := func(record backend.RRset) bool {
		hasSetID := func(o object) bool { return o.Name == requesters[0].Name && slices.Contains(o.setIDs(), record.SetID) }
		hadSetID := func(earlier moment) bool { return slices.ContainsFunc(earlier.objects, hasSetID) }
		return record.SetID == "" || slices.ContainsFunc(r.moments[:r.now+1], hadSetID)
	}
	return !slices.ContainsFunc(existing, mayBeItsOwn)
}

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
			if isOneRoute && isDropped && m.actual.records[at].hasAddress() && !r.hasRuleByAddress(m, at, policy.Keep, policy.Rewrite) {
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
func (r *run) checkExcluded(at name, explained view.Name) {
	m := r.moments[r.now]
	requesters := m.requesting(at.host)
	isDropped := len(requesters) == 1 && strings.HasPrefix(m.unrestricted.states[at].Decision, "drop by")
	if !isDropped || !strings.HasSuffix(explained.Object, "/"+requesters[0].Namespace+"/"+requesters[0].Name) {
		return
	}

	canWrite := !m.has(serverDown, updatesRejected, apiDown, forbidden) && r.elapsed()-m.start > r.reactionTime()+r.recoveryAt(r.now)
	// Only external-dns shows which addresses it publishes and, without externalDNSFilters, which set identifiers it reads.
	isBySetID := strings.Contains(m.unrestricted.states[at].Why, "set identifier") && len(r.file(m.config).Filters.AnnotationPrefixes) == 0
	needsReport := m.has(externalDNSLags) && (isBySetID || r.hasRuleByAddress(m, at, policy.Keep, policy.Rewrite, policy.Drop))
	actual := r.network.servers[at.server].records().at(at.host)
	if canWrite && !needsReport && actual.hasAddress() {
		r.violated(excludedWins, at, "still has %v (%s: %s)", actual, explained.State, explained.Why)
	}
}

// checkNamespace checks that an exclusive name is not denied to an object for which alone it was published, and that has not changed since.
// The caller must hold mu.
func (r *run) checkNamespace(at name, explained view.Name) {
	if !r.Installation.deletes() || r.Installation.NoRegistry {
		return
	}
	for _, denied := range explained.Denied {
		isDenied := func(o object) bool { return o.Name == denied.Object.Name }
		for i := r.now; i > 0; i-- { // back to the last event that may have given the name to another object
			m, before := r.moments[i], r.moments[i-1]
			isChanged := m.Put != nil && isDenied(*m.Put)
			hasOtherEvent := m.Reload != nil || m.Restore != nil || m.Foreign != nil || m.Move != nil
			hasFaults := len(m.faults)+len(before.faults) > 0
			if isChanged || hasOtherEvent || hasFaults {
				break
			}

			requesters := before.requesting(at.host)
			wasPublished := before.wasSeen && before.wanted.records[at].hasAddress() && r.recordsAt(at, m.start).hasAddress()
			wasAlone := len(requesters) == 1 && isDenied(requesters[0])
			hasLasted := m.start-before.start > longestDeleteAfter+r.reactionTime()
			if wasAlone && wasPublished && hasLasted {
				r.violated(keepsNamespace, at, "is denied to %s: %s", denied.Object, denied.Why)
			}
		}
	}
}
