package controller

import (
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// handoverGrace is how long zones stay after their DNSForwarding was deleted, or has dropped them. Tools write one object after the other,
// so a DNSForwarding that takes over the zones can follow.
const handoverGrace = 5 * time.Second

// removal is the progress of removing the rules or external-dns from clusters. Like a rollout, it proceeds in steps of several clusters.
// Finished clusters leave the status, so after a restart, the remaining ones begin with the first step again.
type removal struct {
	started []string // IDs of the clusters in which it has begun, including the finished ones
}

// advance returns the clusters that are next, and records them as started. ids are the unfinished clusters in the order of the
// rollout, and outcomeOf has their progress.
func (r *removal) advance(ids []string, outcomeOf map[string]Outcome, steps Steps) (next []string) {
	// Next derives the step from the number of started clusters, so it also needs the finished ones.
	var outcomes []Outcome
	for _, id := range r.started {
		if _, unfinished := outcomeOf[id]; !unfinished {
			outcomes = append(outcomes, Good)
		}
	}
	finished := len(outcomes)
	for _, id := range ids {
		outcomes = append(outcomes, outcomeOf[id])
	}

	stage, indexes := Next(outcomes, steps)
	if stage == v1alpha1.StageDone {
		r.started = nil
	}
	for _, i := range indexes {
		next = append(next, ids[i-finished]) // outcomes begins with the finished clusters, which are not in ids
	}
	r.started = append(r.started, next...)
	return next
}

// awaitsRemoval reports whether a cluster is leaving, and keeps its rules until the removal reaches it.
func awaitsRemoval(status *v1alpha1.ClusterStatus) bool {
	return status.LeavingSince != nil && status.State == v1alpha1.StatePending
}

// startNextRemovals starts to remove the rules from the next clusters. Rules that another DNSForwarding replaces follow its rollout.
func (c *Controller) startNextRemovals(fwd *forwarding, now time.Time) {
	outcomes := map[string]Outcome{}
	for id, status := range fwd.clusters {
		if status.LeavingSince == nil {
			continue
		}
		awaitedSuccessor, isReplaced := c.successorOf(fwd, status)
		hasRules := needsRemoval(status)
		// The steps limit the damage of a wrong removal. They are not needed if a successor has replaced the rules, there are
		// no rules, or the cluster cannot be changed anyway.
		needsNoStep := isReplaced || !hasRules || !c.clusters[id].isUsable()
		if awaitsRemoval(status) && needsNoStep && fwd.mayRemove(now) {
			startRemoval(status, now)
		}

		if hasRules {
			outcomes[id] = c.ruleRemovalOutcome(id, status, awaitedSuccessor)
		}
		fwd.setAwaitedSuccessor(status, awaitedSuccessor)
	}
	for _, id := range c.advanceRemoval(fwd, &fwd.ruleRemoval, outcomes, now) {
		startRemoval(fwd.clusters[id], now)
	}
}

// ruleRemovalOutcome returns the progress of removing the rules from a leaving cluster.
func (c *Controller) ruleRemovalOutcome(id string, status *v1alpha1.ClusterStatus, awaitedSuccessor string) Outcome {
	switch {
	case !awaitsRemoval(status):
		return c.startedOutcome(request{cluster: id})
	case awaitedSuccessor != "":
		return Blocked
	}
	return Waiting
}

func startRemoval(status *v1alpha1.ClusterStatus, now time.Time) {
	status.State = v1alpha1.StateLeaving
	status.LeavingSince.Time = now // restarts the timeout orphanAfter, which must not include the wait for this step
}

// startNextUninstalls starts to remove external-dns from the next clusters for which it is no longer specified.
func (c *Controller) startNextUninstalls(fwd *forwarding, now time.Time) {
	outcomes := map[string]Outcome{}
	for id, status := range fwd.clusters {
		if status.ExternalDNS == nil || fwd.desiredInstalls[id].specified {
			continue
		}
		s := c.clusters[id]
		switch {
		case isUninstalling(status.ExternalDNS):
			outcomes[id] = c.startedOutcome(request{cluster: id, externalDNS: true})
		case !s.isUsable() || s.sourceFailed:
			outcomes[id] = Blocked
		default:
			outcomes[id] = Waiting
		}
	}
	for _, id := range c.advanceRemoval(fwd, &fwd.installRemoval, outcomes, now) {
		startUninstall(fwd.clusters[id].ExternalDNS)
	}
}

func (c *Controller) advanceRemoval(fwd *forwarding, r *removal, outcomes map[string]Outcome, now time.Time) []string {
	if !fwd.mayRemove(now) {
		return nil
	}
	ids := fwd.inRolloutOrder(slices.Collect(maps.Keys(outcomes)), c.clusters)
	return r.advance(ids, outcomes, fwd.steps(ids, c.clusters))
}

// startedOutcome returns the outcome of a started removal, whose job is r. A cluster in which it fails does not delay the others.
func (c *Controller) startedOutcome(r request) Outcome {
	if !c.clusters[r.cluster].isUsable() || c.retries.NumRequeues(r) > 0 {
		return Skipped
	}
	return UnderWay
}

// mayRemove reports whether a removal may start. In mode Plan, and with an invalid spec, only the deletion removes anything.
func (fwd *forwarding) mayRemove(now time.Time) bool {
	if fwd.deleting() {
		return now.Sub(fwd.deletionSeen) >= handoverGrace
	}
	return fwd.applies()
}

// applies reports whether the spec is to be written to clusters.
func (fwd *forwarding) applies() bool {
	return !fwd.deleting() && !fwd.planning() && fwd.specError == ""
}

// isUsable reports whether a cluster is listed, and has credentials.
func (s *clusterState) isUsable() bool { return s.isListed() && s.Config != nil }

func (s *clusterState) isListed() bool { return s != nil && s.present }
