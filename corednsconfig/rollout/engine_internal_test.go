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
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// hasOurZone reports whether a Corefile has the zone of fakeCluster.wish, the desired state in these tests.
func hasOurZone(text string) bool { return strings.Contains(text, "openmcp.cluster") }

// expectConditions compares conditions, by type, with "status" or "status/reason".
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
		spoke := newFakeCluster(t)
		e := spoke.engine(Options{})
		p, err := e.Plan(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil {
			t.Fatal(err)
		}
		if spoke.writes != 0 || !strings.Contains(p.Diff, "+openmcp.cluster:53 {") || !p.Drifted {
			t.Errorf("Plan: %d mutating calls, diff\n%s", spoke.writes, p.Diff)
		}

		r, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{
			Detected: "True", Supported: "True", Validated: "True", Applied: "True", Loaded: "True",
			Resolving: "True", Conflict: "False", Degraded: "False",
		})
		// CoreDNS loads a change after spoke.lag, and the engine must notice that within three rounds of checks.
		if r.Converged < spoke.lag || r.Converged > spoke.lag+3*roundEvery {
			t.Errorf("converged after %s, loaded after %s", r.Converged, spoke.lag)
		}

		writes := spoke.writes
		if r, err = e.Check(t.Context(), spoke.cluster(), spoke.wish()); err != nil || spoke.writes != writes {
			t.Errorf("Check: %v, %d mutating calls", err, spoke.writes-writes)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})

		if r, err = e.Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil || spoke.writes != writes || r.Changed {
			t.Errorf("the second Apply: %v, %d mutating calls", err, spoke.writes-writes)
		}
		if _, err = e.Remove(t.Context(), spoke.cluster()); err != nil {
			t.Fatal(err)
		}
		if spoke.corefile() != initialCorefile {
			t.Errorf("want the original, got\n%s", spoke.corefile())
		}

		var s corev1.Secret
		if err := spoke.api.Get(t.Context(), types.NamespacedName{Namespace: "kube-system", Name: SecretName}, &s); !apierrors.IsNotFound(err) {
			t.Errorf("the state Secret still exists: %v", err)
		}
	})
}

// A change is rolled back if CoreDNS does not load it, or if it breaks the cluster's own names. Edits of other programs are kept.
func TestRollback(t *testing.T) {
	edited := addLog(initialCorefile)
	for name, c := range map[string]struct {
		rejects, breaks func(corefile string) bool   // whether CoreDNS rejects it, and whether it breaks the cluster's names
		meanwhile       func(corefile string) string // another program's edit during the rollout
		neverLoads      bool
		left            string // the Corefile after the rollback
		reason          string
	}{
		"rejected by CoreDNS": {
			rejects: hasOurZone,
			breaks:  never,
			left:    initialCorefile,
			reason:  "does not load it",
		},
		"breaks cluster names": {
			rejects: never,
			breaks:  hasOurZone,
			left:    initialCorefile,
			reason:  "cluster's own names",
		},
		"breaks, with a concurrent edit": {
			rejects:   never,
			breaks:    hasOurZone,
			meanwhile: addLog,
			left:      edited,
			reason:    "cluster's own names",
		},
		"rejected by CoreDNS, with a concurrent edit": {
			rejects:   hasOurZone,
			breaks:    never,
			meanwhile: addLog,
			left:      edited,
			reason:    "does not load it",
		},
		"untested and never loaded": {
			neverLoads: true,
			rejects:    never,
			breaks:     never,
			left:       initialCorefile,
			reason:     "no replica loaded it",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				spoke := newFakeCluster(t)
				spoke.rejects, spoke.breaks = c.rejects, c.breaks
				if c.neverLoads {
					spoke.lag = time.Hour
				}
				var events []EventReason
				e := spoke.engine(Options{Notify: func(_ string, e Event) {
					events = append(events, e.Reason)
					if e.Reason == EventWritten && c.meanwhile != nil {
						time.AfterFunc(5*time.Second, func() { spoke.edit(c.meanwhile(spoke.corefile())) })
					}
				}})
				r, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
				if err != nil {
					t.Fatal(err)
				}
				expectConditions(t, r, map[string]string{Applied: "False/RolledBack", Loaded: "False", Degraded: "False/Recovered"})
				if spoke.corefile() != c.left {
					t.Errorf("left behind:\n%s", spoke.corefile())
				}
				if !strings.Contains(r.RolledBack, c.reason) || len(events) != 2 || events[1] != EventRolledBack {
					t.Errorf("because %q, events %v", r.RolledBack, events)
				}

				// A new engine still knows of the rollback a day later.
				time.Sleep(24 * time.Hour)
				writes := spoke.writes
				r, err = spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
				if err != nil || spoke.writes != writes || r.RolledBack == "" {
					t.Errorf("tried again: %v, %d mutating calls", err, spoke.writes-writes)
				}
			})
		})
	}
}

