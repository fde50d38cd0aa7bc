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
	digest           string // of the specification for which they were computed
	permissions      []install.Right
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
		if status := fwd.clusters[cluster.ID]; status != nil && hasAssignment(status) {
			return true
		}
	}
	return false
}

// Rights returns the permissions that external-dns needs in a cluster, for fleet.Options. If they are not known, the fleet keeps
// those that it has requested before. Rights is called while the fleet is listed, and is safe for concurrent use.
func (c *Controller) Rights(cluster fleet.Cluster) (permissions []install.Right, known bool) {
	if c.opts.Installer == nil {
		return nil, true
	}
	desired, status, known := c.installAndStatus(cluster)
	if !known {
		return nil, false
	}
	if !desired.specified {
		return nil, true // the cluster gets no external-dns, and so needs no permissions
	}
	all, err := c.permissionsFor(cluster.ID, desired, status)
	if err != nil {
		return nil, false // nothing is installed after this error
	}
	// Permissions in the release's namespace can only be requested once it exists.
	namespaceExists := status.ExternalDNS != nil && status.ExternalDNS.NamespaceReady
	if !namespaceExists {
		outsideNamespace := install.Whole(desired.wish, all)
		return outsideNamespace, true
	}
	return all, true
}

// installAndStatus returns the desired external-dns of a cluster, and a copy of the cluster's status. The oldest DNSForwarding that
// specifies or has installed a release there decides. known is false if the release's chart values are unknown.
func (c *Controller) installAndStatus(cluster fleet.Cluster) (_ desiredInstall, _ v1alpha1.ClusterStatus, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, fwd := range c.byAge() {
		var status v1alpha1.ClusterStatus
		if stored := fwd.clusters[cluster.ID]; stored != nil {
			status = *stored.DeepCopy()
		}
		desired := c.desiredInstallOf(fwd, cluster)
		if hasRelease := status.ExternalDNS != nil; hasRelease {
			isKept := meta.IsStatusConditionTrue(status.Conditions, v1alpha1.Kept)
			isLeaving := isUninstalling(status.ExternalDNS) || status.LeavingSince != nil || !desired.specified
			if isLeaving || isKept { // the spec may no longer have the values with which the release was installed
				return desiredInstall{}, status, false
			}
		}
		if desired.specified {
			isValid := desired.err == nil
			return desired, status, isValid
		}
	}
	noInstall := desiredInstall{specified: false}
	return noInstall, v1alpha1.ClusterStatus{}, true
}

// permissionsFor computes the permissions once for each specification. Until the new one is installed, the old permissions are
// kept, because objects of the previous release may have to be deleted.
func (c *Controller) permissionsFor(id string, desired desiredInstall, status v1alpha1.ClusterStatus) ([]install.Right, error) {
	c.mu.Lock()
	cached, isCached := c.permissionCache[id]
	c.mu.Unlock()

	isAssigned := status.ExternalDNS != nil && status.ExternalDNS.Digest == desired.digest
	isInstalled := isAssigned && meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ExternalDNSInstalled)
	hasObsoletePermissions := isInstalled && cached.includesPrevious
	if isCached && cached.digest == desired.digest && !hasObsoletePermissions {
		return cached.permissions, nil
	}

	permissions, err := c.opts.Installer.Rights(context.Background(), desired.wish)
	if err != nil {
		return nil, err
	}
	keepPrevious := isCached && !isInstalled
	if keepPrevious {
		permissions = install.Join(cached.permissions, permissions)
	}

	c.mu.Lock()
	c.permissionCache[id] = cachedPermissions{digest: desired.digest, permissions: permissions, includesPrevious: keepPrevious}
	c.mu.Unlock()
	return permissions, nil
}
