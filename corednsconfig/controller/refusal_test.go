package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/edittest"
)

// isAboutUpstreams reports whether an edit can give a zone an upstream that does not answer it, without taking the zone from another
// DNSForwarding.
func isAboutUpstreams(edit edittest.Edit) bool {
	misspellsZone := edit.Field == "spec.rules[].zones[]" && edit.Operation == edittest.Misspell
	return misspellsZone || strings.HasPrefix(edit.Field, "spec.rules[].upstreams")
}

// checkRefusedEdit applies an edit in clusters with trial pods, which refuse it if an upstream does not answer.
func checkRefusedEdit(t *testing.T, setup edittest.Setup, edit edittest.Edit) {
	w := newEditedFleet(t)
	w.hasGate = true
	w.apply(setup)
	w.expected = w.answers()
	before := w.configuration()
	w.apply(edit.Steps[0])
	w.restart()
	w.watch(20 * time.Second)
	w.checkStatus()
	w.checkOthersAreReady(edit)

	// The other DNSForwarding gets a further zone, and a cluster loses all rules.
	second := withZoneInOthers(edit.Steps[0], edit.Object.Name, "more.example")
	w.whilePaused(func() {
		w.served = append(w.served, "more.example>10.0.0.53", "more.example>10.8.0.53")
		w.clusters[numbered(1)[0]].rules = nil
	})
	w.expected = nil
	w.apply(second)
	w.checkStatus()
	w.checkOthersAreReady(edit)

	w.checkRetryIsGradual(edit)
	w.apply(setup)
	if after := w.configuration(); after != before {
		t.Errorf("after the revert, the clusters have\n%s, want\n%s", after, before)
	}
	w.checkAllReady()
}

// whilePaused changes the simulated fleet while no controller runs.
func (w *editedFleet) whilePaused(change func()) {
	w.stop()
	change()
	w.restart()
}

// withZoneInOthers adds a zone to the first rule of each DNSForwarding but one.
func withZoneInOthers(setup edittest.Setup, except, zone string) edittest.Setup {
	setup = slices.Clone(setup)
	for i, o := range setup {
		if o.Name != except {
			setup[i].Fields = runtime.DeepCopyJSON(o.Fields)
			rules, _, _ := unstructured.NestedFieldNoCopy(setup[i].Fields, "spec", "rules")
			first := rules.([]any)[0].(map[string]any)
			first["zones"] = append(first["zones"].([]any), zone)
		}
	}
	return setup
}

func (w *editedFleet) checkOthersAreReady(edit edittest.Edit) {
	for _, f := range w.store.all() {
		if f.Name != edit.Object.Name && !meta.IsStatusConditionTrue(f.Status.Conditions, v1alpha1.Ready) {
			w.t.Errorf("%s was not edited, and is not ready: %v", f.Name, f.Status.Conditions)
		}
	}
}

// checkRetryIsGradual lets the trial pods accept what they have refused. It must then reach one cluster first, and all in the end.
func (w *editedFleet) checkRetryIsGradual(edit edittest.Edit) {
	w.whilePaused(func() { w.hasGate, w.served = false, nil })
	rules := func() (all []string) {
		for _, id := range numbered(len(w.clusters)) {
			_, current := w.snapshot(w.clusters[id])
			all = append(all, fmt.Sprint(current))
		}
		return all
	}
	before, changed := rules(), 0
	for second := 0; second < 400 && changed == 0; second++ {
		w.watch(time.Second)
		for i, now := range rules() {
			if now != before[i] {
				changed++
			}
		}
	}
	if changed > 1 {
		w.t.Errorf("%s has reached %d clusters at once", edit, changed)
	}
	w.watch(rolloutTime)
	w.checkAllReady()
	w.whilePaused(func() { w.served = servedZones() })
}

// A refused DNSForwarding is deleted during the rollout of another one. Its removal checks the former revision of that one in a cluster,
// which must not make the cluster look as if it had the new revision.
func TestAnEditReachesAllClustersBesideARemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(4)...)
		w.hasGate, w.served = true, []string{"a.example>10.0.0.53", "b.example>10.0.0.53"}
		for _, s := range w.clusters {
			s.applyTime = callTime
		}
		w.clusters[numbered(1)[0]].applyTime = time.Minute // the others wait for this canary
		w.start(forwarding("landscape", "a.example"))
		time.Sleep(5 * time.Minute)
		refused := forwarding("refused", "unserved.example")
		refused.Spec.ClusterSelector = &v1alpha1.ClusterSelector{}
		refused.Spec.ClusterSelector.MatchLabels = map[string]string{"name": "c001"}
		w.create(refused)
		time.Sleep(10 * time.Second)

		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Zones = []v1alpha1.Zone{"b.example"} })
		time.Sleep(5 * time.Second)
		w.delete("refused")
		time.Sleep(4 * time.Minute)
		if got := w.contents(); strings.Count(got, "b.example") != 4 {
			t.Errorf("the clusters have %s, and the states are %s", got, w.states("landscape"))
		}
	})
}

// A release can add a zone to the central DNS and to the rules at once, so that refusal must not fail it.
func TestARefusalStallsUnlessItCanEndByItself(t *testing.T) {
	for name, c := range map[string]struct {
		edit   func(*v1alpha1.DNSForwardingSpec)
		atOnce bool
	}{
		"another upstream": {atOnce: true, edit: func(s *v1alpha1.DNSForwardingSpec) { s.Rules[0].Upstreams[0] = "10.9.9.9" }},
		"a further zone":   {edit: func(s *v1alpha1.DNSForwardingSpec) { s.Rules[0].Zones = append(s.Rules[0].Zones, "new.example") }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newEditedFleet(t)
				w.hasGate = true
				expectStalled := func(after time.Duration, want bool) {
					t.Helper()
					w.watch(after)
					if got := w.store.all()[0].Status.Conditions; meta.IsStatusConditionTrue(got, v1alpha1.Stalled) != want {
						t.Errorf("got %v, want Stalled %t", got, want)
					}
				}
				working := forwarding("", "fleet.example").Spec
				w.edit(specs{"a": working})
				edited := working.DeepCopy()
				c.edit(edited)
				w.store.sync(specs{"a": *edited})
				w.wake()
				expectStalled(20*time.Second, c.atOnce)
				expectStalled(3*time.Minute, c.atOnce)
				expectStalled(3*time.Minute, true)
				w.store.sync(specs{"a": working})
				w.wake()
				expectStalled(time.Second, false)
			})
		})
	}
}
