package share

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// stopSharing returns the changes of a name that this cluster's rules no longer share, although an object still requests it. While another
// cluster is running, the name keeps the other clusters' records, and this cluster's records are excluded. Otherwise this cluster gets the
// name for itself.
//
// If the answer has only this cluster's records, the others are those of standby clusters. Their objects may be gone already, as at the end
// of a move to this cluster, and a slow cluster may not have withdrawn its records yet. So the answer stays until they have had the time.
func (m *HeartbeatMonitor) stopSharing(z *Zone, n *Name, now time.Time) (changes []backend.Change, awaitsStandby bool) {
	own := n.recordsOf(z.registry.Owner())
	if !n.hasReplacement(own, m.lost) {
		// The TXT record is deleted, and this cluster's records replace the answer.
		return z.answerChanges(n.Host, n.txt, nil, n.Answer, own.Records), false
	}
	if own.isLeaving() { // the object is back, so the last other cluster must not delete the name
		own.Priority = lastResortPriority
		return z.rewriteClusters(n, n.replacing(own)), false
	}
	if own.Excluded {
		return z.repairs(n), false
	}

	own.Excluded = true
	clusters := n.replacing(own)
	if !n.dependsOn(own.Cluster, m.lost) {
		return z.rewriteClusters(n, clusters), false
	}
	if m.isStandbyConfirmed(n.Host, clusters, now) {
		return z.rewriteClusters(n, clusters), true // the wait must not begin again if this write fails
	}
	return z.repairs(n), true
}

// dependsOn reports whether the answer is made from the records of a cluster, and from none of another cluster that is not lost.
func (n *Name) dependsOn(cluster string, lost []string) bool {
	_, sources := answerAndSources(n.Host, n.Clusters)
	isOther := func(source string) bool { return source != cluster && !slices.Contains(lost, source) }
	return slices.Contains(sources, cluster) && !slices.ContainsFunc(sources, isOther)
}

// isStandbyConfirmed reports whether the clusters that would make the answer have kept their records for Timeout since this cluster has
// stopped sharing the name, and are still running. A running cluster withdraws unused records that no object requests.
func (m *HeartbeatMonitor) isStandbyConfirmed(host string, clusters []ClusterRecords, now time.Time) bool {
	since, isWaiting := m.awaitingStandby[host]
	if !isWaiting || now.Sub(since) < m.Timeout {
		return false
	}
	_, successors := answerAndSources(host, clusters)
	return !slices.ContainsFunc(successors, func(cluster string) bool { return m.presenceOf(cluster) != Running })
}
