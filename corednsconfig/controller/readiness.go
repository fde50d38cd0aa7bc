package controller

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// readiness is whether the spec has arrived wherever it can, as the reason of the condition Ready. Helm, Flux and Argo CD judge a release
// by that condition, and a large landscape nearly always has a broken cluster. So a failure only counts if the spec can be its cause.
type readiness string

const (
	allReady     readiness = "AllReady"
	someUnusable readiness = "SomeUnusable" // only clusters fail that would also fail with another spec
	progressing  readiness = "Progressing"
	failures     readiness = "Failures"
)

// readinessOf judges the selected clusters.
func readinessOf(selected []*v1alpha1.ClusterStatus) readiness {
	count, worst := map[v1alpha1.State]int{}, causedByCluster
	for _, cluster := range selected {
		count[cluster.State]++
		if isFailure(cluster.State) {
			worst = max(worst, causeOf(cluster))
		}
	}
	working, waiting := count[v1alpha1.StateReady]+count[v1alpha1.StatePlanned], count[v1alpha1.StatePending]
	switch {
	case working == len(selected):
		return allReady
	case worst == causedBySpec:
		return failures
	case count[v1alpha1.StateUnderWay] > 0, waiting > 0 && count[v1alpha1.StateUnresolved] == 0:
		return progressing
	case waiting > 0: // the rollout waits for clusters that do not resolve the zones
		return failures
	case working == 0 && worst == causedByEither: // no cluster shows that the spec can work
		return failures
	}
	return someUnusable
}

// cause is the probable cause of a cluster's failure. A higher value is stronger evidence against the spec.
type cause int

const (
	causedByCluster cause = iota
	causedByEither
	causedBySpec
)

func causeOf(failed *v1alpha1.ClusterStatus) cause {
	switch {
	case isOffline(failed):
		return causedByCluster
	case failed.Baseline == v1alpha1.BaselineReady:
		return causedBySpec
	case lacksDNS(failed):
		return causedByCluster
	}
	return causedByEither
}

// lacksDNS reports whether a cluster has no DNS to which zones can be added, as while it is being created.
func lacksDNS(cluster *v1alpha1.ClusterStatus) bool {
	return cluster.State == v1alpha1.StateUnsupported || meta.IsStatusConditionTrue(cluster.Conditions, rollout.Degraded)
}

// baselineBefore returns how a cluster has worked before a new revision.
func baselineBefore(cluster *v1alpha1.ClusterStatus) v1alpha1.Baseline {
	switch {
	case cluster.State == v1alpha1.StateReady:
		return v1alpha1.BaselineReady
	case cluster.State == v1alpha1.StateUnresolved:
		return v1alpha1.BaselineFailing
	case isFailure(cluster.State) && cluster.Baseline == v1alpha1.BaselineReady:
		return v1alpha1.BaselineWorking
	}
	return cluster.Baseline
}
