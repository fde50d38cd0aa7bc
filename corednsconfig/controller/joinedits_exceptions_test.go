package controller_test

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/edittest"
)

// This file has the exceptions for the values of joining. docs/design/edits.md must list each of them.

// endsMemberships reports whether an edit is a valid way to let clusters leave.
func endsMemberships(edit edittest.Edit) bool {
	deselects := edit.Operation != edittest.Misspell && strings.HasSuffix(edit.Field, "matchExpressions[].values[]")
	return deselects || slices.Contains([]string{"corednsconfig", "corednsconfig.join", "install.corednsconfig"}, edit.Field)
}

// mayLoseAtOnce reports whether an edit may take an answer from several clusters without the steps of a rollout.
func (w *editedFleet) mayLoseAtOnce(a answer, edited center, edit edittest.Edit) bool {
	switch a.zone {
	case ownNames:
		return false
	case membership:
		isHidden := func(s *spoke) bool { return s.Name == a.cluster && !edited.lists(s) }
		return edit.Field == "corednsconfig" && slices.ContainsFunc(w.allClusters(), isHidden)
	}
	changesCentralDNS := edit.Field == "centralDNS.landscape.zones[]" || edit.Field == "centralDNS.service.loadBalancerIP"
	return changesCentralDNS && !slices.Contains(edited.served, a.zone+">"+centralDNSAddress)
}

// finishRevertByHand takes the manual step that the revert of an edit needs, if any.
func (w *editedFleet) finishRevertByHand(working center, edit edittest.Edit) {
	switch edit.Field {
	case "install.corednsconfig":
		w.upgrade(working) // the returning controller has finished the deletion of the DNSForwarding
	case "corednsconfig.sources":
		for _, s := range w.unlisted {
			if s.Source == v1alpha1.Local {
				s.rules = nil
			}
		}
	}
}
