package controller

import (
	"reflect"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// When a DNSForwarding leaves a cluster, for example after a rename, others take over the zones and the release that they also specify.

// awaitsSuccessor is a reason of the condition Warning.
const awaitsSuccessor = "AwaitsSuccessor"

// successorOf checks the successors of fwd in a cluster that it leaves. awaited is the name of the oldest one whose rollout has not
// reached the cluster, or "". isReplaced reports that there are successors, and that all have reached it.
func (c *Controller) successorOf(fwd *forwarding, rec *v1alpha1.ClusterStatus) (awaited string, isReplaced bool) {
	leavingRules := fwd.revisions[rec.Revision]
	for _, other := range c.byAge() {
		if !other.isSuccessor(rec.Name, leavingRules) {
			continue
		}
		hasReachedCluster := other.clusters[rec.Name].Revision == other.newest.Name
		if !hasReachedCluster {
			return other.name(), false
		}
		isReplaced = true
	}
	return "", isReplaced
}

// isSuccessor reports whether fwd can write its rules to a cluster, and they have a zone in common with the leaving rules.
func (fwd *forwarding) isSuccessor(id string, leavingRules v1alpha1.Revision) bool {
	rec := fwd.clusters[id]
	if rec == nil || !fwd.applies() || !isMember(rec) {
		return false
	}
	if fwd.lostZone(rec) || rec.State == v1alpha1.StateUnsupported {
		return false
	}
	commonZone, _ := conflictingZone(leavingRules, []*forwarding{fwd})
	return commonZone != ""
}

// setAwaitedSuccessor adds a warning while a removal waits for a successor, and removes it afterwards.
func (fwd *forwarding) setAwaitedSuccessor(rec *v1alpha1.ClusterStatus, successor string) {
	if successor != "" && awaitsRemoval(rec) {
		fwd.setCondition(rec, v1alpha1.Warning, metav1.ConditionTrue, awaitsSuccessor, "the rules are kept until the rollout of DNSForwarding "+
			successor+" reaches the cluster. To remove them earlier, delete that DNSForwarding or set its mode to Plan")
	} else if c := meta.FindStatusCondition(rec.Conditions, v1alpha1.Warning); c != nil && c.Reason == awaitsSuccessor {
		meta.RemoveStatusCondition(&rec.Conditions, v1alpha1.Warning)
	}
}

// handOverInstalls moves releases that fwd no longer specifies to the DNSForwardings that do, so that they are not drained.
func (c *Controller) handOverInstalls(fwd *forwarding, oldestFirst []*forwarding) {
	if !fwd.deleting() && !fwd.applies() {
		return // in mode Plan or with an invalid spec, fwd keeps its releases
	}
	for id, rec := range fwd.clusters {
		hasObsoleteRelease := rec.ExternalDNS != nil && !fwd.desiredInstalls[id].specified
		if !hasObsoleteRelease || !c.clusters[id].isListed() {
			continue
		}
		for _, other := range oldestFirst {
			if other.applies() && c.continuesRelease(other.desiredInstalls[id], fwd, rec) {
				theirs := other.clusters[id]
				theirs.ExternalDNS = rec.ExternalDNS
				meta.RemoveStatusCondition(&theirs.Conditions, v1alpha1.ExternalDNSInstalled)
				fwd.forgetInstall(rec)
				break
			}
		}
	}
}

// continuesRelease reports whether next is the installed release, or an upgrade that still owns its records.
func (c *Controller) continuesRelease(next desiredInstall, fwd *forwarding, rec *v1alpha1.ClusterStatus) bool {
	if !next.specified || next.err != nil || !samePlace(rec.ExternalDNS, next.wish) {
		return false
	}
	if next.digest == rec.ExternalDNS.Digest {
		return true
	}
	former := c.specifiedInstall(fwd, c.clusters[rec.Name].Cluster)
	return former.specified && former.err == nil && reflect.DeepEqual(ownerIDs(former.wish), ownerIDs(next.wish))
}

// ownerIDs returns the values that set the owner ID in our chart and in that of external-dns.
func ownerIDs(w install.Wish) []any {
	nested, _ := w.Values["externalDNS"].(map[string]any) // nil if the values have no such section
	return []any{nested["txtOwnerId"], w.Values["txtOwnerId"]}
}
