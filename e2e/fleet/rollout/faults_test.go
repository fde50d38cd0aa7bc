package rollout

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/e2e/stack"
)

// faultyPlanner corrupts the dialect's plan. It simulates a bug that no static check detects.
func faultyPlanner(corrupt func(text string) string) func(*dialect.Dialect, []corefile.Forward) (dialect.Change, error) {
	return func(d *dialect.Dialect, want []corefile.Forward) (dialect.Change, error) {
		change, err := d.Plan(want)
		isRemoval := len(want) == 0
		if err != nil || isRemoval {
			return change, err
		}
		// The plan has the new Corefile in three places: the predicted configuration, the edit's text, and the object to write.
		var edits []dialect.Edit
		for _, e := range change.Edits {
			text := corrupt(string(e.After))
			change.Cluster.Corefile = []byte(text)
			if text == string(e.Before) {
				continue // already written
			}
			e.After = []byte(text)
			if err := unstructured.SetNestedField(e.Object.Object, text, "data", e.Key); err != nil {
				return change, err
			}
			edits = append(edits, e)
		}
		change.Edits = edits
		return change, nil
	}
}

// withInvalidPolicy returns a Corefile that CoreDNS rejects.
func withInvalidPolicy(text string) string {
	return strings.Replace(text, "policy sequential", "policy no-such-policy", 1)
}

// withWrongPort returns a Corefile that CoreDNS loads, but that no longer answers cluster names.
func withWrongPort(text string) string { return strings.Replace(text, ".:53 {", ".:5353 {", 1) }

// refreshMounts annotates the CoreDNS pods, so that the kubelet updates their volumes before its next periodic sync.
func (pc *podCluster) refreshMounts() {
	list, err := pc.api.CoreV1().Pods("kube-system").List(context.Background(), metav1.ListOptions{LabelSelector: "k8s-app=kube-dns"})
	if err != nil {
		return
	}
	for _, p := range list.Items {
		patch := fmt.Sprintf(`{"metadata":{"annotations":{"e2e/hurry":"%d"}}}`, time.Now().UnixNano())
		// A failure only delays the update.
		pods := pc.api.CoreV1().Pods("kube-system")
		_, _ = pods.Patch(context.Background(), p.Name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	}
}

// onWritten calls f as soon as something was written.
func onWritten(f func()) func(string, rollout.Event) {
	return func(_ string, e rollout.Event) {
		if e.Reason == rollout.EventWritten {
			f()
		}
	}
}

// loadGateRefuses checks the load gate, which tries a Corefile in a separate pod: a faulty one must never be written.
func (pc *podCluster) loadGateRefuses(t *testing.T) {
	original := pc.corefile(t)
	for name, c := range map[string]struct {
		corrupt func(string) string
		message string
	}{
		"a Corefile that does not load":        {withInvalidPolicy, "no-such-policy"},
		"a Corefile that breaks cluster names": {withWrongPort, "no longer answers the cluster's own names"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, rollout.Options{Planner: faultyPlanner(c.corrupt)})
			start := time.Now()
			desired := pc.desired()
			desired.Gate = rollout.GateRequire
			r, err := e.Apply(t.Context(), pc.cluster(), desired)
			if err != nil {
				t.Fatal(err)
			}

			t.Logf("refused after %s: %s", time.Since(start).Round(time.Millisecond), r.Condition(rollout.Validated).Message)
			checkConditions(t, r, map[string]string{rollout.Validated: "False/LoadGate", rollout.Applied: "False/Refused"})
			if !strings.Contains(r.Condition(rollout.Validated).Message, c.message) {
				t.Errorf("want a message with %q, got %q", c.message, r.Condition(rollout.Validated).Message)
			}
			if r.Changed || pc.corefile(t) != original {
				t.Error("something was written")
			}
		})
	}
}

