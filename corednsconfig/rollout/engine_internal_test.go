package rollout

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

func ours(text string) bool { return strings.Contains(text, "openmcp.cluster") }

func expectConditions(t *testing.T, r Report, want map[string]string) {
	t.Helper()
	for kind, status := range want {
		c := r.Condition(kind)
		if got := string(c.Status); got != status && got+"/"+c.Reason != status {
			t.Errorf("%s: got %s/%s (%s), want %s", kind, got, c.Reason, c.Message, status)
		}
	}
}

func TestApplyAndRemove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		e := w.engine(Options{})
		p, err := e.Plan(t.Context(), w.cluster(), w.wish())
		if err != nil {
			t.Fatal(err)
		}
		if w.writes != 0 || !strings.Contains(p.Diff, "+openmcp.cluster:53 {") || !p.Drifted {
			t.Errorf("Plan: %d mutating calls, diff\n%s", w.writes, p.Diff)
		}

		r, err := e.Apply(t.Context(), w.cluster(), w.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{
			Detected: "True", Supported: "True", Validated: "True", Applied: "True", Loaded: "True",
			Resolving: "True", Conflict: "False", Degraded: "False",
		})
		if r.Converged < w.lag || r.Converged > w.lag+3*roundEvery {
			t.Errorf("converged after %s, loaded after %s", r.Converged, w.lag)
		}

		writes := w.writes
		if r, err = e.Check(t.Context(), w.cluster(), w.wish()); err != nil || w.writes != writes {
			t.Errorf("Check: %v, %d mutating calls", err, w.writes-writes)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})

		if r, err = e.Apply(t.Context(), w.cluster(), w.wish()); err != nil || w.writes != writes || r.Changed {
			t.Errorf("the second Apply: %v, %d mutating calls", err, w.writes-writes)
		}
		if _, err = e.Remove(t.Context(), w.cluster()); err != nil {
			t.Fatal(err)
		}
		if w.text() != initialCorefile {
			t.Errorf("want the original, got\n%s", w.text())
		}

		var s corev1.Secret
		if err := w.api.Get(t.Context(), types.NamespacedName{Namespace: "kube-system", Name: SecretName}, &s); !apierrors.IsNotFound(err) {
			t.Errorf("the state Secret still exists: %v", err)
		}
	})
}

func TestRollback(t *testing.T) {
	edited := strings.Replace(initialCorefile, "    errors\n", "    errors\n    log\n", 1)
	for name, c := range map[string]struct {
		rejects, breaks func(string) bool
		meanwhile       func(string) string
		left            string
		reason          string
	}{
		"rejected by CoreDNS": {
			rejects: ours,
			breaks:  never,
			left:    initialCorefile,
			reason:  "does not load it",
		},
		"breaks cluster names": {
			rejects: never,
			breaks:  ours,
			left:    initialCorefile,
			reason:  "cluster's own names",
		},
		"breaks, with a concurrent edit": {
			rejects:   never,
			breaks:    ours,
			meanwhile: addLog,
			left:      edited,
			reason:    "cluster's own names",
		},
		"rejected by CoreDNS, with a concurrent edit": {
			rejects:   ours,
			breaks:    never,
			meanwhile: addLog,
			left:      edited,
			reason:    "does not load it",
		},
		"untested and never loaded": {
			rejects: never,
			breaks:  never,
			left:    initialCorefile,
			reason:  "no replica loaded it",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFakeCluster(t)
				w.rejects, w.breaks = c.rejects, c.breaks
				if strings.Contains(name, "never") {
					w.lag = time.Hour
				}
				var events []EventReason
				e := w.engine(Options{Notify: func(_ string, e Event) {
					events = append(events, e.Reason)
					if e.Reason == EventWritten && c.meanwhile != nil {
						time.AfterFunc(5*time.Second, func() { w.edit(c.meanwhile(w.text())) })
					}
				}})
				r, err := e.Apply(t.Context(), w.cluster(), w.wish())
				if err != nil {
					t.Fatal(err)
				}
				expectConditions(t, r, map[string]string{Applied: "False/RolledBack", Loaded: "False", Degraded: "False/Recovered"})
				if w.text() != c.left {
					t.Errorf("left behind:\n%s", w.text())
				}
				if !strings.Contains(r.RolledBack, c.reason) || len(events) != 2 || events[1] != EventRolledBack {
					t.Errorf("because %q, events %v", r.RolledBack, events)
				}

				// A new engine still knows of the rollback a day later.
				time.Sleep(24 * time.Hour)
				writes := w.writes
				r, err = w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish())
				if err != nil || w.writes != writes || r.RolledBack == "" {
					t.Errorf("tried again: %v, %d mutating calls", err, w.writes-writes)
				}
			})
		})
	}
}

