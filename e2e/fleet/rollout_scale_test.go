package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// A rollout to 200 clusters has three steps: cluster 0 as the canary, clusters 1 to 20, and the rest. These are indexes of clusters.
const (
	lastStepStart = 21
	faultyAt      = 7   // does not load the changed rules
	refusedAt     = 42  // refuses connections
	hungAt        = 117 // never responds
)

// The upstreams of the forwarding rules.
const firstUpstream, secondUpstream = "10.0.0.53", "10.0.1.53"

// largeFleet is a management cluster with corednsconfig, and 200 fake clusters.
type largeFleet struct {
	platform   *stack.APIServer
	controller *stack.Part
	url        string               // of its metrics
	clusters   map[int]*fakeCluster // only the reachable ones
	took       time.Duration        // until all of them were ready; 0 before that
}

func newLargeFleet(t *testing.T, s *stack.Stack, name, program string, unreachableURLs map[int]string) *largeFleet {
	t.Helper()
	platform, err := s.APIServer(t.Context(), stack.APIServerConfig{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	if err := platform.ApplyCRDs(t.Context(), crdPath()); err != nil {
		t.Fatal(err)
	}
	apply(t, platform, "apiVersion: v1\nkind: Namespace\nmetadata: {name: dns}\n")

	fleet := &largeFleet{platform: platform, clusters: map[int]*fakeCluster{}}
	var caCert string // any valid certificate, for the kubeconfigs of the unreachable clusters
	for i := range clusters {
		if unreachableURLs[i] == "" {
			c := newFakeCluster(t, fmt.Sprintf("of-%d", i), time.Second)
			fleet.clusters[i] = c
			caCert = c.caCert
			registerCluster(t, platform, i, c.url, c.caCert)
		}
	}
	for i, url := range unreachableURLs {
		registerCluster(t, platform, i, url, caCert)
	}

	fleet.controller, fleet.url = start(t, s, "corednsconfig-"+name, program, platform.Kubeconfig,
		"--source=Kubeconfig", "--call=10s", "--discover=30s", "--log-level=info")
	return fleet
}

func (fleet *largeFleet) setUpstream(t *testing.T, upstream string) {
	t.Helper()
	apply(t, fleet.platform, forwardingYAML("landscape", "Apply", "openmcp.cluster", upstream))
}

// await waits until want accepts the status.
func (fleet *largeFleet) await(t *testing.T, want func(f *v1alpha1.DNSForwarding) error) *v1alpha1.DNSForwarding {
	t.Helper()
	var f *v1alpha1.DNSForwarding
	hasWantedStatus := func(context.Context) error {
		f = forwardingOf(t, fleet.platform, "landscape")
		return want(f)
	}
	if err := stack.Eventually(t.Context(), 20*time.Minute, hasWantedStatus); err != nil {
		t.Fatalf("%v\n%s: %+v", err, f.Status.Stage, f.Status.Summary)
	}
	return f
}

// clusterStatus returns the status of cluster number i.
func clusterStatus(f *v1alpha1.DNSForwarding, i int) v1alpha1.ClusterStatus {
	for _, c := range f.Status.Clusters {
		if c.Name == idOf(i) {
			return c
		}
	}
	return v1alpha1.ClusterStatus{}
}

func (c *fakeCluster) forwardsTo(upstream string) bool {
	return strings.Contains(c.corefile(), "forward . "+upstream)
}

func idOf(i int) string { return fmt.Sprintf("kubeconfig/dns/c%03d", i) }

// Two fleets are rolled out at the same time. In one, all clusters are healthy. In the other, one cluster hangs, one refuses
// connections, and one fails a query. A later change halts at a cluster that does not load it, and continues after the retry annotation is
// set.
func TestRolloutReaches200Clusters(t *testing.T) {
	s := stack.ForTest(t)
	program := build(t)
	healthy := newLargeFleet(t, s, "healthy", program, nil)
	degraded := newLargeFleet(t, s, "degraded", program,
		map[int]string{hungAt: "https://" + hangingServer(t), refusedAt: "https://127.0.0.1:9"})
	degraded.clusters[lastStepStart].failOnce.Store(true)
	converge(t, map[string]*largeFleet{"healthy": healthy, "degraded": degraded})
	t.Logf("%d clusters in three steps, 50 at a time: all healthy, converged within %s; "+
		"one hung and one refusing, the other %d converged within %s",
		clusters, healthy.took.Round(100*time.Millisecond), len(degraded.clusters), degraded.took.Round(100*time.Millisecond))

	f := degraded.await(t, func(f *v1alpha1.DNSForwarding) error {
		if clusterStatus(f, hungAt).State != v1alpha1.StateUnreachable || clusterStatus(f, refusedAt).State != v1alpha1.StateUnreachable {
			return fmt.Errorf("the hung one is %s, the other %s", clusterStatus(f, hungAt).State, clusterStatus(f, refusedAt).State)
		}
		return nil
	})
	for i, reason := range map[int]string{hungAt: "Timeout", refusedAt: "NoConnection"} {
		if c := condition(t, f, idOf(i), v1alpha1.Reachable); c.Status != metav1.ConditionFalse || c.Reason != reason {
			t.Errorf("cluster %d: %+v, want %s", i, c, reason)
		}
	}

	t.Run("a failed reload halts the rollout", func(t *testing.T) { testHaltAndRetry(t, degraded) })

	for name, fleet := range map[string]*largeFleet{"healthy": healthy, "degraded": degraded} {
		peak := peakMemory(t, fleet.controller)
		t.Logf("%s: peak of memory %d MiB", name, peak>>20)
		if peak > maxMemory {
			t.Errorf("%s: peak memory is %d MiB, want at most %d", name, peak>>20, maxMemory>>20)
		}
	}
}

// converge rolls out the first rules in all fleets, and checks each cluster.
func converge(t *testing.T, all map[string]*largeFleet) {
	t.Helper()
	started := time.Now()
	for _, fleet := range all {
		fleet.setUpstream(t, firstUpstream)
	}

	allAreReady := func(context.Context) error {
		for name, fleet := range all {
			if isDone := fleet.took != 0; isDone {
				continue
			}
			if err := fleet.checkAllReady(t, name); err != nil {
				return err
			}
			fleet.took = time.Since(started)
		}
		return nil
	}
	if err := stack.Eventually(t.Context(), 20*time.Minute, allAreReady); err != nil {
		t.Fatal(err)
	}

	for name, fleet := range all {
		for i, c := range fleet.clusters {
			if err := c.checkClean(t); err != nil {
				t.Errorf("%s: cluster %d: %v", name, i, err)
			}
			if !c.forwardsTo(firstUpstream) {
				t.Errorf("%s: cluster %d:\n%s", name, i, c.corefile())
			}
		}
	}
}

// checkAllReady returns an error with some examples unless all reachable clusters are ready.
func (fleet *largeFleet) checkAllReady(t *testing.T, name string) error {
	t.Helper()
	status := forwardingOf(t, fleet.platform, "landscape").Status
	if int(status.Summary.Ready) == len(fleet.clusters) {
		return nil
	}
	unready := slices.DeleteFunc(status.Clusters, func(c v1alpha1.ClusterStatus) bool { return c.State == v1alpha1.StateReady })
	const maxExamples = 3
	examples := unready[:min(len(unready), maxExamples)]
	unsupportedErr := fleet.clusters[0].checkRequests() // a request that the fakes do not support may be the cause
	return errors.Join(unsupportedErr, fmt.Errorf("%s: %s, %+v\n%+v", name, status.Stage, status.Summary, examples))
}

// testHaltAndRetry changes the rules. In one cluster of the second step, they pass the test in a trial pod, but the replicas then fail to
// load them. That cluster must be rolled back, the rest of its step must finish, and the last step must not begin.
func testHaltAndRetry(t *testing.T, fleet *largeFleet) {
	rolledBack := alerttest.Watch(t, "corednsconfig", "SpokednsForwardingRolledBack", fleet.url)
	rolledBack.Silent()
	faulty := fleet.clusters[faultyAt]
	faulty.refuse(secondUpstream)
	corefilesBefore, writesBefore := map[int]string{}, map[int]int64{}
	for i, c := range fleet.clusters {
		corefilesBefore[i] = c.corefile()
		writesBefore[i] = c.writes.Load()
	}

	began := time.Now()
	fleet.setUpstream(t, secondUpstream)
	f := fleet.await(t, func(f *v1alpha1.DNSForwarding) error {
		for i := range lastStepStart {
			want := v1alpha1.StateReady
			if i == faultyAt {
				want = v1alpha1.StateRolledBack
			}
			if r := clusterStatus(f, i); r.State != want || r.Revision != f.Status.Revision {
				return fmt.Errorf("cluster %d is %s, want %s", i, r.State, want)
			}
		}
		return nil
	})
	t.Logf("the rollout halted and running changes finished within %s", time.Since(began).Round(100*time.Millisecond))

	halted := meta.FindStatusCondition(f.Status.Conditions, v1alpha1.Halted)
	isHalted := f.Status.Stage == v1alpha1.StageHalted && halted != nil && halted.Status == metav1.ConditionTrue
	if !isHalted || !strings.Contains(halted.Message, idOf(faultyAt)) {
		t.Errorf("stage %s, %+v: want it halted, and cluster %s named", f.Status.Stage, halted, idOf(faultyAt))
	}

	for i, c := range fleet.clusters {
		isInLastStep := i >= lastStepStart
		if !isInLastStep && i != faultyAt {
			if !c.forwardsTo(secondUpstream) {
				t.Errorf("cluster %d:\n%s", i, c.corefile())
			}
			continue
		}
		// The cluster was either rolled back or not reached.
		if c.corefile() != corefilesBefore[i] {
			t.Errorf("cluster %d has changed:\n%s", i, c.corefile())
			continue
		}
		if newWrites := c.writes.Load() - writesBefore[i]; isInLastStep && newWrites != 0 {
			t.Errorf("%d requests wrote to cluster %d, which belongs to a later step", newWrites, i)
		}
	}
	rolledBack.Fires()
	alerttest.Served(t, "corednsconfig", "process_|spokedns_corednsconfig_(clusters|last|apply|drift|events|job|probe)", fleet.url)

	const nothing = ""
	faulty.refuse(nothing)
	retryHaltedRollout(t, fleet)
}

// retryHaltedRollout sets the retry annotation, and waits until the rollout has reached its last step.
func retryHaltedRollout(t *testing.T, fleet *largeFleet) {
	patch := []byte(`{"metadata":{"annotations":{"` + v1alpha1.RetryAnnotation + `":"healed"}}}`)
	objects := fleet.platform.Dynamic.Resource(forwardings())
	_, err := objects.Patch(t.Context(), "landscape", types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		t.Fatal(err)
	}

	fleet.await(t, func(f *v1alpha1.DNSForwarding) error {
		updated := 0
		for i, c := range fleet.clusters {
			if i >= lastStepStart && c.forwardsTo(secondUpstream) {
				updated++
			}
		}
		if r := clusterStatus(f, faultyAt); r.State != v1alpha1.StateReady || f.Status.Stage != v1alpha1.StageRest || updated == 0 {
			return fmt.Errorf("%s: cluster %d is %s, %d of the last step have the new rules", f.Status.Stage, faultyAt, r.State, updated)
		}
		return nil
	})
}
