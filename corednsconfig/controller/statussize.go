package controller

import (
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/secret"
)

// The API server accepts objects of up to 1.5 MiB. These limits are sufficient for 500 clusters. For more, details are omitted.
const (
	maxMessage = 512       // bytes of a condition's message
	maxDiff    = 8 << 10   // bytes of the diff of one cluster
	maxDiffs   = 256 << 10 // bytes of all diffs
	maxStatus  = 1 << 20   // bytes of the whole status
)

// truncate shortens the status until it is small enough: first diffs, then messages of good conditions, then the details of each cluster,
// and then all messages.
func truncate(s *v1alpha1.DNSForwardingStatus) {
	dropExcessDiffs(s)
	for _, step := range []shortening{
		{maxBytes: maxMessage, dropHealthy: true},
		{maxBytes: maxMessage, dropDetails: true},
		{maxBytes: shortMessage},
		{maxBytes: shortestMessage},
		{maxBytes: shortestMessage, dropAll: true},
	} {
		if text, _ := json.Marshal(s); len(text) <= maxStatus { // texts, numbers and times cannot fail
			return
		}
		for i := range s.Clusters {
			step.applyTo(&s.Clusters[i])
		}
	}
}

// dropExcessDiffs keeps the diffs of the first clusters, up to maxDiffs.
func dropExcessDiffs(s *v1alpha1.DNSForwardingStatus) {
	room := maxDiffs
	for i := range s.Clusters {
		c := &s.Clusters[i]
		room -= len(c.Diff) + len(c.InstallDiff)
		if room < 0 {
			c.Diff, c.InstallDiff = "", ""
		}
	}
}

const shortMessage, shortestMessage = 128, 16 // bytes

// shortening is a step of truncate. It drops some messages of conditions, and clips the others.
type shortening struct {
	maxBytes                          int
	dropHealthy, dropDetails, dropAll bool
}

func (s shortening) applyTo(cluster *v1alpha1.ClusterStatus) {
	if s.dropDetails {
		dropDetails(cluster)
	}
	for i := range cluster.Conditions {
		c := &cluster.Conditions[i]
		if s.drops(*c) {
			c.Message = ""
		} else {
			c.Message = secret.Clipped(c.Message, s.maxBytes)
		}
	}
	cluster.RolledBack = secret.Clipped(cluster.RolledBack, max(s.maxBytes, shortMessage))
}

// dropDetails removes what the next check of a cluster finds again, except for the reason of a failure.
func dropDetails(cluster *v1alpha1.ClusterStatus) {
	cluster.Dialect, cluster.Hash = "", ""
	cluster.Replicas, cluster.LoadedReplicas, cluster.ProbeMilliseconds = 0, 0, 0
	needed := []string{v1alpha1.ExternalDNSInstalled, v1alpha1.Kept, v1alpha1.UnknownZones}
	if c := decisiveCondition(cluster); c != nil && isFailure(cluster.State) {
		needed = append(needed, c.Type)
	}
	cluster.Conditions = slices.DeleteFunc(cluster.Conditions, func(c metav1.Condition) bool { return !slices.Contains(needed, c.Type) })
	for i := range cluster.Conditions {
		cluster.Conditions[i].ObservedGeneration = 0
	}
}

func (s shortening) drops(c metav1.Condition) bool {
	if c.Type == v1alpha1.Kept {
		return false // the conditions of the DNSForwarding repeat its message after a restart
	}
	if s.dropAll {
		return true
	}
	return s.dropHealthy && isHealthy(c)
}

func isHealthy(c metav1.Condition) bool {
	problems := []string{"Conflict", "Degraded", v1alpha1.Orphaned, v1alpha1.Warning, v1alpha1.UnknownZones}
	if slices.Contains(problems, c.Type) {
		return c.Status == metav1.ConditionFalse
	}
	return c.Status != metav1.ConditionFalse
}
