package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// withExternalDNS adds an external-dns for all clusters, with one chart value.
func withExternalDNS(f *v1alpha1.DNSForwarding, value string) *v1alpha1.DNSForwarding {
	f.Spec.ExternalDNS = &v1alpha1.ExternalDNS{Installs: []v1alpha1.Install{{
		Namespace: "external-dns", ReleaseName: "external-dns", Values: &runtime.RawExtension{Raw: fmt.Appendf(nil, `{"a": %q}`, value)},
	}}}
	return f
}

// installs are the conditions ExternalDNS as "c000=Installed c001=HelmFailed".
func (w *fixture) installs(name string) string {
	w.t.Helper()
	var out []string
	for _, c := range w.get(name).Status.Clusters {
		if condition := meta.FindStatusCondition(c.Conditions, v1alpha1.ExternalDNSInstalled); condition != nil {
			out = append(out, shortName(c.Name)+"="+condition.Reason)
		}
	}
	return strings.Join(out, " ")
}

func (w *fixture) wantInstalls(name, want string) {
	w.t.Helper()
	if got := w.installs(name); got != want {
		w.t.Errorf("%s: %s, want %s\n%+v", name, got, want, w.get(name).Status)
	}
}

func newInstallFixture(t *testing.T, ids ...string) *fixture {
	w := newFixture(t, ids...)
	w.helm = newHelm()
	return w
}

func TestInstallStartsWithTheCanaryAndRunsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(3)...)
		w.start(withExternalDNS(forwarding("landscape", zone), "<cluster.name>.x"))
		time.Sleep(8 * time.Second) // enough for one step of the fake Helm, which takes five seconds
		if actions := w.helm.takeActions(); actions != "Installed c000" {
			t.Errorf("first: %s", actions)
		}
		w.wantInstalls("landscape", "c000=Installing c001=Pending c002=Pending")

		time.Sleep(10 * time.Minute)
		w.wantInstalls("landscape", "c000=Installed c001=Installed c002=Installed")
		got := w.helm.contents()
		want := "c000=external-dns/external-dns c000.x; " +
			"c001=external-dns/external-dns c001.x; c002=external-dns/external-dns c002.x"
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}

		s := w.get("landscape").Status
		if !meta.IsStatusConditionTrue(s.Conditions, v1alpha1.ExternalDNSInstalled) || !meta.IsStatusConditionTrue(s.Conditions, v1alpha1.Ready) {
			t.Errorf("%+v", s.Conditions)
		}
		if !slices.Contains(w.recorder.all(), "landscape Normal ExternalDNSInstalled cluster kubeconfig/dns/c000: ") {
			t.Errorf("%q", w.recorder.all())
		}

		w.helm.takeActions() // forget the actions so far
		version := w.get("landscape").ResourceVersion
		time.Sleep(30 * time.Minute)
		if actions := w.helm.takeActions(); actions != "" || w.get("landscape").ResourceVersion != version {
			t.Errorf("unexpected writes after the rollout: %s", actions)
		}

		// A restarted controller installs nothing again.
		w.restart()
		time.Sleep(time.Minute)
		if actions := w.helm.takeActions(); actions != "" {
			t.Errorf("after a restart: %s", actions)
		}
	})
}

// A release that fails in the first cluster, the canary, reaches no other. The rollout of the forwarding rules continues nevertheless.
func TestBadInstallStopsAtTheCanary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(3)...)
		w.start(withExternalDNS(forwarding("landscape", zone), "good"))
		time.Sleep(15 * time.Minute)
		w.helm.takeActions() // forget the actions so far
		w.helm.setBehavior("c000", "fail")
		w.change("landscape", func(f *v1alpha1.DNSForwarding) {
			withExternalDNS(f, "bad")
			f.Spec.Rules[0].Upstreams = []v1alpha1.Upstream{"10.0.0.54"}
		})
		time.Sleep(20 * time.Minute)
		w.wantInstalls("landscape", "c000=HelmFailed c001=Pending c002=Pending")
		if actions := w.helm.takeActions(); actions != "" {
			t.Errorf("elsewhere: %s", actions)
		}
		w.wantStates("landscape", "c000=Ready c001=Ready c002=Ready")
		if has := w.contents(); strings.Count(has, "10.0.0.54") != 3 {
			t.Errorf("the forwarding rules did not reach all clusters: %s", has)
		}

		// The rollout resumes when the canary recovers.
		w.helm.setBehavior("c000", "")
		time.Sleep(20 * time.Minute)
		w.wantInstalls("landscape", "c000=Installed c001=Installed c002=Installed")
	})
}

