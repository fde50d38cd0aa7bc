package controller_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/edittest"
)

// Each generated edit of the center's values is refused, or keeps the properties of docs/design/generated-tests.md. Unless an edit is in
// joinedits_exceptions_test.go, no cluster may lose an answer, its external-dns or its membership.
//
// The simulation has no etcd, certificates, Lease or Helm hooks, and does not render the clusters' chart. So for lease,
// centralDNS.landscape.path, centralDNS.landscape.clusters and centralDNS.tls.createCA, it only shows that the controller removes nothing.
// It treats a DNSForwarding that the API server rejects as a refusal, although Helm may already have applied other objects. The release is
// not renamed, copied or uninstalled.
func TestEditsOfJoiningKeepAllProperties(t *testing.T) {
	for _, values := range []edittest.Object{workingValues(t, "example", "{}"), workingValues(t, "extended", furtherJoinValues)} {
		working, err := renderCenter(t, values.Fields)
		if err != nil {
			t.Fatal(err)
		}
		var refused, run int
		for _, edit := range edittest.Generate(edittest.Setup{values}, seedOfEdits(t)) {
			isAboutAValue := edit.Field != "" // a second release cannot have the same DNSForwarding, so there is no copy or rename
			if !isAboutAValue || os.Getenv("EDITS") != "all" && !isInJoinSample(edit) {
				continue
			}
			t.Run(edit.String(), func(t *testing.T) {
				edited, err := renderCenter(t, edit.Steps[0][0].Fields)
				if err != nil {
					refused++
					t.Log("refused:", err)
					return
				}
				run++
				synctest.Test(t, func(t *testing.T) { checkJoinEdit(t, working, edited, edit) })
			})
		}
		t.Run(values.String()+" restore", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkJoinEdit(t, working, working, edittest.Edit{Operation: edittest.Restore}) })
		})
		t.Logf("%s: %d edits refused, %d run", values, refused, run)
	}
}

// isInJoinSample reports whether an edit runs without EDITS=all.
func isInJoinSample(edit edittest.Edit) bool {
	name, _, _ := strings.Cut(edit.String(), "=")
	return slices.Contains([]string{
		"values example remove corednsconfig.sources[1]",
		"values example misspell centralDNS.landscape.nameServers[0]",
		"values example misspell corednsconfig.joinNamespace",
		"values example remove corednsconfig.joinNamespace",
		"values extended misspell corednsconfig.join",
		"values extended misspell corednsconfig.secretsNamespace",
		"values extended misspell corednsconfig.joinForwarding.clusterSelector.matchLabels.stage",
	}, name)
}

// newJoinedFleet returns a fleet whose clusters have joined a center.
func newJoinedFleet(t *testing.T, working center) *editedFleet {
	w := &editedFleet{
		fixture: newInstallFixture(t), store: &store{objects: map[string]*v1alpha1.DNSForwarding{}}, lost: sets.New[answer](), hasMembers: true,
	}
	w.api, w.hasGate, w.stop = w.store, true, func() {}
	w.addLandscape(working.secretsNamespace())
	w.upgrade(working)
	w.checkAllReady()
	w.expected = w.answers()
	if !w.expected.HasAll(answer{"c000", membership}, answer{"c003", membership}, answer{"c000", "openmcp.cluster"}) {
		t.Fatalf("the clusters have not joined: %v", w.expected.UnsortedList())
	}
	return w
}

// checkJoinEdit upgrades to the edited values, restarts the controller, and reverts the edit.
func checkJoinEdit(t *testing.T, working, edited center, edit edittest.Edit) {
	w := newJoinedFleet(t, working)
	before, answersBefore := w.configuration(), w.expected.Clone()
	maps.DeleteFunc(w.expected, func(a answer, _ sets.Empty) bool { return w.mayLoseAtOnce(a, edited, edit) })
	if edit.Operation == edittest.Restore {
		w.stop()
		w.store.lose()
	}
	for range 2 { // the second controller must continue from the status
		w.upgrade(edited)
		if edited.args != nil {
			w.checkStatus()
			w.checkMembersHaveExternalDNS()
			w.checkJoinMistakeIsReported(edit)
		}
	}

	w.upgrade(working)
	w.finishRevertByHand(working, edit)
	if !endsMemberships(edit) {
		w.checkNothingLost("the edit")
	}
	if after := w.configuration(); after != before || !w.answers().Equal(answersBefore) {
		t.Errorf("after the revert, the clusters have\n%s, want\n%s\nThese answers differ: %v",
			after, before, w.answers().SymmetricDifference(answersBefore).UnsortedList())
	}
	w.checkAllReady()
}

// checkMembersHaveExternalDNS checks that the credential of each cluster that has left is revoked.
func (w *editedFleet) checkMembersHaveExternalDNS() {
	all := w.answers()
	for a := range all {
		if a.zone == membership && !all.Has(answer{a.cluster, ownNames}) {
			w.t.Errorf("%s has left, and keeps its credential", a.cluster)
		}
	}
}

// checkJoinMistakeIsReported checks that a condition is false after a reference to nothing, and says what is wrong.
func (w *editedFleet) checkJoinMistakeIsReported(edit edittest.Edit) {
	condition, text := v1alpha1.Ready, ""
	switch field := edit.Field; {
	case refersToNothing(edit):
		edit.Object.Name, edit.Path = "landscape", strings.Replace(edit.Path, "corednsconfig.joinForwarding", "spec", 1)
		w.checkMistakeIsNamed(edit)
	case field == "corednsconfig.secretsNamespace", strings.HasPrefix(field, "corednsconfig.sources"):
		text = "secretsNamespace and sources"
	case field == "corednsconfig.joinNamespace":
		condition, text = v1alpha1.ExternalDNSInstalled, "must be spokedns-external-dns"
	case edit.Operation != edittest.Misspell:
		return
	case field == "centralDNS.etcd.service.loadBalancerIP", field == "corednsconfig.joinValues.image.repository":
		condition = v1alpha1.ExternalDNSInstalled
	case field != "centralDNS.service.loadBalancerIP" && field != "centralDNS.landscape.nameServers[]":
		return
	}
	conditions := w.store.all()[0].Status.Conditions
	if !meta.IsStatusConditionFalse(conditions, condition) || !strings.Contains(fmt.Sprint(conditions), text) {
		w.t.Errorf("want %s to be false, with %q: %v", condition, text, conditions)
	}
}
