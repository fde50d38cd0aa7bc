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
	Priority int // a lower number is preferred
	// Ready returns the state of the pods behind the host, whose records resolvers cache for ttl. It is nil if the rules do not check pods.
	Ready func(ttl time.Duration) health.State

	failedRecently bool // this cluster has only just lost the ready pods of the host; see HeartbeatMonitor.FailedRecently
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
// lost are the clusters without a heartbeat. A cluster is "in use" if it is not excluded from the answer.
func (n *Name) withExclusion(own ClusterRecords, lost []string, policy Policy) ClusterRecords {
	wasInUse := !n.recordsOf(own.Cluster).Excluded
	others := n.without(own.Cluster)
	isAlone := len(others) == 0
	isOtherInUse := slices.ContainsFunc(others, func(p ClusterRecords) bool { return !p.Excluded && !slices.Contains(lost, p.Cluster) })

	var isInUse bool
	switch policy.podState(own.Records) {
	case health.Up:
		isInUse = true
	case health.Unknown: // missing information changes nothing
		isInUse = isAlone || wasInUse
	case health.Recovering: // if no cluster is in use, the first one with ready pods returns without the usual delay
		isInUse = wasInUse || !isOtherInUse
	default: // no pod is ready, but the only cluster of a name is never excluded
		isInUse = isAlone
	}

	own.Excluded = !isInUse
	if isInUse || isOtherInUse {
		own.Priority = policy.Priority
	} else {
		own.Priority = n.priorityWhileAllFail(own, lost, policy)
	}
	return own
}

// priorityWhileAllFail returns the priority of this cluster while it and all other clusters are excluded or lost.
//
// The answer is then made from the clusters with the lowest priority number. So the cluster whose pods failed last gets the lowest
// of all, and its records stay in the answer. Clusters that fail together share that priority, because the cause may be the same, or the
// probes may be wrong.
func (n *Name) priorityWhileAllFail(own ClusterRecords, lost []string, policy Policy) int {
	others := n.without(own.Cluster)
	lowest := slices.MinFunc(others, func(a, b ClusterRecords) int { return cmp.Compare(a.Priority, b.Priority) }).Priority
	isLostButPreferred := func(p ClusterRecords) bool { return p.Priority == lowest && slices.Contains(lost, p.Cluster) }

	before := n.recordsOf(own.Cluster)
	beginsSharing := len(before.Records) == 0
	hasJustFailed := !before.Excluded
	priority := own.Priority
	if hasJustFailed {
		priority = policy.Priority
	}
	switch {
	case beginsSharing:
		return max(priority, lowest+1) // behind the clusters in the answer
	case hasJustFailed:
		return min(priority, lowest-1) // ahead of all others
	case slices.ContainsFunc(others, isLostButPreferred):
		return min(priority, lowest-1) // this cluster still runs, so it displaces one without a heartbeat
	case policy.failedRecently:
		return min(priority, lowest) // together with the clusters in the answer
	}
	return priority
}

// hasReplacement reports whether another running cluster is in the answer once this cluster has stopped sharing the name.
func (n *Name) hasReplacement(own ClusterRecords, lost []string) bool {
	return slices.ContainsFunc(n.Clusters, func(p ClusterRecords) bool {
		if p.Cluster == own.Cluster || slices.Contains(lost, p.Cluster) {
			return false
		}
		precedesOwn := own.Excluded && p.Priority < own.Priority // among excluded clusters, the lower number is in the answer
		return !p.Excluded || precedesOwn
	})
}
