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
	all := m.requesting(at.host)
	isRefused := len(all) == 1 && all[0].isRefusedByService() && len(all[0].Addresses)+len(all[0].Gateways) > 0
	state := m.wanted.states[at]
	isAddressRefused := isRefused && state.State == view.Refused && isAddressRefusal(state.Why)
	return m.wanted.records[at].hasAddress() || isAddressRefused
}

// isOfFormerSibling reports whether records have a set identifier that the refused object of their name has never had, although it has one.
// Its record would exist beside them, and not replace them.
func (r *run) isOfFormerSibling(m moment, at name, existing records) bool {
	all := m.requesting(at.host)
	if len(all) != 1 || m.wanted.records[at].hasAddress() || len(all[0].setIDs()) == 0 {
		return false
	}
	mayBeItsOwn := func(record backend.RRset) bool {
		hasSetID := func(o object) bool { return o.Name == all[0].Name && slices.Contains(o.setIDs(), record.SetID) }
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
			all := m.requesting(at.host)
			isOneRoute := len(all) == 1 && isRoute(all[0].Kind)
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
	all := m.requesting(at.host)
	isDropped := len(all) == 1 && strings.HasPrefix(m.unrestricted.states[at].Decision, "drop by")
	if !isDropped || !strings.HasSuffix(explained.Object, "/"+all[0].Namespace+"/"+all[0].Name) {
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
		for i := r.now; i > 0; i-- {
			m, before := r.moments[i], r.moments[i-1]
			isChanged := m.Put != nil && isDenied(*m.Put)
			hasOtherEvent := m.Reload != nil || m.Restore != nil || m.Foreign != nil || m.Move != nil
			hasFaults := len(m.faults)+len(before.faults) > 0
			if isChanged || hasOtherEvent || hasFaults {
				break
			}

			all := before.requesting(at.host)
			wasPublished := before.wasSeen && before.wanted.records[at].hasAddress() && r.recordsAt(at, m.start).hasAddress()
			wasAlone := len(all) == 1 && isDenied(all[0])
			hasLasted := m.start-before.start > longestDeleteAfter+r.reactionTime()
			if wasAlone && wasPublished && hasLasted {
				r.violated(keepsNamespace, at, "is denied to %s: %s", denied.Object, denied.Why)
			}
		}
	}
}
