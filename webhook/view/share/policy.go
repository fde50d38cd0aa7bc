package share

import (
	"cmp"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

// Policy is how the rules of a cluster publish a host.
type Policy struct {
	Share    bool
	Priority int // a lower number is preferred
	// Ready returns the state of the pods behind the host, whose records resolvers cache for ttl. It is nil if the rules do not check pods.
	Ready func(ttl time.Duration) health.State

	Use       Use
	KeptSince time.Time // since when the records lack their object
	Addresses []string  // the values that the cluster requests for A, AAAA and CNAME

	failedRecently bool // this cluster has only just stopped serving the host; see HeartbeatMonitor.FailedRecently
}

// Use is why a cluster has addresses for a host. Unless they are Served, they only protect the name, and give way to other clusters.
type Use int8

// The uses.
const (
	Served     Use = iota // an object has them, or nothing shows otherwise
	Unselected            // their object exists, but a filter or a rule excludes it, so they probably work
	Incomplete            // their object has lost its address or Gateway
	Blocked               // their object is gone, and their deletion looks like a mistake
	Leaving               // their object is gone, and they wait for their deletion
)

func (u Use) lacksObject() bool { return u == Blocked || u == Leaving }

func (u Use) isDead() bool { return u == Incomplete || u.lacksObject() }

// decidesExclusion reports whether withExclusion applies. Records that are only kept may have no rule.
func (p Policy) decidesExclusion() bool { return p.Share || p.Use != Served }

// isAheadOf reports whether the cluster requests only other addresses than these records have, or only records such as MX.
func (p Policy) isAheadOf(records []backend.RRset) bool {
	isRequested := func(value string) bool { return slices.Contains(p.Addresses, value) }
	hasRequested := func(r backend.RRset) bool { return slices.ContainsFunc(r.Values, isRequested) }
	address := slices.IndexFunc(records, isAddress)
	isBesideAddress := func(r backend.RRset) bool { return !isAddress(r) && r.Name == records[address].Name }
	keepsOnlyOthers := address >= 0 && slices.ContainsFunc(records, isBesideAddress)
	return (len(p.Addresses) > 0 || keepsOnlyOthers) && !slices.ContainsFunc(records, hasRequested)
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
	othersInUse := n.othersInUse(own.Cluster, lost)
	isOtherInUse := len(othersInUse) > 0
	isReplaced := policy.Use != Served && isOtherInUse && canReplace(othersInUse, own)
	if policy.Use.lacksObject() && (isReplaced || !n.uses(own.Cluster)) {
		own.Excluded, own.Priority = true, leavingPriority
		if policy.Use == Blocked {
			own.Priority = lastResortPriority
		}
		return own
	}
	if own.isLeaving() { // the object is back
		own.Priority = lastResortPriority
	}
	if !policy.Share {
		policy.Priority = own.Priority
	}

	wasInUse := !n.recordsOf(own.Cluster).Excluded
	isAlone := len(n.without(own.Cluster)) == 0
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

	// With this mark, any cluster that joins or returns replaces the records at once.
	cannotReplace := func(c ClusterRecords) bool { return !canReplace([]ClusterRecords{c}, own) }
	awaitsReplacement := policy.Use.isDead() && !isOtherInUse && !slices.ContainsFunc(n.without(own.Cluster), cannotReplace)
	awaitsAddresses := !wasInUse && policy.isAheadOf(own.Records) // the former addresses must not return
	own.Excluded = !isInUse || isReplaced || awaitsReplacement || awaitsAddresses
	if !own.Excluded || isOtherInUse || isAlone {
		own.Priority = policy.Priority
	} else {
		own.Priority = n.priorityWhileAllFail(own, lost, policy)
	}
	return own
}

// othersInUse returns the records of the other clusters that are neither excluded nor lost.
func (n *Name) othersInUse(own string, lost []string) []ClusterRecords {
	return slices.DeleteFunc(n.without(own), func(c ClusterRecords) bool { return !c.isInUse(lost) })
}

// canReplace reports whether other clusters have addresses, if own has any. Its other records stay in the answer anyway.
func canReplace(others []ClusterRecords, own ClusterRecords) bool {
	hasAddress := func(c ClusterRecords) bool { return slices.ContainsFunc(c.Records, isAddress) }
	return slices.ContainsFunc(others, hasAddress) || !hasAddress(own)
}

// priorityWhileAllFail returns the priority of this cluster while it and all other clusters are excluded or lost.
//
// The answer is then made from the clusters with the lowest priority number. So the cluster that failed last gets the lowest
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
