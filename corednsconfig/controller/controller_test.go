package controller_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/sampletest"
)

// In these tests, numbered(n) are the clusters kubeconfig/dns/c000, c001 and so on, and "local" is the management cluster. A new
// DNSForwarding has the upstream 10.0.0.53. w.contents returns the rules in the clusters as CLUSTER=ZONE>UPSTREAM. Time is simulated.

const zone = "openmcp.cluster"

// selectOnly selects clusters by name.
func selectOnly(f *v1alpha1.DNSForwarding, names ...string) *v1alpha1.DNSForwarding {
	f.Spec.ClusterSelector = &v1alpha1.ClusterSelector{LabelSelector: metav1.LabelSelector{
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "name", Operator: metav1.LabelSelectorOpIn, Values: names}},
	}}
	return f
}

// A simulated change takes a minute, so each row sees the next step. Ten percent of 21 clusters are rounded up to three.
func TestRolloutChangesCanaryThenTenPercentThenRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(21)...)
		w.start(forwarding("landscape", zone))
		for _, step := range []struct {
			after      time.Duration
			stage      v1alpha1.Stage
			configured int // the number of clusters that have the rules
			ready      string
		}{
			{after: 10 * time.Second, stage: v1alpha1.StageCanary, configured: 0, ready: "0/21"},
			{after: 60 * time.Second, stage: v1alpha1.StagePart, configured: 1, ready: "1/21"},
			{after: 60 * time.Second, stage: v1alpha1.StageRest, configured: 4, ready: "4/21"},
			{after: 65 * time.Second, stage: v1alpha1.StageDone, configured: 21, ready: "21/21"},
		} {
			time.Sleep(step.after)
			s := w.get("landscape").Status
			if s.Stage != step.stage || w.configured() != step.configured || s.Ready != step.ready {
				t.Errorf("after %s: stage %s, %d clusters have it, ready %s; want %+v", step.after, s.Stage, w.configured(), s.Ready, step)
			}
		}

		s := w.get("landscape").Status
		if !meta.IsStatusConditionTrue(s.Conditions, v1alpha1.Ready) || !meta.IsStatusConditionTrue(s.Conditions, v1alpha1.Accepted) {
			t.Errorf("want Ready and Accepted: %+v", s)
		}
		if s.ObservedGeneration != 1 {
			t.Errorf("%+v", s)
		}
		if got := len(w.takeActions()); got != 21 {
			t.Errorf("%d applies, want 21", got)
		}

		// After the rollout, neither the clusters nor the status are written.
		version := w.get("landscape").ResourceVersion
		time.Sleep(25 * time.Minute)
		if actions := w.takeActions(); len(actions) > 0 || w.get("landscape").ResourceVersion != version {
			t.Errorf("unexpected writes after the rollout: %v", actions)
		}
	})
}

func TestLabeledCanaryIsFirstAndManagementClusterLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "local", "clusterapi/x/a", "openmcp/x/z")
		w.clusters["openmcp/x/z"].Labels["dns.spokedns.io/canary"] = "true"
		w.start(forwarding("landscape", zone))
		time.Sleep(10 * time.Minute)
		want := []string{"apply openmcp/x/z", "annotate openmcp/x/z openmcp.cluster", "apply clusterapi/x/a", "apply local"}
		if diff := cmp.Diff(want, w.takeActions()); diff != "" {
			t.Errorf("-want +got\n%s", diff)
		}
	})
}

// The order depends neither on which API server responds first, nor on the state of the previous process.
func TestRolloutOrderIsTheSameAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "local", "kubeconfig/dns/a", "kubeconfig/dns/b", "kubeconfig/dns/z")
		w.clusters["kubeconfig/dns/z"].Labels["dns.spokedns.io/canary"] = "true"
		for id, s := range w.clusters {
			if id != "local" {
				s.planTime = 3100 * time.Millisecond // slower than the management cluster
			}
		}
		w.start(forwarding("landscape", zone))
		time.Sleep(20 * time.Minute)
		w.takeActions() // forget the actions so far
		want := []string{"apply kubeconfig/dns/z", "apply kubeconfig/dns/a", "apply kubeconfig/dns/b", "apply local"}
		for _, added := range []v1alpha1.Zone{"a.example", "b.example"} {
			w.restart()
			time.Sleep(20 * time.Minute)
			w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Zones = append(f.Spec.Rules[0].Zones, added) })
			time.Sleep(20 * time.Minute)
			if diff := cmp.Diff(want, w.takeActions()); diff != "" {
				t.Errorf("-want +got\n%s", diff)
			}
		}
	})
}

