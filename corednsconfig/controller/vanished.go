package controller

import (
	"fmt"
	"path"
	"slices"
	"strings"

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

// keepVanished sets the condition Kept of the clusters that have just vanished together. It returns all that stay kept for this reason.
func (fwd *forwarding) keepVanished(clusters map[string]*clusterState) (kept map[string]bool) {
	if fwd.deleting() || !slices.ContainsFunc(installsOf(&fwd.object.Spec), func(i v1alpha1.Install) bool { return i.Join }) {
		return nil
	}
	cause := []string{vanishedCause + digest(fwd.newest.Attempt)}
	vanished, listed := map[v1alpha1.Source][]*v1alpha1.ClusterStatus{}, map[v1alpha1.Source]int{}
	hasMoved := fwd.namesAwaitingASubdomain(clusters)
	kept = map[string]bool{}
	for id, status := range fwd.clusters {
		switch source := fleet.SourceOf(id); {
		case status.ExternalDNS == nil || status.LeavingSince != nil:
		case !clusters[id].isGone():
			listed[source]++
		case isKeptAsVanished(status):
			kept[id] = slices.Equal(status.KeptFor, cause) && !hasMoved[path.Base(id)]
		default:
			vanished[source] = append(vanished[source], status)
		}
	}

	for source, all := range vanished {
		if len(all) <= max(1, listed[source]) {
			continue
		}
		message := fmt.Sprintf("most clusters of source %s have vanished at once, and keep their names. Check secretsNamespace and sources "+
			"of corednsconfig. If the clusters are gone, set annotation %s to a new value", source, v1alpha1.RetryAnnotation)
		for _, status := range all {
			fwd.setCondition(status, v1alpha1.Kept, metav1.ConditionTrue, byClusterSelector, message)
			status.KeptFor, kept[status.Name] = cause, true
		}
	}
	return kept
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
