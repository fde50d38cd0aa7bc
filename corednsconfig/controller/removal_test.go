package controller_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
)

func TestDeletionRemovesTheAnnotationBeforeTheRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "openmcp/x/a", "openmcp/x/b")
		f := forwarding("landscape", zone)
		f.Spec.BaseDomain = "<cluster.name>.<cluster.namespace>.openmcp.cluster"
		w.start(f)
		time.Sleep(10 * time.Minute)
		want := []string{
			"apply openmcp/x/a", "annotate openmcp/x/a a.x.openmcp.cluster", "apply openmcp/x/b", "annotate openmcp/x/b b.x.openmcp.cluster",
		}
		if diff := cmp.Diff(want, w.takeActions()); diff != "" {
			t.Errorf("-want +got\n%s", diff)
		}

		w.delete("landscape")
		time.Sleep(time.Minute)
		var gone v1alpha1.DNSForwarding
		if err := w.api.Get(t.Context(), client.ObjectKey{Name: "landscape"}, &gone); !apierrors.IsNotFound(err) {
			t.Errorf("%v, want it gone", err)
		}

		actions := w.takeActions()
		for _, id := range []string{"openmcp/x/a", "openmcp/x/b"} {
			clearedAt := slices.Index(actions, "annotate "+id) // without a domain, this removes the annotation
			removedAt := slices.Index(actions, "remove "+id)
			if clearedAt < 0 || removedAt < clearedAt {
				t.Errorf("%v, want the annotation of %s removed before its zones", actions, id)
			}
		}
		if len(actions) != 4 || w.contents() != "" {
			t.Errorf("%v, %s", actions, w.contents())
		}
	})
}

// Rules are removed from a cluster that the selector no longer matches. A cluster whose source cannot be listed keeps them.
func TestRulesAreRemovedFromDeselectedClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, append(numbered(2), "openmcp/x/a")...)
		w.start(forwarding("landscape", zone))
		time.Sleep(10 * time.Minute)
		w.mu.Lock()
		w.failed[v1alpha1.OpenMCP] = errors.New("no leader")
		w.mu.Unlock()
		time.Sleep(2 * time.Hour)
		w.wantStates("landscape", "c000=Ready c001=Ready a=Ready")
		w.mu.Lock()
		w.failed = map[v1alpha1.Source]error{}
		w.mu.Unlock()
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { selectOnly(f, "c001", "a") })
		time.Sleep(5 * time.Minute)
		w.wantStates("landscape", "c001=Ready a=Ready")
		if got := w.contents(); strings.Contains(got, "c000") {
			t.Error(got)
		}
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.ClusterSelector = nil })
		time.Sleep(5 * time.Minute)
		w.wantStates("landscape", "c000=Ready c001=Ready a=Ready")
	})
}

// The deletion waits an hour for a cluster that cannot be reached. Then it leaves the rules there, and creates an Event.
func TestDeletionOrphansUnreachableClustersAfterATimeout(t *testing.T) {
	for name, lose := range map[string]func(w *fixture){
		"hangs": func(w *fixture) { w.clusters["kubeconfig/dns/c001"].behavior = "hang" },
		"gone":  func(w *fixture) { delete(w.clusters, "kubeconfig/dns/c001") },
		"expired": func(w *fixture) {
			s := w.clusters["kubeconfig/dns/c001"]
			s.Config = nil
			s.Err = &fleet.Unusable{Reason: fleet.Expired, Text: "old"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, numbered(2)...)
				w.start(forwarding("landscape", zone))
				time.Sleep(10 * time.Minute)
				w.mu.Lock()
				lose(w)
				w.mu.Unlock()
				w.delete("landscape")
				time.Sleep(50 * time.Minute)
				w.wantStates("landscape", "c001=Leaving")
				time.Sleep(20 * time.Minute)
				var gone v1alpha1.DNSForwarding
				if err := w.api.Get(t.Context(), client.ObjectKey{Name: "landscape"}, &gone); !apierrors.IsNotFound(err) {
					t.Errorf("%v, want it gone", err)
				}
				events := w.recorder.all()
				if len(events) != 1 || !strings.Contains(events[0], "Warning Orphaned cluster kubeconfig/dns/c001: ") {
					t.Errorf("Events: %q", events)
				}
			})
		})
	}
}
