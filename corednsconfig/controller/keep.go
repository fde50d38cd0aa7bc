package controller

import (
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// A cluster is kept unchanged if an edit deselects it, and also adds something to the selector that matches no cluster. The spec before
// the edit distinguishes this from a label that is taken off the last cluster. The condition Kept stores the decision.

// Reasons of the condition Kept.
const (
	byClusterSelector = "ClusterSelector" // the rules and external-dns are kept
	byInstallSelector = "InstallSelector" // external-dns is kept
)

// noMatch is the reason of the conditions Ready, Stalled and ExternalDNS, and of an Event, while a cluster is kept.
const noMatch = "NoMatch"

// keptBy returns the message of the condition Kept if it has this reason, or "".
func keptBy(rec *v1alpha1.ClusterStatus, reason string) string {
	if c := meta.FindStatusCondition(rec.Conditions, v1alpha1.Kept); c != nil && c.Reason == reason {
		return c.Message
	}
	return ""
}

// keepDeselected updates which clusters are kept because of spec.clusterSelector.
func (fwd *forwarding) keepDeselected(clusters map[string]*clusterState) {
	listed := listedClusters(clusters)
	fwd.unmatched = unmatchedClusters(&fwd.object.Spec, listed)
	added := introduced(unmatchedClusters(fwd.previous, listed), fwd.unmatched)
	var former *v1alpha1.ClusterSelector
	if fwd.previous != nil {
		former = fwd.previous.ClusterSelector
	}

	for id, rec := range fwd.clusters {
		s := clusters[id]
		if fwd.cannotDecide(s) {
			continue
		}
		isConfigured := rec.LeavingSince == nil && hasAssignment(rec)
		isDeselected := !fwd.deleting() && s.isListed() && !fwd.selects(s.Cluster)
		var causes []unmatched
		if isConfigured && isDeselected {
			causes = namedBy(keptBy(rec, byClusterSelector), fwd.unmatched)
			const hasAlternative = false // a DNSForwarding has only one spec.clusterSelector
			causes = append(causes, possibleCauses(added, former, s.Cluster, hasAlternative)...)
		}
		fwd.setKept(rec, byClusterSelector, causes, "Deselected clusters keep their rules and external-dns. "+
			"To remove them on purpose, select only existing clusters, or delete the DNSForwarding")
	}
}

// keepInstalls updates which releases are kept because of the selector of an install, and excludes all kept ones from changes.
func (fwd *forwarding) keepInstalls(clusters map[string]*clusterState) {
	selected := slices.DeleteFunc(listedClusters(clusters), func(c fleet.Cluster) bool { return !fwd.selects(c) })
	all := unmatchedInstalls(&fwd.object.Spec, selected)
	added := introduced(unmatchedInstalls(fwd.previous, selected), all)
	for id, rec := range fwd.clusters {
		if s := clusters[id]; !fwd.cannotDecide(s) && keptBy(rec, byClusterSelector) == "" {
			causes := fwd.affectingRelease(rec, s, all, added)
			fwd.setKept(rec, byInstallSelector, causes, "The installed external-dns is kept. "+
				"To remove or change it on purpose, select only existing clusters, or delete this entry of installs")
		}
		if kept := meta.FindStatusCondition(rec.Conditions, v1alpha1.Kept); kept != nil && rec.ExternalDNS != nil {
			fwd.desiredInstalls[id] = desiredInstall{specified: true, err: errors.New(kept.Message)}
		}
	}
}

// affectingRelease returns the unmatched parts that can explain why a cluster has lost its entry of installs.
func (fwd *forwarding) affectingRelease(rec *v1alpha1.ClusterStatus, s *clusterState, all, added []unmatched) []unmatched {
	desired := fwd.desiredInstalls[rec.Name]
	if s == nil || rec.LeavingSince != nil || rec.ExternalDNS == nil || rec.ExternalDNS.Digest == desired.digest {
		return nil
	}

	index, selector := chosenInstall(&fwd.object.Spec, s.Cluster)
	hasEntry := index >= 0
	_, formerSelector := chosenInstall(fwd.previous, s.Cluster)
	causes := namedBy(keptBy(rec, byInstallSelector), all)
	causes = append(causes, possibleCauses(added, formerSelector, s.Cluster, hasEntry)...)
	if !hasEntry {
		return causes
	}

	hasOtherEntry := fwd.previous != nil && !equality.Semantic.DeepEqual(selector, formerSelector)
	if !hasOtherEntry && samePlace(rec.ExternalDNS, desired.wish) && keptBy(rec, byInstallSelector) == "" {
		return nil // an ordinary upgrade
	}
	// The first matching entry wins, so only a mistake in an earlier entry can have moved the cluster to this one.
	return slices.DeleteFunc(causes, func(u unmatched) bool { return u.install >= index })
}

// chosenInstall returns the index and the selector of a cluster's install, or -1.
func chosenInstall(spec *v1alpha1.DNSForwardingSpec, c fleet.Cluster) (int, *v1alpha1.ClusterSelector) {
	installs := installsOf(spec)
	index, _ := install.Choose(installs, c.Source, c.Labels) // specifiedInstall reports the error
	if index < 0 {
		return index, nil
	}
	return index, installs[index].ClusterSelector
}

// namedBy returns the parts that a message is about. The message can be truncated.
func namedBy(message string, all []unmatched) (named []unmatched) {
	beginning, isTruncated := strings.CutSuffix(message, "…")
	for _, u := range all {
		endsInSubject := isTruncated && strings.HasPrefix(u.subject(), beginning)
		if strings.HasPrefix(message, u.subject()) || endsInSubject {
			named = append(named, u)
		}
	}
	return named
}

func (fwd *forwarding) setKept(rec *v1alpha1.ClusterStatus, reason string, causes []unmatched, advice string) {
	switch {
	case len(causes) > 0:
		sentence := causes[0].String()
		if !strings.HasSuffix(sentence, "?") {
			sentence += "."
		}
		fwd.setCondition(rec, v1alpha1.Kept, metav1.ConditionTrue, reason, sentence+" "+advice)
	case keptBy(rec, reason) != "":
		meta.RemoveStatusCondition(&rec.Conditions, v1alpha1.Kept)
	}
}

// cannotDecide reports whether the selector is invalid, or the cluster's labels are unknown.
func (fwd *forwarding) cannotDecide(s *clusterState) bool {
	if fwd.deleting() {
		return false
	}
	hasUnknownLabels := s != nil && s.uncertain && !s.present
	return fwd.problem != "" || hasUnknownLabels
}

// rememberSpec ends an edit when it has been evaluated for all clusters.
func (fwd *forwarding) rememberSpec(clusters map[string]*clusterState) {
	for id := range fwd.clusters {
		if fwd.cannotDecide(clusters[id]) {
			return
		}
	}
	fwd.previous = &fwd.object.Spec
}

// whyKept returns why the first kept cluster is kept, or "".
func (fwd *forwarding) whyKept() string {
	for _, rec := range fwd.records() {
		if c := meta.FindStatusCondition(rec.Conditions, v1alpha1.Kept); c != nil {
			return c.Message
		}
	}
	return ""
}

func listedClusters(clusters map[string]*clusterState) (listed []fleet.Cluster) {
	for _, s := range clusters {
		if s.present {
			listed = append(listed, s.Cluster)
		}
	}
	return listed
}
