package share

import (
	"cmp"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/health"
)

// Policy is how the rules of a cluster publish a host.
type Policy struct {
	Share    bool
	Priority int
	// Ready returns the state of the pods behind the host, whose records resolvers cache for ttl. It is nil if the rules do not check pods.
	Ready func(ttl time.Duration) health.State

	failedRecently bool // see HeartbeatMonitor.FailedRecently
}

// podState returns the state of the pods behind these records.
func (p Policy) podState(records []backend.RRset) health.State {
	if p.Ready == nil {
		return health.Up
	}
	var ttl time.Duration
	for _, r := range records {
		if r.Type != "TXT" {
			ttl = max(ttl, r.TTL)
		}
	}
	return p.Ready(ttl)
}

// withExclusion returns this cluster's records with the Excluded and Priority that follow from its rules, its pods and the other clusters.
// lost are the clusters without a heartbeat.
//
// A cluster without ready pods is excluded while another cluster is in use. If all are excluded, computeAnswer chooses the lowest priority.
// So the cluster whose pods failed last gets a priority below all others, and its records stay in the answer. Clusters that fail together
// share that priority, because the cause may be the same, or the probes may be wrong. The first cluster that has ready pods again is then
// in use at once.
func (n *Name) withExclusion(own ClusterRecords, lost []string, policy Policy) ClusterRecords {
	before := n.recordsOf(own.Cluster)
	others := n.without(own.Cluster)
	otherInUse := slices.ContainsFunc(others, func(p ClusterRecords) bool { return !p.Excluded && !slices.Contains(lost, p.Cluster) })
	inUse := len(others) == 0
	switch policy.podState(own.Records) {
	case health.Up:
		inUse = true
	case health.Unknown:
		inUse = inUse || !before.Excluded
	case health.Recovering:
		inUse = !before.Excluded || !otherInUse
	}
	own.Excluded = !inUse
	if inUse || otherInUse {
		own.Priority = policy.Priority
		return own
	}

	if !before.Excluded {
		own.Priority = policy.Priority
	}
	lowest := slices.MinFunc(others, func(a, b ClusterRecords) int { return cmp.Compare(a.Priority, b.Priority) }).Priority
	lowestLost := slices.ContainsFunc(others, func(p ClusterRecords) bool { return p.Priority == lowest && slices.Contains(lost, p.Cluster) })
	switch {
	case len(before.Records) == 0: // this cluster begins to share the name
		own.Priority = max(own.Priority, lowest+1) // behind the clusters in the answer
	case !before.Excluded || lowestLost:
		own.Priority = min(own.Priority, lowest-1) // ahead of all others
	case policy.failedRecently:
		own.Priority = min(own.Priority, lowest) // together with the clusters in the answer
	}
	return own
}

// hasReplacement reports whether another running cluster is in the answer once this cluster has stopped sharing the name.
func (n *Name) hasReplacement(own ClusterRecords, lost []string) bool {
	return slices.ContainsFunc(n.Clusters, func(p ClusterRecords) bool {
		if p.Cluster == own.Cluster || slices.Contains(lost, p.Cluster) {
			return false
		}
		precedesOwn := own.Excluded && p.Priority < own.Priority
		return !p.Excluded || precedesOwn
	})
}