// The management cluster is changed when the changes of all others have ended, in whichever step it would be.
func TestTheManagementClusterIsChangedAloneAndLast(t *testing.T) {
	for n := 2; n <= 30; n += sampletest.Stride() {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, append(numbered(n-1), "local")...)
			f := forwarding("landscape", zone)
			rollouts := []v1alpha1.Rollout{{Canary: 1, Percent: 100}, {Canary: 30, Percent: 10}, {Canary: 1, Percent: 10}}
			f.Spec.Rollout = rollouts[n%len(rollouts)]
			w.start(f)
			time.Sleep(5 * time.Minute)
			if got := w.get("landscape").Status; got.Stage != v1alpha1.StageDone || int(got.Summary.Ready) != n {
				t.Fatalf("%d clusters: %s, %s are ready", n, got.Stage, got.Ready)
			}
			w.stop()
			applied := func(s *spoke) time.Time {
				firstApply := slices.IndexFunc(s.calls, func(c call) bool { return c.what == "apply" })
				return s.calls[firstApply].at
			}
			for id, s := range w.clusters {
				ended := applied(s).Add(s.applyTime)
				if id != "local" && applied(w.clusters["local"]).Before(ended) {
					t.Errorf("%d clusters: the management cluster is changed before the change of %s has ended", n, id)
				}
			}
		})
	}
}

// A permission that is granted late is noticed within half a minute, although other errors are retried only every five minutes by then.
func TestAMissingPermissionIsGranted(t *testing.T) {
	for missing := 20 * time.Minute; missing < 25*time.Minute; missing += 100 * time.Second { // several moments within five minutes
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, numbered(1)...)
			s := w.clusters["kubeconfig/dns/c000"]
			s.behavior = "forbidden"
			w.start(forwarding("landscape", zone))
			time.Sleep(missing)
			w.wantStates("landscape", "c000=Unreachable")
			if c := meta.FindStatusCondition(w.get("landscape").Status.Clusters[0].Conditions, v1alpha1.Reachable); c.Reason != "Forbidden" {
				t.Errorf("%+v", c)
			}
			w.mu.Lock()
			s.behavior = "" // the permission is granted
			s.applyTime = time.Second
			w.mu.Unlock()
			time.Sleep(40 * time.Second)
			w.wantStates("landscape", "c000=Ready")
		})
	}
}

// A warning is in the status for as long as its cause exists, and the cluster is ready nevertheless.
func TestAWarningInTheStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(2)...)
		s := w.clusters["kubeconfig/dns/c001"]
		s.behavior = "warn"
		w.start(forwarding("landscape", zone))
		// The cause is removed at the end of the first round.
		const warning, noWarning = "; kubeconfig/dns/c001 has a warning: Corefile:9: autopath", ""
		for _, want := range []string{warning, noWarning} {
			time.Sleep(15 * time.Minute)
			w.wantStates("landscape", "c000=Ready c001=Ready")
			status := w.get("landscape").Status
			c := meta.FindStatusCondition(status.Conditions, v1alpha1.Ready)
			if c.Status != metav1.ConditionTrue || c.Message != "2 of 2 clusters resolve the zones"+want {
				t.Errorf("%+v, want the warning %q", c, want)
			}
			hasWarning := meta.IsStatusConditionTrue(status.Clusters[1].Conditions, v1alpha1.Warning)
			wantWarning := want != noWarning
			if hasWarning != wantWarning {
				t.Errorf("%+v, want the warning %q", status.Clusters[1].Conditions, want)
			}
			w.repair(s)
		}
	})
}

func TestRollbackHaltsTheRolloutUntilRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(5)...)
		w.clusters["kubeconfig/dns/c001"].behavior = "rollback"
		w.start(forwarding("landscape", zone))
		time.Sleep(time.Hour)
		w.wantStates("landscape", "c000=Ready c001=RolledBack c002=Pending c003=Pending c004=Pending")

		s := w.get("landscape").Status
		c := meta.FindStatusCondition(s.Conditions, v1alpha1.Halted)
		if s.Stage != v1alpha1.StageHalted || c.Status != metav1.ConditionTrue ||
			!strings.Contains(c.Message, "c001 was rolled back: names stopped resolving") {
			t.Errorf("%s, %+v", s.Stage, c)
		}
		events := w.recorder.all()
		if len(events) != 1 || !strings.Contains(events[0], "landscape Warning Halted the roll-out of revision") {
			t.Errorf("Events: %q", events)
		}
		if got := len(w.takeActions()); got != 2 {
			t.Errorf("%d applies, want 2: the canary and the cluster that was rolled back", got)
		}

		w.repair(w.clusters["kubeconfig/dns/c001"])
		w.change("landscape", func(f *v1alpha1.DNSForwarding) {
			f.Annotations = map[string]string{v1alpha1.RetryAnnotation: "now"}
		})
		time.Sleep(10 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready c002=Ready c003=Ready c004=Ready")
	})
}

// The failing cluster has the reason in its status, also after a restart of the controller.
func TestFailingClusterDoesNotBlockOthers(t *testing.T) {
	for behavior, c := range map[string]struct {
		state  v1alpha1.State
		reason string
	}{
		"refuse":      {v1alpha1.StateRefused, "Corefile:3: syntax"},
		"late refuse": {v1alpha1.StateRefused, "the trial pod exits"},
		"unsupported": {v1alpha1.StateUnsupported, "no cluster DNS"},
		"hang":        {v1alpha1.StateUnreachable, "deadline exceeded"},
		"error":       {v1alpha1.StateUnreachable, "connection refused"},
		"conflict":    {v1alpha1.StateConflict, "eks"},
		"panic":       {v1alpha1.StateUnreachable, "a fault of ours"},
	} {
		t.Run(behavior, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, numbered(3)...)
				w.clusters["kubeconfig/dns/c000"].behavior = behavior // it would be the canary
				w.start(forwarding("landscape", zone))
				time.Sleep(10 * time.Minute)
				wantOthersReady := func(rules string) {
					t.Helper()
					w.wantStates("landscape", "c000="+string(c.state)+" c001=Ready c002=Ready")
					s := w.get("landscape").Status
					ready := meta.FindStatusCondition(s.Conditions, v1alpha1.Ready)
					if ready.Status != metav1.ConditionTrue || ready.Reason != "SomeUnusable" || s.Ready != "2/3" ||
						!strings.Contains(ready.Message, "2 of 3 clusters resolve the zones; kubeconfig/dns/c000 is "+string(c.state)) {
						t.Errorf("Ready is %+v", ready)
					}
					hasReason := func(is metav1.Condition) bool { return strings.Contains(is.Message, c.reason) }
					if !slices.ContainsFunc(s.Clusters[0].Conditions, hasReason) {
						t.Errorf("no condition contains %q: %+v", c.reason, s.Clusters[0].Conditions)
					}
					if contents := w.contents(); contents != "c001="+rules+" c002="+rules {
						t.Errorf("the clusters have %s, want %s in the others", contents, rules)
					}
				}

				wantOthersReady(zone + ">10.0.0.53")
				w.restart()
				time.Sleep(time.Minute)
				wantOthersReady(zone + ">10.0.0.53")

				w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Upstreams[0] = "10.9.9.9" })
				time.Sleep(10 * time.Minute)
				wantOthersReady(zone + ">10.9.9.9")
				w.repair(w.clusters["kubeconfig/dns/c000"])
				time.Sleep(30 * time.Minute)
				w.wantStates("landscape", "c000=Ready c001=Ready c002=Ready")
			})
		})
	}
}

