package controller_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// specs are all DNSForwardings, by name.
type specs = map[string]v1alpha1.DNSForwardingSpec

// edit replaces all DNSForwardings, and waits for the rollout.
func (w *editedFleet) edit(all specs) {
	w.store.sync(all)
	w.wake()
	w.watch(rolloutTime)
}

// inRegion returns a spec with external-dns for the clusters of a region.
func inRegion(region string) v1alpha1.DNSForwardingSpec {
	spec := withExternalDNS(forwarding("", "fleet.example"), "x").Spec
	spec.ClusterSelector = &v1alpha1.ClusterSelector{LabelSelector: metav1.LabelSelector{MatchLabels: map[string]string{"region": region}}}
	return spec
}

// Clusters lose their zone or external-dns if a user removes them on purpose, but not by a typing error or a lost object. These histories
// are written out because each needs more than one generated edit. Each begins with the DNSForwarding "a", which gives the zone and
// external-dns to the two clusters in the region america. w.watch lets time pass, and adds whatever stops working to w.lost.
func TestOnlyDeliberateRemovalsRemove(t *testing.T) {
	for name, c := range map[string]struct {
		history func(w *editedFleet)
		lost    int    // lost answers: each of the two clusters can lose the zone, and its external-dns
		message string // expected text in a condition Ready
	}{
		"the label is taken off the last clusters": {lost: 4, message: "no cluster is selected", history: func(w *editedFleet) {
			w.stop()
			for _, s := range w.clusters {
				delete(s.Labels, "region")
			}
			w.restart()
			w.watch(3 * time.Minute)
		}},
		"a typing error while the controller is down": {message: "did you mean region=america?", history: func(w *editedFleet) {
			w.stop()
			w.edit(specs{"a": inRegion("amerika")})
			w.restart()
			w.watch(70 * time.Minute)
		}},
		"one mistake after another": {message: "region=nowhere in spec.clusterSelector", history: func(w *editedFleet) {
			w.edit(specs{"a": inRegion("amerika")})
			w.edit(specs{"a": inRegion("nowhere")})
		}},
		"deletion after a typing error": {lost: 4, history: func(w *editedFleet) {
			w.edit(specs{"a": inRegion("amerika")})
			w.edit(nil) // deletes all objects
		}},
		"another selector in mode Plan": {history: func(w *editedFleet) {
			spec := inRegion("europe")
			spec.Mode = v1alpha1.Plan
			w.edit(specs{"a": spec})
		}},
		"a rename that deletes first": {message: "2 of 2", history: func(w *editedFleet) {
			w.store.sync(nil) // deletes all objects
			w.wake()
			w.watch(3 * time.Second)
			w.edit(specs{"b": inRegion("america")})
		}},
		"a rename with a wrong upstream": {lost: 1, message: "until the rollout of DNSForwarding b", history: func(w *editedFleet) {
			spec := inRegion("america")
			spec.Rules[0].Upstreams[0] = "10.0.0.35" // does not serve the zone
			w.edit(specs{"b": spec})
			w.watch(70 * time.Minute)
		}},
		"a rename with another owner ID": {lost: 2, message: "2 of 2", history: func(w *editedFleet) {
			spec := inRegion("america")
			spec.ExternalDNS.Installs[0].Values.Raw = []byte(`{"a": "y", "externalDNS": {"txtOwnerId": "b"}}`)
			w.edit(specs{"b": spec})
		}},
		"an object is not restored": {message: "are kept: fleet.example", history: func(w *editedFleet) {
			w.store.lose() // "a" disappears without running its finalizer
			w.edit(specs{"b": forwarding("", "corp.example").Spec})
		}},
		"a retry removes the zones of a lost object": {lost: 2, history: func(w *editedFleet) {
			w.store.lose() // "a" disappears without running its finalizer
			w.edit(specs{"b": forwarding("", "corp.example").Spec})
			w.stop()
			w.store.objects["b"].Annotations = map[string]string{v1alpha1.RetryAnnotation: "now"}
			w.restart()
			w.watch(3 * time.Minute)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newEditedFleet(t)
				w.edit(specs{"a": inRegion("america")})
				w.expected = w.answers() // what works before the history
				c.history(w)
				var messages []string
				for _, f := range w.store.all() {
					messages = append(messages, meta.FindStatusCondition(f.Status.Conditions, v1alpha1.Ready).Message)
				}
				if len(w.lost) != c.lost || !strings.Contains(strings.Join(messages, "\n"), c.message) {
					t.Errorf("lost %v with %q, want %d with %q", w.lost.UnsortedList(), messages, c.lost, c.message)
				}
			})
		})
	}
}