func addLog(text string) string {
	return strings.Replace(text, "    errors\n", "    errors\n    log\n", 1)
}

// Failures that our change has not caused are only reported: cluster DNS is broken before the change, then the upstream fails after the
// change, and finally cluster DNS breaks again.
func TestUnrelatedDNSFailuresCauseNoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		spoke.breaks = func(string) bool { return true }
		r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "False/ClusterDNSBroken", Degraded: "True/ClusterDNSBroken"})
		if spoke.writes != 0 {
			t.Errorf("%d mutating calls", spoke.writes)
		}

		spoke.breaks = never
		if _, err = spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil {
			t.Fatal(err)
		}
		writes := spoke.writes
		spoke.upstreamDown = true
		if r, err = spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil || spoke.writes != writes {
			t.Errorf("a central outage: %v, %d mutating calls", err, spoke.writes-writes)
		}
		expectConditions(t, r, map[string]string{Resolving: "False/UpstreamsFailing", Applied: "True", Degraded: "False"})

		spoke.breaks = func(string) bool { return true }
		if r, err = spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil || spoke.writes != writes {
			t.Errorf("a broken cluster DNS: %v, %d mutating calls", err, spoke.writes-writes)
		}
		expectConditions(t, r, map[string]string{Degraded: "True/ClusterDNSBroken"})
	})
}

// Apply is killed at each mutating call in turn. The next Apply must converge, and Remove must restore the original.
func TestApplyRecoversFromACrashAtAnyWrite(t *testing.T) {
	for _, harmful := range []bool{false, true} {
		for killedAt := 1; killedAt <= 6; killedAt++ {
			for _, lost := range []bool{false, true} {
				synctest.Test(t, func(t *testing.T) { checkRecoveryFromCrash(t, harmful, killedAt, lost) })
			}
		}
	}
}

// applyUntilKilled runs an Apply whose context ends at mutating call number killedAt. That call fails like a lost connection if lost
// is set, and otherwise with the context's error.
func applyUntilKilled(t *testing.T, spoke *fakeCluster, killedAt int, lost bool) {
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	spoke.beforeWrite = func(call int) error {
		if call < killedAt {
			return nil
		}
		kill()
		if call == killedAt && !lost {
			return nil // the fake cluster then returns the context's error
		}
		return errInterrupted() // also stops later calls that ignore the context, such as a rollback
	}
	_, _ = spoke.engine(Options{}).Apply(ctx, spoke.cluster(), spoke.wish()) // only what it leaves in the cluster matters
	spoke.beforeWrite = nil
}

// checkRecoveryFromCrash checks that the next Apply completes the change, or rolls it back if it is harmful to cluster DNS.
func checkRecoveryFromCrash(t *testing.T, harmful bool, killedAt int, lost bool) {
	spoke := newFakeCluster(t)
	if harmful {
		spoke.breaks = hasOurZone
	}
	applyUntilKilled(t, spoke, killedAt, lost)

	time.Sleep(time.Minute)
	e := spoke.engine(Options{})
	r, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
	if err != nil {
		t.Fatal(err)
	}
	if wantWritten := !harmful; hasOurZone(spoke.corefile()) != wantWritten {
		t.Errorf("harmful %t, killed at call %d (lost %t): %+v\n%s", harmful, killedAt, lost, r.Conditions, spoke.corefile())
	}

	if !harmful {
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})
	}
	if _, err := e.Remove(t.Context(), spoke.cluster()); err != nil {
		t.Fatal(err)
	}
	if spoke.corefile() != initialCorefile {
		t.Errorf("harmful %t, killed at call %d (lost %t): want the original, got\n%s", harmful, killedAt, lost, spoke.corefile())
	}
}