// This happens when the central DNS is not running yet.
func TestRolloutWaitsUntilTheCanaryResolves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(3)...)
		w.clusters["kubeconfig/dns/c000"].behavior = "unresolved"
		w.clusters["kubeconfig/dns/c000"].Labels["dns.spokedns.io/canary"] = "true"
		w.start(forwarding("landscape", zone))
		time.Sleep(time.Hour)
		w.wantStates("landscape", "c000=Unresolved c001=Pending c002=Pending")
		w.restart()
		time.Sleep(time.Hour)
		w.wantStates("landscape", "c000=Unresolved c001=Pending c002=Pending")
		if actions := w.takeActions(); len(actions) != 1 {
			t.Errorf("%v, want one write however long it lasts", actions)
		}
		w.repair(w.clusters["kubeconfig/dns/c000"])
		time.Sleep(20 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready c002=Ready")
	})
}

func TestAFailedTestOfClientsIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(1)...)
		w.clusters["kubeconfig/dns/c000"].behavior = "clients fail"
		w.start(forwarding("landscape", zone))
		time.Sleep(time.Hour)
		w.wantStates("landscape", "c000=Unresolved")
		w.repair(w.clusters["kubeconfig/dns/c000"])
		time.Sleep(10 * time.Minute)
		w.wantStates("landscape", "c000=Ready")
	})
}

func TestExpiredCredentialsAreReportedUntilRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(2)...)
		s := w.clusters["kubeconfig/dns/c000"]
		good := s.Config
		s.Config = nil
		s.Err = &fleet.Unusable{Reason: fleet.Expired, Text: "valid until yesterday"}
		w.start(forwarding("landscape", zone))
		time.Sleep(5 * time.Minute)
		w.wantStates("landscape", "c000=Unreachable c001=Ready")
		c := meta.FindStatusCondition(w.get("landscape").Status.Clusters[0].Conditions, v1alpha1.Reachable)
		if c == nil || c.Status != metav1.ConditionFalse || c.Reason != "Expired" || c.Message != "valid until yesterday" {
			t.Errorf("%+v", c)
		}
		w.mu.Lock()
		s.Config, s.Err = good, nil
		w.mu.Unlock()
		time.Sleep(5 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready")
	})
}

func TestPlanModeShowsTheDiffAndWritesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(2)...)
		f := forwarding("landscape", zone)
		f.Spec.Mode = v1alpha1.Plan
		w.start(f)
		const readOnly, mayWrite = false, true
		wantAccess := func(want bool) {
			t.Helper()
			w.mu.Lock()
			defer w.mu.Unlock()
			if !maps.Equal(w.writes, map[string]bool{"kubeconfig/dns/c000": want, "kubeconfig/dns/c001": want}) {
				t.Errorf("write permissions: %v, want %t", w.writes, want)
			}
		}

		time.Sleep(time.Hour)
		wantAccess(readOnly)
		w.wantStates("landscape", "c000=Planned c001=Planned")
		s := w.get("landscape").Status
		if s.Clusters[0].Diff != "-\n+openmcp.cluster>10.0.0.53\n" || s.Stage != v1alpha1.StagePlan {
			t.Errorf("%s %q", s.Stage, s.Clusters[0].Diff)
		}
		if len(w.takeActions()) > 0 || w.contents() != "" {
			t.Errorf("clusters were changed: %s", w.contents())
		}

		// In mode Apply, write permissions are requested at once.
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Mode = v1alpha1.Apply })
		time.Sleep(time.Second)
		wantAccess(mayWrite)

		time.Sleep(10 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready")
		// Back in mode Plan, the applied rules are kept, and the diff compares the new rules with them.
		w.takeActions() // forget the actions so far
		w.change("landscape", func(f *v1alpha1.DNSForwarding) {
			f.Spec.Mode = v1alpha1.Plan
			f.Spec.Rules[0].Upstreams[0] = "10.9.9.9"
		})
		time.Sleep(time.Hour)
		wantAccess(mayWrite) // needed to repair drift
		w.wantStates("landscape", "c000=Planned c001=Planned")

		got := w.get("landscape").Status.Clusters[0].Diff
		if got != "-openmcp.cluster>10.0.0.53\n+openmcp.cluster>10.9.9.9\n" || len(w.takeActions()) > 0 {
			t.Errorf("%q", got)
		}

		w.change("landscape", func(f *v1alpha1.DNSForwarding) {
			f.Spec.Rules[0].Upstreams[0] = "10.0.0.53"
			f.Spec.Mode = v1alpha1.Apply
		})
		time.Sleep(10 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready")
	})
}

