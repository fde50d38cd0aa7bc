package controller_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/controller"
	"github.com/spokedns/spokedns/internal/sampletest"
)

// defect is how a cluster is broken: the behaviors of its rules and of its release.
type defect struct {
	rules, release string
	// isOnlyKnownLater means that at a first rollout, it cannot be told from a bad specification.
	isOnlyKnownLater bool
}

func defects() map[string]defect {
	return map[string]defect{
		"offline":              {rules: "hang", release: "hang"},
		"failing API server":   {rules: "error", release: "error"},
		"no permissions":       {rules: "forbidden", release: "error"},
		"still being created":  {rules: "unsupported", release: "no nodes"},
		"refuses everything":   {rules: "refuse", release: "fail"},
		"has another release":  {rules: "conflict", release: "foreign"},
		"cut off from the hub": {rules: "unresolved", release: "no nodes", isOnlyKnownLater: true},
	}
}

// Broken clusters are in every position of a fleet, from the start or before an edit. A good change must reach all healthy clusters, and a
// bad one only the first of them. The condition Ready judges the change, and not the broken clusters, also after a revert.
func TestBrokenClustersDoNotChangeARollout(t *testing.T) {
	type combination struct{ defect, layout, change string }
	var all []combination
	byName := defects()
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		for _, layout := range []string{"x..", ".x.x", "xx.x."} { // x is a broken cluster
			for _, change := range []string{"good first", "bad first", "good edit", "bad edit"} {
				if isFirst := strings.HasSuffix(change, "first"); isFirst && byName[name].isOnlyKnownLater {
					continue
				}
				all = append(all, combination{name, layout, change})
			}
		}
	}
	for _, c := range sampletest.Of(all) {
		t.Run(c.defect+"/"+c.layout+"/"+c.change, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { checkBrokenFleet(t, byName[c.defect], c.layout, c.change) })
		})
	}
}

func checkBrokenFleet(t *testing.T, d defect, layout, change string) {
	ids := numbered(len(layout))
	w := newInstallFixture(t, ids...)
	w.served = []string{zone + ">10.0.0.53", zone + ">10.0.0.54"}
	isBad := strings.HasPrefix(change, "bad")
	value, upstream := "next", "10.0.0.54"
	if isBad {
		value, upstream = crashing, "10.0.0.99"
	}
	edit := func(f *v1alpha1.DNSForwarding) {
		withExternalDNS(f, value).Spec.Rules[0].Upstreams = []v1alpha1.Upstream{v1alpha1.Upstream(upstream)}
	}

	f := withExternalDNS(forwarding("landscape", zone), "first")
	allHaveWorked := false // some defects only show when rules are written, and then the change has failed
	if strings.HasSuffix(change, "first") {
		w.breakClusters(layout, d)
		edit(f)
		w.start(f)
	} else {
		w.start(f)
		time.Sleep(5 * time.Minute)
		w.breakClusters(layout, d)
		time.Sleep(11 * time.Minute) // for a full check
		allHaveWorked = w.get("landscape").Status.Summary.Failed == 0
		w.change("landscape", edit)
	}
	time.Sleep(30 * time.Second)
	w.restartWithShortStatus("landscape")
	time.Sleep(8 * time.Minute)

	for i, id := range ids {
		hasRules := strings.Contains(w.contents(), fmt.Sprintf("%s=%s>%s", shortName(id), zone, upstream))
		hasRelease := strings.Contains(w.helm.contents(), shortName(id)+"=external-dns/external-dns "+value)
		want := !isBad || i == strings.Index(layout, ".")
		if layout[i] == '.' && (hasRules != want || hasRelease != want) {
			t.Errorf("%s has the rules: %t, and the release: %t; want %t\n%s\n%s",
				id, hasRules, hasRelease, want, w.states("landscape"), w.installs("landscape"))
		}
	}
	if !isBad && !allHaveWorked {
		w.wantReady("landscape", "True SomeUnusable")
		return
	}
	w.wantReady("landscape", "False Failures")
	if events := fmt.Sprint(w.recorder.all()); !strings.Contains(events, "Warning ChangeFailed") {
		t.Errorf("no Event keeps the reason: %s", events)
	}
	w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Upstreams = []v1alpha1.Upstream{"10.0.0.53"} })
	time.Sleep(8 * time.Minute)
	if !meta.IsStatusConditionTrue(w.get("landscape").Status.Conditions, v1alpha1.Ready) {
		t.Errorf("a revert does not make it ready: %s", w.states("landscape"))
	}
}

// wantReady compares the status and the reason of the condition Ready.
func (w *fixture) wantReady(name, want string) {
	w.t.Helper()
	ready := meta.FindStatusCondition(w.get(name).Status.Conditions, v1alpha1.Ready)
	if got := string(ready.Status) + " " + ready.Reason; got != want {
		w.t.Errorf("Ready is %s, want %s: %s\n%s", got, want, ready.Message, w.states(name))
	}
}

// A change that breaks only the last cluster is bad, although most clusters accept it. A cluster that breaks later says nothing about it.
func TestReadyCountsOnlyFailuresThatBeginWithAChange(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(defects())) {
		synctest.Test(t, func(t *testing.T) {
			d := defects()[name]
			w := newInstallFixture(t, numbered(3)...)
			setUpstream := func(address v1alpha1.Upstream) {
				w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Upstreams = []v1alpha1.Upstream{address} })
				time.Sleep(4 * time.Minute)
			}
			w.start(forwarding("landscape", zone))
			time.Sleep(5 * time.Minute)
			w.wantReady("landscape", "True AllReady")

			w.breakClusters("..x", d)
			setUpstream("10.0.0.54")
			w.restartWithShortStatus("landscape")
			time.Sleep(time.Minute)
			if isOffline := d.rules == "hang" || d.rules == "error"; !isOffline {
				w.wantReady("landscape", "False Failures")
			}
			setUpstream("10.0.0.55")
			w.wantReady("landscape", "True SomeUnusable")
		})
	}
}

// restartWithShortStatus restarts the controller with only as much status as a large landscape has.
func (w *fixture) restartWithShortStatus(name string) {
	w.stop()
	f := w.get(name)
	for i := range f.Status.Clusters {
		controller.DropDetails(&f.Status.Clusters[i])
	}
	if err := w.api.Status().Update(w.t.Context(), f); err != nil {
		w.t.Fatal(err)
	}
	w.restart()
}

func (w *fixture) breakClusters(layout string, d defect) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, id := range numbered(len(layout)) {
		if layout[i] == 'x' {
			w.clusters[id].behavior = d.rules
			w.helm.setBehavior(shortName(id), d.release)
		}
	}
}

func TestStageIsNotDoneWhileInstallationsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(2)...)
		w.start(withExternalDNS(forwarding("landscape", zone), crashing))
		time.Sleep(5 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready")
		if got := w.get("landscape").Status.Stage; got != v1alpha1.StageCanary {
			t.Errorf("got stage %s, want Canary", got)
		}
	})
}
