package controller

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// The center deletes the names of a joined cluster that is no longer listed. If most clusters of a source vanish at once, a wrong namespace
// or list of sources is more likely than their end. So they are kept like those that a mistyped selector has deselected.

// vanishedCause begins their keptFor. A digest of the annotation retry follows, so that a new value lets them leave.
const vanishedCause = "(not listed) "

func isKeptAsVanished(status *v1alpha1.ClusterStatus) bool {
	return len(status.KeptFor) > 0 && strings.HasPrefix(status.KeptFor[0], vanishedCause)
}

// noteAbsences marks the clusters that have vanished. Those that have returned no longer leave, so the selectors decide about them anew.
func (fwd *forwarding) noteAbsences(clusters map[string]*clusterState) {
	for id, status := range fwd.clusters {
		switch s := clusters[id]; {
		case s.isGone() && status.LeavingSince == nil:
			status.Absence = v1alpha1.AbsenceUnconfirmed
		case s.isListed() && status.Absence != "":
			status.Absence = ""
			if status.LeavingSince != nil && !fwd.deleting() {
				fwd.cancelRemoval(status, s)
			}
		}
	}
}

// keepVanished sets the condition Kept of the clusters that have vanished together. It returns all that stay kept for this reason.
func (fwd *forwarding) keepVanished(clusters map[string]*clusterState) (kept map[string]bool) {
	if fwd.deleting() || !slices.ContainsFunc(installsOf(&fwd.object.Spec), func(i v1alpha1.Install) bool { return i.Join }) {
		return nil
	}
	cause := []string{vanishedCause + digest(fwd.newest.Attempt)}
	hasMoved := fwd.namesAwaitingASubdomain(clusters)
	bySource := map[v1alpha1.Source][]*v1alpha1.ClusterStatus{}
	kept = map[string]bool{}
	for id, status := range fwd.clusters {
		if status.ExternalDNS == nil {
			continue
		}
		bySource[fleet.SourceOf(id)] = append(bySource[fleet.SourceOf(id)], status)
		if isKeptAsVanished(status) && clusters[id].isGone() {
			// Tools that replace the object remove the annotation, which confirms nothing.
			isConfirmed := fwd.newest.Attempt != "" && !slices.Equal(status.KeptFor, cause)
			if kept[id] = !isConfirmed && !hasMoved[path.Base(id)]; !kept[id] {
				status.Absence = v1alpha1.AbsenceConfirmed
			}
		}
	}

	for source, all := range bySource {
		for _, status := range vanishedTogether(all, clusters) {
			if status.LeavingSince != nil {
				fwd.cancelRemoval(status, clusters[status.Name])
			}
			fwd.setCondition(status, v1alpha1.Kept, metav1.ConditionTrue, byClusterSelector, fmt.Sprintf(
				"most clusters of source %s have vanished at once, and keep their names. Check secretsNamespace and sources "+
					"of corednsconfig. If the clusters are gone, set annotation %s to a new value", source, v1alpha1.RetryAnnotation))
			status.KeptFor, kept[status.Name] = cause, true
		}
	}
	return kept
}

// vanishedTogether returns the clusters of one source that must be kept from now on. Those that have just vanished count together with
// those that are already kept, and with those that began to leave up to sameMistake before the former were last listed.
func vanishedTogether(all []*v1alpha1.ClusterStatus, clusters map[string]*clusterState) (vanished []*v1alpha1.ClusterStatus) {
	var leaving []*v1alpha1.ClusterStatus
	var lastListed []time.Time
	listed, kept := 0, 0
	for _, status := range all {
		switch s := clusters[status.Name]; {
		case s.isListed() && status.LeavingSince == nil:
			listed++
		case !s.isGone() || status.Absence != v1alpha1.AbsenceUnconfirmed:
		case status.LeavingSince != nil:
			leaving = append(leaving, status)
		case isKeptAsVanished(status):
			kept++
		default:
			vanished, lastListed = append(vanished, status), append(lastListed, s.listedAt)
		}
	}
	if len(vanished) == 0 {
		return nil
	}

	since := slices.MinFunc(lastListed, time.Time.Compare).Add(-sameMistake)
	for _, status := range leaving {
		if !status.LeavingSince.Time.Before(since) {
			vanished = append(vanished, status)
		}
	}
	if len(vanished)+kept <= max(1, listed) {
		return nil
	}
	return vanished
}

// namesAwaitingASubdomain returns the names of the listed clusters whose subdomain is taken, as it is after their Secret was moved.
func (fwd *forwarding) namesAwaitingASubdomain(clusters map[string]*clusterState) map[string]bool {
	names := map[string]bool{}
	for id, status := range fwd.clusters {
		c := meta.FindStatusCondition(status.Conditions, v1alpha1.ExternalDNSInstalled)
		if c != nil && c.Reason == string(install.SubdomainRefused) && clusters[id].isListed() {
			names[clusters[id].Name] = true
		}
	}
	return names
}
