package controller

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// sameDecision is an upper limit for the time between conditions that one reconciliation sets.
const sameDecision = 10 * time.Second

// skipUnaffected marks the members whose condition ExternalDNS is older than the change that others wait for. A change of one install
// does not affect the clusters of other installs, so these must not count as its canaries.
func (fwd *forwarding) skipUnaffected(members []string, outcomes []Outcome) {
	transitionTimes := make([]time.Time, len(members))
	var waitingSince []time.Time
	for i, id := range members {
		rec := fwd.clusters[id]
		if c := meta.FindStatusCondition(rec.Conditions, v1alpha1.ExternalDNSInstalled); c != nil {
			transitionTimes[i] = c.LastTransitionTime.Time
		}
		if outcomes[i] == Waiting && rec.ExternalDNS != nil {
			waitingSince = append(waitingSince, transitionTimes[i])
		}
	}
	if len(waitingSince) == 0 {
		return
	}

	firstWaiting := slices.MinFunc(waitingSince, time.Time.Compare)
	changedAt := firstWaiting.Add(-sameDecision)
	for i, outcome := range outcomes {
		isWritten := outcome == Good || outcome == Unproven
		if isWritten && transitionTimes[i].Before(changedAt) {
			outcomes[i] = Skipped
		}
	}
}