// Drift in a pending cluster is repaired with the old rules, too.
func TestPendingClustersKeepTheOldRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(3)...)
		w.start(forwarding("landscape", zone))
		time.Sleep(10 * time.Minute)
		w.mu.Lock()
		w.clusters["kubeconfig/dns/c000"].behavior = "unresolved"
		w.clusters["kubeconfig/dns/c000"].Labels["dns.spokedns.io/canary"] = "true"
		w.mu.Unlock()
		time.Sleep(time.Minute) // the label is noticed
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Upstreams[0] = "10.9.9.9" })
		time.Sleep(5 * time.Minute)
		w.mu.Lock()
		w.clusters["kubeconfig/dns/c002"].rules = nil // another program removes the rules
		w.mu.Unlock()
		time.Sleep(20 * time.Minute)
		w.wantStates("landscape", "c000=Unresolved c001=Pending c002=Pending")
		if got, want := w.contents(), "c000=openmcp.cluster>10.9.9.9 c001=openmcp.cluster>10.0.0.53 c002=openmcp.cluster>10.0.0.53"; got != want {
			t.Errorf("%s, want %s", got, want)
		}
		if n := len(w.get("landscape").Status.Revisions); n != 2 {
			t.Errorf("%d revisions, want the old one and the new one", n)
		}
	})
}

// The younger DNSForwarding reports the conflict, and takes over when the older one is deleted.
func TestOlderForwardingWinsAZoneConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, numbered(3)...)
		young := forwarding("a-young", zone, "young.example")
		young.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Minute))
		young.Spec.Rules[0].Upstreams[0] = "10.9.9.9"
		other := forwarding("third", "third.example")
		w.start(young, selectOnly(forwarding("old", zone), "c000", "c001"), other)
		time.Sleep(20 * time.Minute)
		w.wantStates("old", "c000=Ready c001=Ready")
		w.wantStates("a-young", "c000=Refused c001=Refused c002=Ready")
		w.wantStates("third", "c000=Ready c001=Ready c002=Ready")

		s := w.get("a-young").Status
		const wantMessage = "zone openmcp.cluster is forwarded by DNSForwarding old, which is older"
		c := meta.FindStatusCondition(s.Clusters[0].Conditions, rollout.Conflict)
		if c == nil || c.Status != metav1.ConditionTrue || !strings.Contains(c.Message, wantMessage) {
			t.Errorf("Conflict is %+v", c)
		}

		c = meta.FindStatusCondition(s.Conditions, v1alpha1.Accepted)
		if c.Status != metav1.ConditionFalse || c.Reason != "ZoneTaken" || !strings.Contains(c.Message, wantMessage) {
			t.Errorf("Accepted is %+v", c)
		}

		const both = "c000=openmcp.cluster>10.0.0.53,third.example>10.0.0.53 c001=openmcp.cluster>10.0.0.53,third.example>10.0.0.53 " +
			"c002=third.example>10.0.0.53,openmcp.cluster>10.9.9.9,young.example>10.9.9.9"
		if got := w.contents(); got != both {
			t.Errorf("got  %s\nwant %s", got, both)
		}

		w.delete("old")
		time.Sleep(30 * time.Minute)
		w.wantStates("a-young", "c000=Ready c001=Ready c002=Ready")
		var gone v1alpha1.DNSForwarding
		if err := w.api.Get(t.Context(), client.ObjectKey{Name: "old"}, &gone); !apierrors.IsNotFound(err) {
			t.Errorf("%v, want it gone", err)
		}
	})
}