func addLog(text string) string {
	return strings.Replace(text, "    errors\n", "    errors\n    log\n", 1)
}

func TestUnrelatedDNSFailuresCauseNoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		w.breaks = func(string) bool { return true }
		r, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "False/ClusterDNSBroken", Degraded: "True/ClusterDNSBroken"})
		if w.writes != 0 {
			t.Errorf("%d mutating calls", w.writes)
		}

		w.breaks = never
		if _, err = w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish()); err != nil {
			t.Fatal(err)
		}
		writes := w.writes
		w.upstreamDown = true
		if r, err = w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish()); err != nil || w.writes != writes {
			t.Errorf("a central outage: %v, %d mutating calls", err, w.writes-writes)
		}
		expectConditions(t, r, map[string]string{Resolving: "False/UpstreamsFailing", Applied: "True", Degraded: "False"})

		w.breaks = func(string) bool { return true }
		if r, err = w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish()); err != nil || w.writes != writes {
			t.Errorf("a broken cluster DNS: %v, %d mutating calls", err, w.writes-writes)
		}
		expectConditions(t, r, map[string]string{Degraded: "True/ClusterDNSBroken"})
	})
}

// Apply is killed at each mutating call in turn. The next Apply must converge, and Remove must restore the original.
func TestApplyRecoversFromACrashAtAnyWrite(t *testing.T) {
	for _, harmful := range []bool{false, true} {
		for n := 1; n <= 6; n++ {
			for _, lost := range []bool{false, true} { // whether the call fails with errInterrupted or with the context's error
				synctest.Test(t, func(t *testing.T) {
					w := newFakeCluster(t)
					if harmful {
						w.breaks = ours
					}
					ctx, kill := context.WithCancel(t.Context())
					w.beforeWrite = func(i int) error {
						if i < n {
							return nil
						}
						kill()
						if lost || i > n {
							return errInterrupted()
						}
						return nil
					}
					dead := w.engine(Options{})
					_, _ = dead.Apply(ctx, w.cluster(), w.wish())
					kill()
					w.beforeWrite = nil
					time.Sleep(time.Minute)
					e := w.engine(Options{})
					r, err := e.Apply(t.Context(), w.cluster(), w.wish())
					if err != nil {
						t.Fatal(err)
					}
					if ours(w.text()) == harmful {
						t.Errorf("harmful %t, killed at call %d (lost %t): %+v\n%s", harmful, n, lost, r.Conditions, w.text())
					}

					if !harmful {
						expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})
					}
					if _, err := e.Remove(t.Context(), w.cluster()); err != nil {
						t.Fatal(err)
					}
					if w.text() != initialCorefile {
						t.Errorf("harmful %t, killed at call %d (lost %t): want the original, got\n%s", harmful, n, lost, w.text())
					}
				})
			}
		}
	}
}

func TestRevertsBeforeTheReloadCountAsConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		e := w.engine(Options{Notify: func(_ string, e Event) {
			if e.Reason == EventWritten {
				time.AfterFunc(5*time.Second, func() { w.edit(initialCorefile) })
			}
		}})
		for i := range maxReverts {
			r, err := e.Apply(t.Context(), w.cluster(), w.wish())
			if err != nil {
				t.Fatal(err)
			}
			if r.Is(Conflict) != (i == maxReverts-1) {
				t.Errorf("revert %d: %+v", i+1, r.Conditions)
			}
		}
		writes := w.writes
		r, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish())
		if err != nil || w.writes != writes || !r.Is(Conflict) {
			t.Errorf("written again: %v, %+v", err, r.Conditions)
		}
	})
}

