package controller

import (
	"slices"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// ruleJob returns the job for a cluster's forwarding rules, or nil if there is nothing to write, remove or plan. The job merges the
// rules of its contributors: the DNSForwardings that have assigned a revision to the cluster, and are not removing it yet.
func (s *clusterState) ruleJob(oldestFirst []*forwarding) *job {
	j := &job{cluster: s.Cluster, revisions: map[string]string{}, toPlan: map[string]plannedWish{}, stable: true}
	var contributors []*forwarding
	for _, fwd := range oldestFirst {
		status := fwd.clusters[s.ID]
		if status == nil || !needsRemoval(status) {
			continue
		}
		removalHasStarted := status.LeavingSince != nil && !awaitsRemoval(status)
		if removalHasStarted {
			j.withdrawn = append(j.withdrawn, fwd.name())
		} else if hasRevision(status) {
			contributors = append(contributors, fwd)
		}
	}

	contributions := j.addRules(contributors)
	inactive := j.addStates(contributors)
	planDigests := j.addPlans(oldestFirst, contributors, contributions)
	if len(j.revisions)+len(j.withdrawn)+len(j.toPlan) == 0 {
		return nil
	}
	j.digest = digest([]any{j.wishDigest, j.revisions, inactive, j.withdrawn, planDigests})
	return j
}

// addRules sets the merged rules and the base domain of the job, and returns the part of each contributor.
func (j *job) addRules(contributors []*forwarding) (contributions []contribution) {
	keepUnknown := false
	for _, fwd := range contributors {
		status := fwd.clusters[j.cluster.ID]
		contributions = append(contributions, fwd.assigned(status))
		j.revisions[fwd.name()] = status.Revision
		if isAttempted(status) {
			j.attempted, j.justStarted = fwd.name(), true
		}
		keepUnknown = keepUnknown || keepsUnknownZones(status)
		if j.domain == "" { // the oldest contributor that has one wins
			j.domain = baseDomain(fwd.object, fwd.revisions[status.Revision], j.cluster)
		}
	}
	j.wish = mergedWish(contributions)
	// Unknown zones are those that the cluster already forwards, but that no contributor specifies. Beside keeps all of them, so it must
	// be off while zones are withdrawn.
	j.wish.Beside = keepUnknown && len(j.withdrawn) == 0
	j.wishDigest = digest(j.wish)
	return contributions
}

// addStates adds the states of the active contributors, and returns the names of the others. An inactive contributor waits for its
// removal, has lost a zone to an older one, or has returned to its previous revision; the results of jobs do not change its state.
func (j *job) addStates(contributors []*forwarding) (inactive []string) {
	for _, fwd := range contributors {
		status := fwd.clusters[j.cluster.ID]
		if awaitsRemoval(status) || fwd.hasZoneConflict(status) || fwd.isTakenBack(status) {
			inactive = append(inactive, fwd.name())
		} else {
			j.addState(fwd, status)
		}
	}
	return inactive
}

// addState sets j.stable and j.justStarted from the state of one contributor. The job is stable if the rules of all are written.
func (j *job) addState(fwd *forwarding, status *v1alpha1.ClusterStatus) {
	isWritten := status.State == v1alpha1.StateReady || status.State == v1alpha1.StateUnresolved
	if !isWritten {
		j.stable = false
	}
	// A pending cluster can have the newest revision, for example if an edit was reverted before it reached the cluster.
	isReverted := status.State == v1alpha1.StatePending && status.Revision == fwd.newest.Name
	if status.State == v1alpha1.StateUnderWay || isReverted {
		j.justStarted = true
	}
}

// addPlans adds the rules to plan, and returns their digests by DNSForwarding. A plan shows what would change if one DNSForwarding had its
// newest rules in the cluster, while the others keep theirs. contributors and contributions have the same order.
func (j *job) addPlans(oldestFirst, contributors []*forwarding, contributions []contribution) map[string]string {
	planned := map[string]string{}
	for _, fwd := range oldestFirst { // plan the newest rules if they are not in the cluster
		status := fwd.clusters[j.cluster.ID]
		if !fwd.needsPlan(status) {
			continue
		}

		newest := fwd.contribution(fwd.newest)
		withNewest := slices.Clone(contributions)
		if i := slices.Index(contributors, fwd); i >= 0 {
			withNewest[i] = newest
		} else {
			withNewest = append(withNewest, newest)
		}

		w := mergedWish(withNewest)
		// The first rollout in a cluster keeps unknown zones, so its plan must not show their removal.
		plansFirstRollout := fwd.planning() && !hasRevision(status)
		w.Beside = plansFirstRollout && keepsUnknownZones(status)
		planned[fwd.name()] = digest(w)
		j.toPlan[fwd.name()] = plannedWish{wish: w, digest: planned[fwd.name()], revision: fwd.newest.Name}
	}
	return planned
}

// needsPlan reports whether the newest rules are to be planned for a cluster.
func (fwd *forwarding) needsPlan(status *v1alpha1.ClusterStatus) bool {
	if status == nil || status.LeavingSince != nil {
		return false
	}
	if fwd.specError != "" || fwd.deleting() || fwd.hasZoneConflict(status) {
		return false
	}
	return status.Revision != fwd.newest.Name || fwd.planning()
}
