package share

import (
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// isUnusedAndUnwanted reports whether this cluster has records of a name that are not in the answer, and that no object requests.
func (m *HeartbeatMonitor) isUnusedAndUnwanted(n *Name, own ClusterRecords) bool {
	return m.IsUnwanted != nil && len(own.Records) > 0 && !n.uses(own.Cluster) && m.IsUnwanted(n.Host, own.Records)
}

// withdrawal returns the changes that keep this cluster's unused and unwanted records of a name from getting into the answer.
//
// The records of a standby are removed at once. Excluded ones stay until external-dns deletes them, so that they count towards the limit on
// deletions: if each cluster removed the names that it loses first, none might reach its limit. If another cluster still serves the name
// after Timeout, the cause has not reached that cluster, and the name needs no protection here.
//
// The records also stay while no other cluster is known to run. The deletion by external-dns then removes the whole name.
func (m *HeartbeatMonitor) withdrawal(z *Zone, n *Name, policy Policy, now time.Time) []backend.Change {
	own := n.recordsOf(z.registry.Owner())
	isSuperseded := policy.Use.lacksObject() && now.Sub(policy.KeptSince) >= m.Timeout && len(n.othersInUse(own.Cluster, m.lost)) > 0
	others, _ := z.remaining(n.without(own.Cluster)) // an error also means that no other cluster is known to run
	if len(others) > 0 && (!own.Excluded || isSuperseded) {
		return z.rewriteClusters(n, others)
	}
	if policy.Use == Served || policy.Use == Incomplete { // only the watch shows that the object is gone
		policy.Use = Leaving
		if own.Priority == lastResortPriority { // the deletion was blocked before a restart
			policy.Use = Blocked
		}
	}
	if clusters, changed := n.updatedClusters(own.Cluster, m.lost, policy); changed {
		return z.rewriteClusters(n, clusters)
	}
	return nil
}