func TestFailingInstallBlocksNeitherForwardingNorOtherClusters(t *testing.T) {
	for _, behavior := range []string{"hang", "error", "panic"} {
		t.Run(behavior, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newInstallFixture(t, numbered(4)...)
				w.start(withExternalDNS(forwarding("landscape", zone), "x"))
				w.helm.setBehavior("c003", behavior)
				time.Sleep(50 * time.Minute)
				got := w.installs("landscape")
				if !strings.HasPrefix(got, "c000=Installed c001=Installed c002=Installed c003=") || strings.HasSuffix(got, "c003=Installed") {
					t.Error(got)
				}
				w.wantStates("landscape", "c000=Ready c001=Ready c002=Ready c003=Ready")
				// Other clusters are uninstalled while this one still fails.
				w.change("landscape", func(f *v1alpha1.DNSForwarding) { selectOnly(f, "c003") })
				time.Sleep(5 * time.Minute)
				if got := w.helm.contents(); got != "" {
					t.Errorf("left: %s", got)
				}
			})
		})
	}
}

// A release that is no longer specified is drained and uninstalled, even across a restart.
// The deletion of a DNSForwarding waits for the uninstallation.
func TestUnspecifiedReleaseIsDrainedAndUninstalled(t *testing.T) {
	for name, change := range map[string]func(*v1alpha1.DNSForwarding){
		"no install": func(f *v1alpha1.DNSForwarding) { f.Spec.ExternalDNS = nil },
		"selected by none": func(f *v1alpha1.DNSForwarding) {
			f.Spec.ExternalDNS.Installs[0].ClusterSelector = selectOnly(forwarding("x"), "other").Spec.ClusterSelector
		},
		"not selected":       func(f *v1alpha1.DNSForwarding) { selectOnly(f, "other") },
		"DNSForwarding gone": nil, // deleted instead of changed
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newInstallFixture(t, numbered(2)...)
				w.addCluster("kubeconfig/dns/other").Config = nil // it can be selected, but gets no release
				w.start(withExternalDNS(forwarding("landscape", zone), "x"))
				time.Sleep(15 * time.Minute)
				w.helm.takeActions() // forget the actions so far
				if change == nil {
					w.delete("landscape")
				} else {
					w.change("landscape", change)
				}
				time.Sleep(10 * time.Second)
				w.restart() // while draining
				time.Sleep(5 * time.Minute)
				actions := strings.Split(w.helm.takeActions(), "; ")
				slices.Sort(actions)
				got := strings.Join(actions, "; ")
				if got != "Drained c000; Drained c001; Uninstalled c000; Uninstalled c001" || w.helm.contents() != "" {
					t.Errorf("%s, left %s", got, w.helm.contents())
				}
				if change == nil {
					var f v1alpha1.DNSForwarding
					if err := w.api.Get(t.Context(), client.ObjectKey{Name: "landscape"}, &f); err == nil {
						t.Errorf("it is still there: %+v", f.Status)
					}
					return
				}
				w.wantInstalls("landscape", "")
				for _, c := range w.get("landscape").Status.Clusters {
					if c.ExternalDNS != nil {
						t.Errorf("%+v", c)
					}
				}
			})
		})
	}
}

func TestNamespaceChangeDrainsAndReinstalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(1)...)
		w.start(withExternalDNS(forwarding("landscape", zone), "x"))
		time.Sleep(5 * time.Minute)
		w.helm.takeActions() // forget the actions so far
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.ExternalDNS.Installs[0].Namespace = "dns" })
		time.Sleep(5 * time.Minute)
		actions := w.helm.takeActions()
		if actions != "Drained c000; Uninstalled c000; Installed c000" || w.helm.contents() != "c000=dns/external-dns x" {
			t.Errorf("%s: %s", actions, w.helm.contents())
		}
		w.wantInstalls("landscape", "c000=Installed")
	})
}

func TestPlanModeInstallsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(2)...)
		f := withExternalDNS(forwarding("landscape", zone), "x")
		f.Spec.Mode = v1alpha1.Plan
		w.start(f)
		time.Sleep(time.Minute)
		s := w.get("landscape").Status
		for _, c := range s.Clusters {
			if c.InstallDiff != "install external-dns/external-dns x\n" || c.ExternalDNS != nil {
				t.Errorf("%+v", c)
			}
		}
		w.wantInstalls("landscape", "c000=Planned c001=Planned")
		if actions := w.helm.takeActions(); actions != "" || meta.IsStatusConditionTrue(s.Conditions, v1alpha1.ExternalDNSInstalled) {
			t.Errorf("%s: %+v", actions, s.Conditions)
		}

		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Mode = v1alpha1.Apply })
		time.Sleep(10 * time.Minute)
		w.wantInstalls("landscape", "c000=Installed c001=Installed")
		if c := w.get("landscape").Status.Clusters[0]; c.InstallDiff != "" {
			t.Errorf("%+v", c)
		}

		// Back in mode Plan, the release is kept even if it is no longer specified.
		w.helm.takeActions() // forget the actions so far
		w.change("landscape", func(f *v1alpha1.DNSForwarding) {
			f.Spec.Mode = v1alpha1.Plan
			f.Spec.ExternalDNS = nil
		})
		time.Sleep(10 * time.Minute)
		if actions := w.helm.takeActions(); actions != "" {
			t.Error(actions)
		}
	})
}

// An older DNSForwarding takes over only after the younger one has uninstalled its release.
func TestOnlyOneForwardingInstallsInACluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(1)...)
		young := withExternalDNS(forwarding("young", "b.example"), "young")
		young.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Hour))
		w.start(forwarding("old", "a.example"), young)
		time.Sleep(5 * time.Minute)
		w.wantInstalls("young", "c000=Installed")
		w.change("old", func(f *v1alpha1.DNSForwarding) { withExternalDNS(f, "old") })
		time.Sleep(5 * time.Minute)
		w.wantInstalls("young", "c000=Installed")
		w.wantInstalls("old", "c000=Conflict")
		w.wantStates("old", "c000=Ready")
		w.change("young", func(f *v1alpha1.DNSForwarding) { f.Spec.ExternalDNS = nil })
		time.Sleep(5 * time.Minute)
		w.wantInstalls("old", "c000=Installed")
		if got := w.helm.contents(); got != "c000=external-dns/external-dns old" {
			t.Error(got)
		}
	})
}

// With a misspelled placeholder, nothing is installed, and the condition contains the path of the invalid value.
func TestBadValuesTouchNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, numbered(1)...)
		w.start(withExternalDNS(forwarding("landscape", zone), "<cluster.nam>"))
		time.Sleep(5 * time.Minute)
		w.wantInstalls("landscape", "c000=BadValues")
		s := w.get("landscape").Status
		c := meta.FindStatusCondition(s.Conditions, v1alpha1.ExternalDNSInstalled)
		if c == nil || !strings.Contains(c.Message, "values.a: <cluster.nam> is no placeholder") || w.helm.takeActions() != "" {
			t.Errorf("%+v", s.Conditions)
		}
		w.wantStates("landscape", "c000=Ready")
	})
}

// Permissions in the release's namespace are requested once that namespace exists. While external-dns is being uninstalled, the
// controller reports the required permissions as unknown, so that the granted ones are kept.
func TestInstallPermissionsAreKeptUntilUninstalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newInstallFixture(t, "openmcp/x/m")
		w.start(withExternalDNS(forwarding("landscape", zone), "x"))
		// want has the format "known [namespace:resource ...]". Permissions for the whole cluster have no namespace.
		wantPermissions := func(want string) {
			t.Helper()
			w.mu.Lock()
			defer w.mu.Unlock()
			if got := w.rights["openmcp/x/m"]; got != want {
				t.Errorf("%s, want %s", got, want)
			}
		}
		time.Sleep(5 * time.Minute)
		wantPermissions("true [:x external-dns:secrets]") // known: x in the whole cluster, and secrets in external-dns

		// Uninstalling from cluster m first fails, and then hangs.
		w.helm.setBehavior("m", "fail")
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.ExternalDNS = nil })
		time.Sleep(3 * time.Minute)
		w.helm.setBehavior("m", "hang")
		time.Sleep(time.Minute)
		wantPermissions("false []") // unknown

		// Helm works again, and uninstalls the release.
		w.helm.setBehavior("m", "")
		time.Sleep(30 * time.Minute)
		wantPermissions("true []") // known: none are required
	})
}
