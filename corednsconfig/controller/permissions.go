package controller

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// cachedPermissions are the permissions that were last computed for external-dns in one cluster.
type cachedPermissions struct {
	digest           string
	rights           []install.Right
	includesPrevious bool // includes the permissions for the previous specification
}

// Writes reports whether the controller changes a cluster, or still has to remove earlier changes. It is safe for concurrent use.
func (c *Controller) Writes(cluster fleet.Cluster) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, fwd := range c.forwardings {
		if !fwd.planning() && fwd.selects(cluster) {
			return true
		}
		if rec := fwd.clusters[cluster.ID]; rec != nil && hasAssignment(rec) {
			return true
		}
	}
	return false
}

// Rights returns the permissions that external-dns needs in a cluster, for fleet.Options. If they are not known, the fleet keeps
// those that it has requested before. Rights is called while the fleet is listed, and is safe for concurrent use.
func (c *Controller) Rights(cluster fleet.Cluster) (rights []install.Right, known bool) {
	if c.opts.Installer == nil {
		return nil, true
	}
	desired, rec, known := c.knownInstall(cluster)
	if !known {
		return nil, false
	}
	if !desired.specified {
		return nil, true
	}
	all, err := c.permissionsFor(cluster.ID, desired, rec)
	if err != nil {
		return nil, false // nothing is installed after this error
	}
	// Permissions in the release's namespace can only be requested once it exists.
	namespaceExists := rec.ExternalDNS != nil && rec.ExternalDNS.NamespaceReady
	if !namespaceExists {
		outsideNamespace := install.Whole(desired.wish, all)
		return outsideNamespace, true
	}
	return all, true
}

// knownInstall returns the desired external-dns of a cluster, and a copy of its status. It returns false if the values are
// unknown: they are invalid, or the release is being removed or kept, so that the spec may no longer have them.
func (c *Controller) knownInstall(cluster fleet.Cluster) (desiredInstall, v1alpha1.ClusterStatus, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, fwd := range c.byAge() {
		var rec v1alpha1.ClusterStatus
		if status := fwd.clusters[cluster.ID]; status != nil {
			rec = *status.DeepCopy()
		}
		desired := c.desiredInstallOf(fwd, cluster)
		if rec.ExternalDNS != nil {
			isKept := meta.IsStatusConditionTrue(rec.Conditions, v1alpha1.Kept)
			isLeaving := isUninstalling(rec.ExternalDNS) || rec.LeavingSince != nil || !desired.specified
			if isLeaving || isKept {
				return desiredInstall{}, rec, false
			}
		}
		if desired.specified {
			return desired, rec, desired.err == nil
		}
	}
	return desiredInstall{}, v1alpha1.ClusterStatus{}, true
}

// permissionsFor computes the permissions once for each specification. Until the new one is installed, the old permissions are
// kept, because objects of the previous release may have to be deleted.
func (c *Controller) permissionsFor(id string, desired desiredInstall, rec v1alpha1.ClusterStatus) ([]install.Right, error) {
	c.mu.Lock()
	last, exists := c.rights[id]
	c.mu.Unlock()

	isAssigned := rec.ExternalDNS != nil && rec.ExternalDNS.Digest == desired.digest
	isInstalled := isAssigned && meta.IsStatusConditionTrue(rec.Conditions, v1alpha1.ExternalDNSInstalled)
	hasObsoleteRights := isInstalled && last.includesPrevious
	if exists && last.digest == desired.digest && !hasObsoleteRights {
		return last.rights, nil
	}

	rights, err := c.opts.Installer.Rights(context.Background(), desired.wish)
	if err != nil {
		return nil, err
	}
	keepPrevious := exists && !isInstalled
	if keepPrevious {
		rights = install.Join(last.rights, rights)
	}

	c.mu.Lock()
	c.rights[id] = cachedPermissions{digest: desired.digest, rights: rights, includesPrevious: keepPrevious}
	c.mu.Unlock()
	return rights, nil
}
