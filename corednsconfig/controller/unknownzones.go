package controller

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// A restore from a backup creates DNSForwardings one by one, without status, so a cluster may forward zones whose object is still missing.
// So the first rollout of a DNSForwarding in a cluster keeps the zones that
// it finds there. The condition UnknownZones lists these zones until they are specified again, or the next rollout removes them.

func keepsUnknownZones(status *v1alpha1.ClusterStatus) bool {
	return meta.IsStatusConditionTrue(status.Conditions, v1alpha1.UnknownZones)
}

// setUnknownZones updates the condition with the forwarded zones that are not specified.
func (fwd *forwarding) setUnknownZones(status *v1alpha1.ClusterStatus, r rollout.Report, specified rollout.Wish) {
	if !r.Is(rollout.Supported) {
		return // the cluster's zones were not read
	}
	unknown := slices.Clone(r.Forwarded)
	for _, f := range specified.Forwards {
		unknown = slices.DeleteFunc(unknown, func(zone string) bool { return slices.Contains(f.Zones, zone) })
	}
	if len(unknown) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.UnknownZones)
		return
	}
	fwd.setCondition(status, v1alpha1.UnknownZones, metav1.ConditionTrue, "NotSpecified",
		"zones of a DNSForwarding that may not be restored yet are kept: "+strings.Join(unknown, ", ")+
			". To remove them, set annotation "+v1alpha1.RetryAnnotation+" to a new value")
}

// forgetUnknownZones lets the next job remove all zones from a cluster that are not specified.
func (c *Controller) forgetUnknownZones(clusterID string) {
	for _, fwd := range c.forwardings {
		if status := fwd.clusters[clusterID]; status != nil {
			meta.RemoveStatusCondition(&status.Conditions, v1alpha1.UnknownZones)
		}
	}
}