// Another program reverts each write before CoreDNS loads it. After maxReverts, the engine reports a conflict and stops writing.
func TestRevertsBeforeTheReloadCountAsConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		e := spoke.engine(Options{Notify: func(_ string, e Event) {
			if e.Reason == EventWritten {
				time.AfterFunc(5*time.Second, func() { spoke.edit(initialCorefile) })
			}
		}})
		for i := range maxReverts {
			r, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
			if err != nil {
				t.Fatal(err)
			}
			if wantConflict := i == maxReverts-1; r.Is(Conflict) != wantConflict {
				t.Errorf("revert %d: %+v", i+1, r.Conditions)
			}
		}
		writes := spoke.writes
		r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil || spoke.writes != writes || !r.Is(Conflict) {
			t.Errorf("written again: %v, %+v", err, r.Conditions)
		}
	})
}

func TestReplicasWithoutMetricsAreVerifiedByQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		bare := strings.Replace(initialCorefile, "    prometheus :9153\n", "", 1)
		spoke.edit(bare)
		spoke.loaded, spoke.read, spoke.seen = bare, bare, bare // CoreDNS already runs it
		e := spoke.engine(Options{})
		r, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True/Answering", Resolving: "True", Degraded: "False"})
		// CoreDNS loads a change after spoke.lag, and the engine must notice that within three rounds of checks.
		if r.Converged < spoke.lag || r.Converged > spoke.lag+3*roundEvery {
			t.Errorf("converged after %s, loaded after %s", r.Converged, spoke.lag)
		}
		start := time.Now()
		if r, err = e.Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil || r.Changed || time.Since(start) > time.Second {
			t.Errorf("the second Apply: %v, after %s", err, time.Since(start))
		}
		expectConditions(t, r, map[string]string{Loaded: "True/Answering"})
		if _, err = e.Remove(t.Context(), spoke.cluster()); err != nil || spoke.corefile() != bare {
			t.Errorf("Remove: %v\n%s", err, spoke.corefile())
		}
	})
}

func TestInterruptedRolloutIsVerifiedAnHourLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		ctx, cancel := context.WithCancel(t.Context())
		interrupted := spoke.engine(Options{Notify: func(string, Event) { cancel() }}) // the first event follows the write
		if _, err := interrupted.Apply(ctx, spoke.cluster(), spoke.wish()); err == nil {
			t.Fatal("Apply was not interrupted")
		}
		time.Sleep(time.Hour)
		r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil || r.Changed {
			t.Fatalf("changed %t, %v", r.Changed, err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})
	})
}

// The change is rolled back even if the next Apply has other rules. The cluster would not recover otherwise, because nothing new is
// written while its DNS is broken.
func TestInterruptedHarmfulChangeIsRolledBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		spoke.breaks = func(text string) bool { return strings.Contains(text, "192.0.2.1 ") } // the upstream of spoke.wish
		ctx, cancel := context.WithCancel(t.Context())
		interrupted := spoke.engine(Options{Notify: func(string, Event) { cancel() }}) // the first event follows the write
		if _, err := interrupted.Apply(ctx, spoke.cluster(), spoke.wish()); err == nil {
			t.Fatal("Apply was not interrupted")
		}

		time.Sleep(time.Minute)
		other := spoke.wish()
		other.Forwards = []corefile.Forward{
			{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.2:53")}},
		}
		r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), other)
		if err != nil {
			t.Fatal(err)
		}
		if hasOurZone(spoke.corefile()) {
			t.Fatalf("%+v, and the cluster's names still do not resolve by\n%s", r.Conditions, spoke.corefile())
		}
		expectConditions(t, r, map[string]string{Degraded: "False/Recovered", Applied: "False/Differs"})

		if r, err = spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), other); err != nil || !r.Is(Applied) || !r.Is(Loaded) {
			t.Errorf("then: %v, %+v", err, r.Conditions)
		}
	})
}

func TestWriteConflictsAreRetriedUpToALimit(t *testing.T) {
	for conflicts, want := range map[int]string{0: "True", 4: "True", 5: "False/Busy"} {
		synctest.Test(t, func(t *testing.T) {
			spoke := newFakeCluster(t)
			spoke.beforeWrite = func(n int) error {
				if n > conflicts {
					return nil
				}
				return apierrors.NewConflict(corev1.Resource("configmaps"), "coredns", nil)
			}
			r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
			if wantConflict := conflicts == maxAttempts; apierrors.IsConflict(err) != wantConflict {
				t.Errorf("%d conflicts: %v", conflicts, err)
			}
			expectConditions(t, r, map[string]string{Applied: want})
		})
	}
}

