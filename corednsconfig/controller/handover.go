package controller

import (
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// When a DNSForwarding leaves a cluster, for example after a rename, others take over what they also specify: the forwarded
// zones, and the Helm release of external-dns. A DNSForwarding that takes over a zone is called a successor.

// awaitsSuccessor is a reason of the condition Warning.
const awaitsSuccessor = "AwaitsSuccessor"

// successorOf checks the successors of fwd in a cluster that it leaves. awaited is the name of the oldest one whose rollout has not
// reached the cluster, or "". isReplaced reports that there are successors, and that all have reached it.
func (c *Controller) successorOf(fwd *forwarding, status *v1alpha1.ClusterStatus) (awaited string, isReplaced bool) {
	leavingRules := v1alpha1.Revision{Rules: slices.Concat(fwd.revisions[status.Revision].Rules, status.MovingRules)}
	for _, other := range c.byAge() {
		if !other.isSuccessor(status.Name, leavingRules) {
			continue
		}
		theirs := other.clusters[status.Name]
		hasReachedCluster := theirs.Revision == other.newest.Name && !isAttempted(theirs)
		if !hasReachedCluster {
			return other.name(), false
		}
		isReplaced = true
	}
	return "", isReplaced
}

// isSuccessor reports whether fwd can write its rules to a cluster, and they have a zone in common with the leaving rules.
func (fwd *forwarding) isSuccessor(id string, leavingRules v1alpha1.Revision) bool {
	status := fwd.clusters[id]
	if status == nil || !fwd.applies() || !isMember(status) {
		return false
	}
	conflictsWithOlderForwarding := fwd.hasZoneConflict(status)
	if conflictsWithOlderForwarding || status.State == v1alpha1.StateUnsupported {
		return false
	}
	commonZone, _ := conflictingZone(leavingRules, []*forwarding{fwd})
	return commonZone != ""
}

// setAwaitedSuccessor adds a warning while a removal waits for a successor, and removes it afterwards.
func (fwd *forwarding) setAwaitedSuccessor(status *v1alpha1.ClusterStatus, successor string) {
	if successor != "" && awaitsRemoval(status) {
		fwd.setCondition(status, v1alpha1.Warning, metav1.ConditionTrue, awaitsSuccessor,
			"the rules are kept until the rollout of DNSForwarding "+successor+
				" reaches the cluster. To remove them earlier, delete that DNSForwarding or set its mode to Plan")
	} else if c := meta.FindStatusCondition(status.Conditions, v1alpha1.Warning); c != nil && c.Reason == awaitsSuccessor {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.Warning)
	}
}

// handOverInstalls moves releases that fwd no longer specifies to the DNSForwardings that do, so that their records are not deleted.
func (c *Controller) handOverInstalls(fwd *forwarding, oldestFirst []*forwarding) {
	if !fwd.deleting() && !fwd.applies() {
		return // in mode Plan or with an invalid spec, fwd keeps its releases
	}
	for id, status := range fwd.clusters {
		hasObsoleteRelease := status.ExternalDNS != nil && !fwd.desiredInstalls[id].specified
		if !hasObsoleteRelease || !c.clusters[id].isListed() {
			continue
		}
		for _, other := range oldestFirst {
			if other.applies() && c.continuesRelease(other.desiredInstalls[id], fwd, status) {
				theirs := other.clusters[id]
				theirs.ExternalDNS = status.ExternalDNS
				meta.RemoveStatusCondition(&theirs.Conditions, v1alpha1.ExternalDNSInstalled)
				fwd.forgetInstall(status)
				break
			}
		}
	}
}

// continuesRelease reports whether next, which another DNSForwarding specifies, is the release that fwd has installed in the cluster, or
// an upgrade of it with the same owner ID, which therefore still owns the records.
func (c *Controller) continuesRelease(next desiredInstall, fwd *forwarding, status *v1alpha1.ClusterStatus) bool {
	if !next.specified || next.err != nil || !samePlace(status.ExternalDNS, next.wish) {
		return false
	}
	if next.digest == status.ExternalDNS.Digest {
		return true
	}
	former := c.specifiedInstall(fwd, c.clusters[status.Name].Cluster)
	return former.specified && former.err == nil && reflect.DeepEqual(ownerIDs(former.wish), ownerIDs(next.wish))
}

// ownerIDs returns the values that set the owner ID in our chart and in that of external-dns.
func ownerIDs(w install.Wish) []any {
	nested, _ := w.Values["externalDNS"].(map[string]any) // nil if the values have no such section
	return []any{nested["txtOwnerId"], w.Values["txtOwnerId"]}
}
