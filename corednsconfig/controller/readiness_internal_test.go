package controller

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// clustersIn returns a cluster for each word, which is STATE or STATE/BASELINE. Offline is Unreachable because of a timeout.
func clustersIn(words ...string) (all []*v1alpha1.ClusterStatus) {
	for _, word := range words {
		state, baseline, _ := strings.Cut(word, "/")
		c := &v1alpha1.ClusterStatus{State: v1alpha1.State(state), Baseline: v1alpha1.Baseline(baseline)}
		if state == "Offline" {
			c.State = v1alpha1.StateUnreachable
			c.Conditions = []metav1.Condition{{Type: v1alpha1.Reachable, Status: metav1.ConditionFalse, Reason: "Timeout"}}
		}
		all = append(all, c)
	}
	return all
}

func TestReadinessOf(t *testing.T) {
	for clusters, want := range map[string]readiness{
		"Ready Ready":                     allReady,
		"Planned Planned":                 allReady,
		"Ready Offline":                   someUnusable,
		"Planned Offline":                 someUnusable,
		"Offline":                         someUnusable,
		"Offline/Ready Ready":             someUnusable,
		"Unsupported":                     someUnusable,
		"Ready Unresolved":                someUnusable,
		"Ready Unresolved/Failing":        someUnusable,
		"Ready Refused Conflict":          someUnusable,
		"Ready Ready Unresolved/Ready":    failures,
		"Ready Unreachable/Ready":         failures,
		"UnderWay Refused/Ready":          failures,
		"Unresolved/Failing":              failures,
		"Refused Offline":                 failures,
		"Unreachable":                     failures,
		"Ready Unresolved Pending":        failures,
		"Refused Pending":                 progressing,
		"Unresolved/Failing UnderWay":     progressing,
		"Ready Offline Pending/Ready":     progressing,
		"UnderWay/Ready Unresolved Ready": progressing,
	} {
		if got := readinessOf(clustersIn(strings.Fields(clusters)...)); got != want {
			t.Errorf("%s: got %s, want %s", clusters, got, want)
		}
	}
}

func TestAnOfflineClusterChangesNoVerdict(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cluster := rapid.StringMatching(`(Ready|Pending|UnderWay|Refused|Unsupported|Unreachable|Offline|Unresolved|Conflict)/(Ready|Failing|)`)
		others := rapid.SliceOfN(cluster, 1, 5).Draw(t, "others")
		want := readinessOf(clustersIn(others...))
		if want == allReady {
			want = someUnusable
		}
		position := rapid.IntRange(0, len(others)).Draw(t, "position")
		if got := readinessOf(clustersIn(slices.Insert(others, position, "Offline/Ready")...)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
