package controller

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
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