func TestReplicasWithoutMetricsAreVerifiedByQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		bare := strings.Replace(initialCorefile, "    prometheus :9153\n", "", 1)
		w.edit(bare)
		w.loaded, w.read, w.seen = bare, bare, bare
		e := w.engine(Options{})
		r, err := e.Apply(t.Context(), w.cluster(), w.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True/Answering", Resolving: "True", Degraded: "False"})
		if r.Converged < w.lag || r.Converged > w.lag+3*roundEvery {
			t.Errorf("converged after %s, loaded after %s", r.Converged, w.lag)
		}
		start := time.Now()
		if r, err = e.Apply(t.Context(), w.cluster(), w.wish()); err != nil || r.Changed || time.Since(start) > time.Second {
			t.Errorf("the second Apply: %v, after %s", err, time.Since(start))
		}
		expectConditions(t, r, map[string]string{Loaded: "True/Answering"})
		if _, err = e.Remove(t.Context(), w.cluster()); err != nil || w.text() != bare {
			t.Errorf("Remove: %v\n%s", err, w.text())
		}
	})
}

func TestInterruptedRolloutIsVerifiedAnHourLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		ctx, cancel := context.WithCancel(t.Context())
		interrupted := w.engine(Options{Notify: func(string, Event) { cancel() }})
		if _, err := interrupted.Apply(ctx, w.cluster(), w.wish()); err == nil {
			t.Fatal("Apply was not interrupted")
		}
		time.Sleep(time.Hour)
		r, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish())
		if err != nil || r.Changed {
			t.Fatalf("changed %t, %v", r.Changed, err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})
	})
}

// This also holds if the next Apply has other rules. Nothing new is written while cluster DNS is broken, so it would never recover.
func TestInterruptedHarmfulChangeIsRolledBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		w.breaks = func(text string) bool { return strings.Contains(text, "192.0.2.1 ") }
		ctx, cancel := context.WithCancel(t.Context())
		interrupted := w.engine(Options{Notify: func(string, Event) { cancel() }})
		if _, err := interrupted.Apply(ctx, w.cluster(), w.wish()); err == nil {
			t.Fatal("Apply was not interrupted")
		}

		time.Sleep(time.Minute)
		other := w.wish()
		other.Forwards = []corefile.Forward{
			{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.2:53")}},
		}
		r, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), other)
		if err != nil {
			t.Fatal(err)
		}
		if ours(w.text()) {
			t.Fatalf("%+v, and the cluster's names still do not resolve by\n%s", r.Conditions, w.text())
		}
		expectConditions(t, r, map[string]string{Degraded: "False/Recovered", Applied: "False/Differs"})

		if r, err = w.engine(Options{}).Apply(t.Context(), w.cluster(), other); err != nil || !r.Is(Applied) || !r.Is(Loaded) {
			t.Errorf("then: %v, %+v", err, r.Conditions)
		}
	})
}

func TestWriteConflictsAreRetriedUpToALimit(t *testing.T) {
	for conflicts, want := range map[int]string{0: "True", 4: "True", 5: "False/Busy"} {
		synctest.Test(t, func(t *testing.T) {
			w := newFakeCluster(t)
			w.beforeWrite = func(n int) error {
				if n > conflicts {
					return nil
				}
				return apierrors.NewConflict(corev1.Resource("configmaps"), "coredns", nil)
			}
			r, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish())
			if apierrors.IsConflict(err) != (conflicts == maxAttempts) {
				t.Errorf("%d conflicts: %v", conflicts, err)
			}
			expectConditions(t, r, map[string]string{Applied: want})
		})
	}
}

