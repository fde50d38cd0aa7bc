package controller

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/spokedns/spokedns/corednsconfig/fleet"
)

// A Secret or Cluster that is created again can get its labels in further steps. Meanwhile, the cluster would get another subdomain, or
// be deselected, and so lose its names.

// labelWait is how long such a cluster is not changed. The messages below repeat it.
const labelWait = 5 * time.Minute

// awaitsLabels is a reason of the condition Reachable.
const awaitsLabels fleet.Reason = "AwaitsLabels"

// update stores what a listing has about the cluster. If it has just returned without one of its labels, it keeps the former ones.
func (s *clusterState) update(found fleet.Cluster, now time.Time) {
	wasReplaced := !s.Created.Equal(found.Created) // possibly between two listings
	if (!s.present || wasReplaced) && !s.listedAt.IsZero() {
		s.returnedAt = now
	}
	if now.Sub(s.returnedAt) < labelWait {
		if missing := sets.KeySet(s.Labels).Difference(sets.KeySet(found.Labels)); len(missing) > 0 {
			text := "the cluster is listed again without the label " + sets.List(missing)[0] + ", and stays unchanged for five minutes"
			found.Labels, found.Config, found.Err = s.Labels, nil, &fleet.Unusable{Reason: awaitsLabels, Text: text}
		}
	}
	s.Cluster, s.present, s.sourceFailed, s.listedAt = found, true, false, now
}

// mayLackLabels reports whether a cluster's object has just replaced one whose labels this process has not seen.
func (c *Controller) mayLackLabels(s *clusterState, found fleet.Cluster, now time.Time) bool {
	if !s.listedAt.IsZero() || now.Sub(found.Created) >= labelWait {
		return false
	}
	isOlder := func(condition metav1.Condition) bool { return condition.LastTransitionTime.Time.Before(found.Created) }
	for _, fwd := range c.forwardings {
		if status := fwd.clusters[found.ID]; status != nil && slices.ContainsFunc(status.Conditions, isOlder) {
			return true
		}
	}
	return false
}

// awaitUnknownLabels treats a cluster like one whose source cannot be listed, so that no selector decides about it.
func (s *clusterState) awaitUnknownLabels() {
	s.Config, s.sourceFailed = nil, true
	s.Err = &fleet.Unusable{Reason: awaitsLabels, Text: "its object was created again, and has five minutes to get its labels"}
}