// rollsBack disables the load gate, so that the faults reach the cluster.
func (pc *podCluster) rollsBack(t *testing.T) {
	original := pc.corefile(t)
	desired := pc.desired()
	desired.Gate = rollout.GateOff

	t.Run("a rejected Corefile without failed lookups", func(t *testing.T) {
		stop := pc.startLookups(t)
		e := newEngine(t, rollout.Options{Planner: faultyPlanner(withInvalidPolicy), Notify: onWritten(pc.refreshMounts)})
		r, err := e.Apply(t.Context(), pc.cluster(), desired)
		if err != nil {
			t.Fatal(err)
		}
		t.Log(show(r))
		checkConditions(t, r, map[string]string{rollout.Applied: "False/RolledBack", rollout.Loaded: "False/Rejected", rollout.Degraded: "False"})
		tally := stop()
		t.Logf("%d lookups, %d failed", tally.Asked, len(tally.Failed))
		if len(tally.Failed) > 0 {
			t.Errorf("lookups failed: %v", tally.Failed)
		}
		if pc.corefile(t) != original {
			t.Errorf("the original was not restored:\n%s", pc.corefile(t))
		}
	})

	t.Run("a Corefile that breaks cluster names", func(t *testing.T) {
		stop := pc.startLookups(t)
		e := newEngine(t, rollout.Options{Planner: faultyPlanner(withWrongPort), Notify: onWritten(pc.refreshMounts)})
		// After the rollback above, the engine tries the same rules again only with another Attempt. The next subtest keeps this one.
		desired.Attempt = "second"
		r, err := e.Apply(t.Context(), pc.cluster(), desired)
		if err != nil {
			t.Fatal(err)
		}
		t.Log(show(r))
		tally := stop()
		t.Logf("cluster names resolved again %s after the detection; %d lookups, %d failed meanwhile", r.Restored, tally.Asked, len(tally.Failed))
		checkConditions(t, r, map[string]string{rollout.Applied: "False/RolledBack", rollout.Degraded: "False/Recovered"})
		wasRolledBack := r.Changed && r.RolledBack != ""
		namesResolveAgain := r.Restored != 0
		if !wasRolledBack || !namesResolveAgain {
			t.Errorf("want a rollback that restores cluster names")
		}
		if pc.corefile(t) != original {
			t.Errorf("the original was not restored:\n%s", pc.corefile(t))
		}
		if err := pc.awaitCoreDNS(t); err != nil {
			t.Error(err)
		}
	})

	t.Run("and does not retry the same attempt", func(t *testing.T) {
		e := newEngine(t, rollout.Options{})
		r, err := e.Apply(t.Context(), pc.cluster(), desired)
		if err != nil {
			t.Fatal(err)
		}
		checkConditions(t, r, map[string]string{rollout.Applied: "False/RolledBack"})
		if r.Changed || pc.corefile(t) != original {
			t.Error("something was written")
		}
	})

	if err := pc.clearState(t); err != nil {
		t.Fatal(err)
	}
}

// awaitCoreDNS waits until all replicas are ready and the old pods are gone. A terminating pod refuses the queries that kube-proxy still
// sends to it.
func (pc *podCluster) awaitCoreDNS(t *testing.T) error {
	_, err := pc.Kubectl(t.Context(), "", "--namespace", "kube-system", "rollout", "status", "deployment/coredns", "--timeout=120s")
	if err != nil {
		return err
	}
	return stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
		list, err := pc.api.CoreV1().Pods("kube-system").List(ctx, metav1.ListOptions{LabelSelector: "k8s-app=kube-dns"})
		if err == nil && len(list.Items) != 2 {
			err = fmt.Errorf("%d pods, want 2", len(list.Items))
		}
		return err
	})
}

// clearState deletes the engine's stored state, so that it does not affect the next subtest.
func (pc *podCluster) clearState(t *testing.T) error {
	_, err := newEngine(t, rollout.Options{}).Remove(t.Context(), pc.cluster())
	return err
}