func TestUnreadableStateAfterAWriteConflictIsReturnedAsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		spoke.beforeWrite = func(int) error { return apierrors.NewConflict(corev1.Resource("secrets"), SecretName, nil) }
		spoke.api = interceptor.NewClient(spoke.api, interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
				isAfterConflict := spoke.writes > 0
				if key.Name == SecretName && isAfterConflict {
					return apierrors.NewServiceUnavailable("the API server is shutting down")
				}
				return c.Get(ctx, key, o, opts...)
			},
		})

		r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
		if !apierrors.IsServiceUnavailable(err) {
			t.Errorf("got %v, want the error of the API server", err)
		}
		expectConditions(t, r, map[string]string{Applied: "False/ServiceUnavailable"})
	})
}

// Cluster DNS could not be queried, so it must not be reported as broken.
func TestMissingPermissionIsReturnedAsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		spoke.dialErr = fmt.Errorf("port-forward to pod kube-system/coredns-0: %w",
			apierrors.NewForbidden(corev1.Resource("pods/portforward"), "coredns-0", errors.New("no right to create it")))
		before := spoke.corefile()
		_, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish())
		if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "pods/portforward") {
			t.Errorf("%v, want an error that names the permission", err)
		}
		if spoke.corefile() != before {
			t.Errorf("written despite the error:\n%s", spoke.corefile())
		}
		spoke.dialErr = nil
		if r, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil || !r.Is(Loaded) {
			t.Errorf("with the permission: %v, %+v", err, r.Conditions)
		}
	})
}

// With Wish.Beside, the rules are planned in addition to the applied ones, like those of a second DNSForwarding.
func TestPlanKeepsOtherForwardedZones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		if _, err := spoke.engine(Options{}).Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil {
			t.Fatal(err)
		}
		upstreams := spoke.wish().Forwards[0].Upstreams
		wish := Wish{Beside: true, Forwards: []corefile.Forward{{Zones: []string{"other.example"}, Upstreams: upstreams}}}
		p, err := spoke.engine(Options{}).Plan(t.Context(), spoke.cluster(), wish)
		if err != nil || !strings.Contains(p.Diff, "+openmcp.cluster:53 other.example:53 {") {
			t.Errorf("%v\n%s", err, p.Diff)
		}
		wish.Forwards[0].Zones = []string{"OpenMCP.cluster."}
		wish.Forwards[0].Upstreams = []netip.AddrPort{netip.MustParseAddrPort("192.0.2.9:53")}
		p, err = spoke.engine(Options{}).Plan(t.Context(), spoke.cluster(), wish)
		if err != nil || !strings.Contains(p.Diff, "-    forward . 192.0.2.1") {
			t.Errorf("another upstream for the same zone: %v\n%s", err, p.Diff)
		}
	})
}

func TestEveryCallReportsWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		// The autopath plugin, which ends up in line 6, causes a warning.
		spoke.edit(strings.Replace(initialCorefile, "in-addr.arpa", "{\npods verified\n}\nautopath @kubernetes", 1))
		e := spoke.engine(Options{})
		plan, err1 := e.Plan(t.Context(), spoke.cluster(), spoke.wish())
		applied, err2 := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
		checked, err3 := e.Check(t.Context(), spoke.cluster(), spoke.wish())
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
		spoke := newFakeCluster(t)
		e := spoke.engine(Options{})
		if _, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil {
			t.Fatal(err)
		}
		check := func(zone, want string) {
			t.Helper()
			wish := Wish{Beside: true, Forwards: []corefile.Forward{{Zones: []string{zone}, Upstreams: spoke.wish().Forwards[0].Upstreams}}}
			p, err := e.Plan(t.Context(), spoke.cluster(), wish)
			got := strings.Join(p.Warnings, "\n")
			warnsNeedlessly := want == "" && got != ""
			if err != nil || !strings.HasPrefix(got, want) || warnsNeedlessly {
				t.Errorf("%s: %v, %q; want %q", zone, err, got, want)
			}
		}

		const noWarning = ""
		check("other.example", noWarning)
		stored := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: SecretName}}
		if err := spoke.api.Delete(t.Context(), stored); err != nil {
			t.Fatal(err)
		}
		check("other.example", "zone openmcp.cluster is removed as shown only if no DNSForwarding specifies it")
		check("OpenMCP.cluster.", noWarning)
	})
}