// Cluster DNS could not be queried, so it must not be reported as broken.
func TestMissingPermissionIsReturnedAsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		w.dialErr = fmt.Errorf("port-forward to pod kube-system/coredns-0: %w",
			apierrors.NewForbidden(corev1.Resource("pods/portforward"), "coredns-0", errors.New("no right to create it")))
		before := w.text()
		_, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish())
		if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "pods/portforward") {
			t.Errorf("%v, want an error that names the permission", err)
		}
		if w.text() != before {
			t.Errorf("written despite the error:\n%s", w.text())
		}
		w.dialErr = nil
		if r, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish()); err != nil || !r.Is(Loaded) {
			t.Errorf("with the permission: %v, %+v", err, r.Conditions)
		}
	})
}

// Wish.Beside behaves like a second DNSForwarding.
func TestPlanKeepsOtherForwardedZones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		if _, err := w.engine(Options{}).Apply(t.Context(), w.cluster(), w.wish()); err != nil {
			t.Fatal(err)
		}
		wish := Wish{Beside: true, Forwards: []corefile.Forward{{Zones: []string{"other.example"}, Upstreams: w.wish().Forwards[0].Upstreams}}}
		p, err := w.engine(Options{}).Plan(t.Context(), w.cluster(), wish)
		if err != nil || !strings.Contains(p.Diff, "+openmcp.cluster:53 other.example:53 {") {
			t.Errorf("%v\n%s", err, p.Diff)
		}
		wish.Forwards[0].Zones = []string{"OpenMCP.cluster."}
		wish.Forwards[0].Upstreams = []netip.AddrPort{netip.MustParseAddrPort("192.0.2.9:53")}
		p, err = w.engine(Options{}).Plan(t.Context(), w.cluster(), wish)
		if err != nil || !strings.Contains(p.Diff, "-    forward . 192.0.2.1") {
			t.Errorf("another upstream for the same zone: %v\n%s", err, p.Diff)
		}
	})
}

func TestEveryCallReportsWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		w.edit(strings.Replace(initialCorefile, "in-addr.arpa", "{\npods verified\n}\nautopath @kubernetes", 1))
		e := w.engine(Options{})
		plan, err1 := e.Plan(t.Context(), w.cluster(), w.wish())
		applied, err2 := e.Apply(t.Context(), w.cluster(), w.wish())
		checked, err3 := e.Check(t.Context(), w.cluster(), w.wish())
		if err := errors.Join(err1, err2, err3); err != nil || !checked.Is(Resolving) {
			t.Fatalf("%v, %+v", err, checked.Conditions)
		}
		for i, warnings := range [][]string{plan.Warnings, plan.Report.Warnings, applied.Warnings, checked.Warnings} {
			if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "Corefile:6: autopath: ") {
				t.Errorf("%d: %q", i, warnings)
			}
		}
	})
}

// Without the Secret, the plan cannot tell whether other zones would really be removed.
func TestPlanWarnsOfRemovedZonesWithoutTheSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		e := w.engine(Options{})
		if _, err := e.Apply(t.Context(), w.cluster(), w.wish()); err != nil {
			t.Fatal(err)
		}
		check := func(zone, want string) {
			t.Helper()
			wish := Wish{Beside: true, Forwards: []corefile.Forward{{Zones: []string{zone}, Upstreams: w.wish().Forwards[0].Upstreams}}}
			p, err := e.Plan(t.Context(), w.cluster(), wish)
			got := strings.Join(p.Warnings, "\n")
			warnsNeedlessly := want == "" && got != ""
			if err != nil || !strings.HasPrefix(got, want) || warnsNeedlessly {
				t.Errorf("%s: %v, %q; want %q", zone, err, got, want)
			}
		}

		check("other.example", "")
		stored := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: SecretName}}
		if err := w.api.Delete(t.Context(), stored); err != nil {
			t.Fatal(err)
		}
		check("other.example", "zone openmcp.cluster is removed as shown only if no DNSForwarding specifies it")
		check("OpenMCP.cluster.", "")
	})
}
