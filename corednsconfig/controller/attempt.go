package controller

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/sleep"
)

// A cluster has one configuration for all DNSForwardings. A revision that it refuses or rolls back is therefore taken back, so that it
// does not prevent the changes and repairs of the others. To know which revision has failed, a cluster attempts only one at a time. After
// a refusal, the cluster waits, and then needs another place in a step of the rollout.

// toStored returns a cluster's status for the object. Its Revision is the one last assigned, and not the one to which the cluster has
// returned: a client waits for that Revision, and then reads the State.
func toStored(status *v1alpha1.ClusterStatus) *v1alpha1.ClusterStatus {
	stored := status.DeepCopy()
	if stored.Unwritten != nil {
		stored.Revision = stored.Unwritten.Revision
	}
	return stored
}

// fromStored is the reverse of toStored. A further attempt that was under way begins again.
func fromStored(stored *v1alpha1.ClusterStatus) *v1alpha1.ClusterStatus {
	status := stored.DeepCopy()
	if status.Unwritten != nil && status.Unwritten.Failures > 0 {
		status.Revision = status.Unwritten.Previous
	}
	return status
}

// isAttempted reports whether the next job of a cluster writes a revision for the first time.
func isAttempted(status *v1alpha1.ClusterStatus) bool {
	return status != nil && status.Unwritten != nil && status.Unwritten.Revision == status.Revision
}

// hasFailed reports whether a cluster has refused or rolled back the newest revision. Its status then describes that failure, also
// during further attempts.
func (fwd *forwarding) hasFailed(status *v1alpha1.ClusterStatus) bool {
	u := status.Unwritten
	return u != nil && u.Failures > 0 && u.Revision == fwd.newest.Name && !fwd.planning()
}

// patientAttempts is how often a cluster is asked before a refusal that can end by itself counts as final. The last of these attempts
// begins after three and a half minutes at the earliest. The one before can precede the central DNS's reload.
const patientAttempts = 4

// isRefusalFinal reports whether a cluster has refused the newest revision, and will probably do so until a user acts. The attempts go on.
func (fwd *forwarding) isRefusalFinal(status *v1alpha1.ClusterStatus) bool {
	if status.State != v1alpha1.StateRefused || status.LeavingSince != nil || !fwd.hasFailed(status) {
		return false
	}
	validated := meta.FindStatusCondition(status.Conditions, rollout.Validated)
	switch {
	case status.Unwritten.Failures >= patientAttempts:
		return true
	case validated == nil || validated.Status != metav1.ConditionFalse || validated.Reason == "Untested": // the cluster has a problem
		return false
	case validated.Reason == "LoadGate":
		// The release of the DNSForwarding can also bring the central DNS, or give it a zone, which it needs some time to load.
		former := allUpstreamsOf(fwd.revisions[status.Unwritten.Previous])
		return former.Len() > 0 && !former.IsSuperset(allUpstreamsOf(fwd.newest))
	}
	return true
}

func allUpstreamsOf(r v1alpha1.Revision) sets.Set[string] {
	all := sets.New[string]()
	for _, rule := range r.Rules {
		all.Insert(rule.Upstreams...)
	}
	return all
}

// isTakenBack reports whether a cluster has returned from the newest revision to its previous one.
func (fwd *forwarding) isTakenBack(status *v1alpha1.ClusterStatus) bool {
	return fwd.hasFailed(status) && !isAttempted(status)
}

// beginAttempt assigns the newest revision to a cluster.
func (fwd *forwarding) beginAttempt(status *v1alpha1.ClusterStatus) {
	if !fwd.hasFailed(status) {
		previous := status.Revision
		if isAttempted(status) {
			previous = status.Unwritten.Previous
		}
		status.Unwritten = &v1alpha1.Unwritten{Revision: fwd.newest.Name, Previous: previous}
		status.State = v1alpha1.StateUnderWay
		status.Diff = ""
		status.RolledBack = ""
	}
	status.Revision = fwd.newest.Name
}

// hasRejected reports whether a cluster has kept or restored its former configuration.
func hasRejected(r rollout.Report) bool {
	return stateOf(r) == v1alpha1.StateRefused || stateOf(r) == v1alpha1.StateRolledBack
}

// endAttempt keeps the attempted revision, or takes it back.
func (fwd *forwarding) endAttempt(status *v1alpha1.ClusterStatus, r rollout.Report, now time.Time) {
	if !hasRejected(r) {
		status.Unwritten = nil
		return
	}
	status.Revision = status.Unwritten.Previous
	delay := sleep.Doubled(notReadyFactor*firstRetry, longestRetry, int(status.Unwritten.Failures))
	if r.Condition(rollout.Validated).Reason == rollout.KeptElsewhere {
		delay = correctionRetry
	}
	fwd.retryAt[status.Name] = now.Add(delay)
	status.Unwritten.Failures++
}

// outcomeAfterFailure is outcomeOf for a cluster that has failed with the newest revision.
func (fwd *forwarding) outcomeAfterFailure(status *v1alpha1.ClusterStatus, s *clusterState, now time.Time) Outcome {
	switch {
	case status.RolledBack != "":
		return RolledBack
	case !s.isUsable() || status.State == v1alpha1.StateUnreachable || fwd.hasZoneConflict(status):
		return Skipped
	case isAttempted(status):
		return UnderWay
	case now.Before(fwd.retryAt[status.Name]):
		return Skipped
	}
	return Waiting
}

// restoreFailure shows the failure again, after a job has reached the cluster.
func (fwd *forwarding) restoreFailure(status *v1alpha1.ClusterStatus) {
	fwd.setReachable(status)
	status.State = v1alpha1.StateRefused
	if status.RolledBack != "" {
		status.State = v1alpha1.StateRolledBack
	}
}

// attemptsAnother reports whether a cluster is attempting a revision of another DNSForwarding.
func (c *Controller) attemptsAnother(fwd *forwarding, clusterID string) bool {
	for _, other := range c.forwardings {
		if other != fwd && isAttempted(other.clusters[clusterID]) {
			return true
		}
	}
	return false
}
