package controller_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

func TestAJoinedClusterKeepsItsNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinFixture(t, 1)
		w.start(joining("landscape"))
		time.Sleep(5 * time.Minute)
		w.helm.takeActions()

		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.ExternalDNS.Installs[0].Namespace = "other" })
		w.addCluster("c001")
		time.Sleep(10 * time.Minute)
		w.wantInstalls("landscape", "c001=Installed c000=BadValues")
		if actions := w.helm.takeActions(); strings.Contains(actions, "c000") {
			t.Errorf("the joined cluster was changed: %s", actions)
		}

		// The message's way to move it.
		w.change("landscape", func(f *v1alpha1.DNSForwarding) {
			f.Spec.ClusterSelector = &v1alpha1.ClusterSelector{}
			f.Spec.ClusterSelector.MatchExpressions = []metav1.LabelSelectorRequirement{
				{Key: "name", Operator: metav1.LabelSelectorOpNotIn, Values: []string{"c000"}},
			}
		})
		time.Sleep(10 * time.Minute)
		w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.ClusterSelector = nil })
		time.Sleep(10 * time.Minute)
		if got, want := w.helm.contents(), "c000=other/external-dns c000; c001=other/external-dns c001"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
