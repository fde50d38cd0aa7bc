package share

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Each cluster that shares a name stores its records in the name's TXT record. The answer is what is published at the name: it is computed
// from these records, and leaves out those of excluded clusters. A cluster is excluded if it cannot serve the name, or if it is lost, which
// means that its heartbeat has stopped.

// Due returns the changes that this cluster makes without a request of external-dns: its heartbeat, the exclusion of lost clusters and of
// its own records while it cannot serve them, the first sharing of existing records, and repairs of the answer. Until external-dns has
// requested its records, policies is nil, and this cluster's own records only change if they are unwanted.
func (m *HeartbeatMonitor) Due(z *Zone, policies map[string]Policy, now time.Time) []backend.Change {
	m.check(z, now)
	if anyFailureIsLeft := m.FailedRecently(now); !anyFailureIsLeft { // the call has removed the old failures
		m.failedHosts = map[string]time.Time{} // it may still be nil, and sharedNameChanges adds to it
	}
	// The heartbeat comes first, so that it does not wait for thousands of names.
	return append(m.heartbeatChange(z, now), m.sharedNameChanges(m.checked, policies, now)...)
}

// sharedNameChanges returns the changes of the names that this cluster shares or begins to share. If this cluster has just stopped
// serving a host, the host is added to failedHosts.
func (m *HeartbeatMonitor) sharedNameChanges(z *Zone, policies map[string]Policy, now time.Time) []backend.Change {
	var changes []backend.Change
	awaitingStandby := map[string]time.Time{}
	for _, host := range z.hosts() {
		n := z.Names[host]
		policy, decided := policies[host]
		own := n.recordsOf(z.registry.Owner())
		takesPart := policy.Share || len(own.Records) > 0
		if n.Err != nil || !takesPart {
			continue
		}
		if m.isUnusedAndUnwanted(n, own) {
			changes = append(changes, m.withdrawal(z, n, policy, now)...)
			continue
		}
		if watched, applies := m.standInFor(host, own); applies {
			policy, decided = watched, true
		}
		if m.AwaitsObjects && own.Excluded { // the object may be gone
			policy, decided = Policy{}, false
		}
		if decided && !policy.decidesExclusion() {
			due, awaitsStandby := m.stopSharing(z, n, now)
			if awaitsStandby {
				awaitingStandby[host] = cmp.Or(m.awaitingStandby[host], now)
			}
			changes = append(changes, due...)
			continue
		}

		_, policy.failedRecently = m.failedHosts[host]
		clusters, changed := n.updatedClusters(z.registry.Owner(), m.lost, policy)
		if !changed {
			changes = append(changes, z.repairs(n)...)
			continue
		}
		updated := Name{Clusters: clusters}
		hasJustFailed := !own.Excluded && updated.recordsOf(own.Cluster).Excluded
		if hasJustFailed {
			m.failedHosts[host] = now
		}
		changes = append(changes, z.rewriteClusters(n, clusters)...)
	}
	if policies == nil {
		return changes
	}
	m.awaitingStandby = awaitingStandby
	changes = append(changes, z.beginSharing(m.lost, policies)...)
	return append(changes, z.removeLeftovers(policies)...)
}

// standInFor returns the policy that follows from the watched objects, if external-dns does not report their changes. It only decides
// whether the stored records are in the answer.
func (m *HeartbeatMonitor) standInFor(host string, own ClusterRecords) (_ Policy, applies bool) {
	if m.StandIn == nil || len(own.Records) == 0 {
		return Policy{}, false
	}
	policy, isUnreported := m.StandIn(host)
	if !isUnreported {
		return Policy{}, false
	}
	isBesideAddress := func(r backend.RRset) bool { return r.Name == host && !isAddress(r) }
	isIP := func(value string) bool { return net.ParseIP(value) != nil } // external-dns may resolve a host name
	switch {
	case m.IsUnwanted(host, slices.DeleteFunc(slices.Clone(own.Records), isBesideAddress)) && slices.ContainsFunc(own.Records, isAddress):
		policy.Use = Blocked // only a synchronization shows whether the limit allows the deletion
	case slices.ContainsFunc(policy.Addresses, isIP) && policy.isAheadOf(own.Records):
		policy.Use = Incomplete
	}
	return policy, policy.decidesExclusion()
}

