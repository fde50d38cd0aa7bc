package controller

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// sameDecision is an upper limit for the time between conditions that one reconciliation sets.
const sameDecision = 10 * time.Second

// skipUnaffected keeps clusters that a change does not affect from counting as its canaries. For example, after an edit of
// installs[1], the clusters of installs[0] are still Good, but prove nothing about the edit. They are recognized by a condition
// ExternalDNS that is older than the change, and their outcomes become Skipped. outcomes[i] belongs to members[i].
func (fwd *forwarding) skipUnaffected(members []string, outcomes []Outcome) {
	changedAt, found := fwd.timeOfPendingChange(members, outcomes)
	if !found {
		return
	}
	for i, id := range members {
		isWritten := outcomes[i] == Good || outcomes[i] == Unproven
		if isWritten && lastInstallTransition(fwd.clusters[id]).Before(changedAt) {
			outcomes[i] = Skipped
		}
	}
}

// timeOfPendingChange returns a time shortly before the first installed release began to wait for a change, or false if none waits.
func (fwd *forwarding) timeOfPendingChange(members []string, outcomes []Outcome) (time.Time, bool) {
	var waitingSince []time.Time
	for i, id := range members {
		if rec := fwd.clusters[id]; outcomes[i] == Waiting && rec.ExternalDNS != nil {
			waitingSince = append(waitingSince, lastInstallTransition(rec))
		}
	}
	if len(waitingSince) == 0 {
		return time.Time{}, false
	}
	return slices.MinFunc(waitingSince, time.Time.Compare).Add(-sameDecision), true
}

// lastInstallTransition returns when the condition ExternalDNS last changed its status, or zero if the cluster does not have it.
func lastInstallTransition(rec *v1alpha1.ClusterStatus) time.Time {
	if c := meta.FindStatusCondition(rec.Conditions, v1alpha1.ExternalDNSInstalled); c != nil {
		return c.LastTransitionTime.Time
	}
	return time.Time{}
}

// assignedInstallOutcome returns the outcome in a cluster that the rollout of external-dns has reached. A failure that says nothing about
// the specification is Skipped, so that another cluster takes its place.
func (c *Controller) assignedInstallOutcome(status *v1alpha1.ClusterStatus) Outcome {
	condition := meta.FindStatusCondition(status.Conditions, v1alpha1.ExternalDNSInstalled)
	switch {
	case condition != nil && condition.Status == metav1.ConditionTrue:
		return Good
	case isOffline(status):
		return Skipped
	case condition == nil || condition.Reason == string(install.Installing):
		return UnderWay
	}
	switch install.Reason(condition.Reason) {
	case install.SubdomainRefused:
		return Skipped
	case install.Unhealthy, install.BadValues, install.SecretMissing, install.SecretRefused, install.JoinFailed:
		return Unproven // the cause can be in the specification, or at the center
	}
	// The cluster refuses the release. openMCP only grants the permissions in a namespace some time after that was created.
	const attemptsUntilGranted = 3
	failures := c.retries.NumRequeues(request{cluster: status.Name, externalDNS: true})
	awaitsPermissions := fleet.SourceOf(status.Name) == v1alpha1.OpenMCP && failures <= attemptsUntilGranted
	if status.ExternalDNS.Baseline == v1alpha1.BaselineNew && !awaitsPermissions {
		return Skipped
	}
	return Unproven
}

// isOffline reports whether the last job for a cluster's rules could not use its API server at all.
func isOffline(status *v1alpha1.ClusterStatus) bool {
	c := meta.FindStatusCondition(status.Conditions, v1alpha1.Reachable)
	concernsOnlyRules := c != nil && (c.Reason == "Forbidden" || c.Reason == "Error")
	return c != nil && c.Status == metav1.ConditionFalse && !concernsOnlyRules
}

// noteInstallBaseline stores whether a release fails, before its condition says that it waits for a change.
func noteInstallBaseline(status *v1alpha1.ClusterStatus) {
	c := meta.FindStatusCondition(status.Conditions, v1alpha1.ExternalDNSInstalled)
	noFailures := []string{
		string(install.Installed), string(install.Installing), string(install.Draining), string(install.Removing),
		string(install.BadValues), installPending, installConflict, planned, noMatch,
	}
	if status.ExternalDNS != nil && c != nil && !slices.Contains(noFailures, c.Reason) {
		status.ExternalDNS.Baseline = v1alpha1.BaselineFailing
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ExternalDNSInstalled) // timeOfPendingChange needs the time of the change
	}
}

// wasInstallFailing reports whether a cluster failed before the change of external-dns. If that has never run, the cluster's own DNS shows
// whether the cluster works: one that is still being created has none.
func wasInstallFailing(status *v1alpha1.ClusterStatus) bool {
	if release := status.ExternalDNS; release != nil && release.Baseline != v1alpha1.BaselineNew {
		return release.Baseline == v1alpha1.BaselineFailing
	}
	return lacksDNS(status) || status.State == v1alpha1.StateUnreachable
}
