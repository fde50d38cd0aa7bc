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

// successorOf returns a DNSForwarding that specifies one of the leaving zones, and whose rollout has not reached the cluster. If the
// rollouts of all such DNSForwardings have reached the cluster, the rules are replaced.
func (c *Controller) successorOf(fwd *forwarding, rec *v1alpha1.ClusterStatus) (awaited string, isReplaced bool) {
	for _, other := range c.byAge() {
		theirs := other.clusters[rec.Name]
		if theirs == nil || !other.applies() || !isMember(theirs) {
			continue
		}
		if other.lostZone(theirs) || theirs.State == v1alpha1.StateUnsupported {
			continue
		}
		if shared, _ := conflictingZone(fwd.revisions[rec.Revision], []*forwarding{other}); shared == "" {
			continue
		}
		if theirs.Revision != other.newest.Name {
			return other.name(), false
		}
		isReplaced = true
	}
	return "", isReplaced
}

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
		return
	}
	for id, rec := range fwd.clusters {
		if rec.ExternalDNS == nil || fwd.desiredInstalls[id].specified || !c.clusters[id].isListed() {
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
	nested, _ := w.Values["externalDNS"].(map[string]any)
	return []any{nested["txtOwnerId"], w.Values["txtOwnerId"]}
}