// beginSharing returns the changes of the existing names that this cluster's rules share, and that are not shared yet.
func (z *Zone) beginSharing(lost []string, policies map[string]Policy) (changes []backend.Change) {
	for _, host := range slices.Sorted(maps.Keys(policies)) {
		policy := policies[host]
		if !policy.Share || z.Names[host] != nil || z.CanPublish(host, policy) != nil {
			continue
		}
		// A name is unanswered if it has a TXT record with the records of clusters, but their answer is not published.
		if unanswered := z.unanswered[host]; unanswered != nil && z.lacksOwnership(unanswered) {
			changes = append(changes, z.repairs(unanswered)...) // the name was shared before, and only needs its ownership records again
		} else {
			changes = append(changes, z.shareExistingRecords(host, lost, policy)...)
		}
	}
	return changes
}

// shareExistingRecords returns the changes that make this cluster's existing records of a host a shared name.
func (z *Zone) shareExistingRecords(host string, lost []string, policy Policy) []backend.Change {
	n := z.newName(host)
	existing := n.Answer
	if len(existing) == 0 {
		return nil
	}
	own := ClusterRecords{Cluster: z.registry.Owner(), Priority: policy.Priority, Records: existing}
	// The records are published already. They are added to the name first, so that withExclusion does not treat them as new.
	n.Clusters = n.replacing(own)
	own = n.withExclusion(own, lost, policy)
	written, err := z.replaceClusters(n, n.replacing(own))
	if err != nil {
		return nil // a record with text that is not UTF-8 cannot be shared
	}
	return ifUnchanged(existing, written)
}

// removeLeftovers returns the changes that remove this cluster from the TXT records of names that are not shared any more.
func (z *Zone) removeLeftovers(policies map[string]Policy) (changes []backend.Change) {
	for _, host := range slices.Sorted(maps.Keys(z.unanswered)) {
		n := z.unanswered[host]
		if !n.hasRecordsOf(z.registry.Owner()) || policies[host].Share {
			continue
		}
		// This cluster no longer shares the name, but was interrupted before it removed its records from the TXT record.
		if rest, err := encodeClusters(host, n.without(z.registry.Owner())); err == nil {
			changes = append(changes, backend.Change{Old: n.txt, New: rest, Unit: host})
		}
	}
	return changes
}

// lacksOwnership reports whether the existing records of a name are the answer of this and other clusters, and only its ownership records
// are missing.
func (z *Zone) lacksOwnership(n *Name) bool {
	// The ownership record of a zone's apex can be in the parent zone. Then it is not part of the answer, and cannot be repaired.
	isOwnershipInZone := slices.ContainsFunc(n.Answer, func(r backend.RRset) bool { return r.Name != n.Host })
	if !isOwnershipInZone || !n.hasRecordsOf(z.registry.Owner()) {
		return false
	}
	isUnexpected := func(r backend.RRset) bool {
		existing := z.existing(r.Key)
		if r.Name != n.Host { // an ownership record
			return existing != nil
		}
		return existing == nil || !existing.Same(&r)
	}
	return !slices.ContainsFunc(n.Answer, isUnexpected)
}

// updatedClusters returns the records of all clusters, with lost clusters excluded, and with this cluster updated as its rules and pods
// require.
func (n *Name) updatedClusters(own string, lost []string, policy Policy) (clusters []ClusterRecords, changed bool) {
	clusters = slices.Clone(n.Clusters)
	anyClusterRemains := slices.ContainsFunc(clusters, func(c ClusterRecords) bool { return c.isInUse(lost) })
	if policy.decidesExclusion() && n.hasRecordsOf(own) {
		clusters = n.replacing(n.withExclusion(n.recordsOf(own), lost, policy))
		anyClusterRemains = len(n.othersInUse(own, lost)) > 0 || !policy.Use.isDead() || n.uses(own)
	}
	for i, c := range clusters {
		if anyClusterRemains && slices.Contains(lost, c.Cluster) { // if none remained, the last answer would be the best one
			clusters[i].Excluded = true
		}
	}
	sameState := func(a, b ClusterRecords) bool { return a.Excluded == b.Excluded && a.Priority == b.Priority }
	return clusters, !slices.EqualFunc(clusters, n.Clusters, sameState)
}

// repairs returns the changes that restore the answer of a name, or nil if the existing records already match the answer.
func (z *Zone) repairs(n *Name) []backend.Change {
	// With the same old and new state, answerChanges only corrects the existing records that differ from the answer.
	// The first change is always there: it only checks that the TXT record is unchanged.
	if changes := z.answerChanges(n.Host, n.txt, n.txt, n.Answer, n.Answer); len(changes) > 1 {
		return changes
	}
	return nil
}

// rewriteClusters is replaceClusters for records that were read from a TXT record. They can always be encoded again.
func (z *Zone) rewriteClusters(n *Name, clusters []ClusterRecords) []backend.Change {
	changes, _ := z.replaceClusters(n, clusters)
	return changes
}
