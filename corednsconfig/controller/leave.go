package controller

import (
	"context"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// Central ends the membership of clusters in the central DNS. The Installer begins it.
type Central interface {
	// Leave causes the credential and the names of a cluster to be deleted. It does nothing if the cluster has not joined.
	Leave(ctx context.Context, cluster string) error
}

// leaveAfterStep ends the membership of a cluster once its external-dns is removed, or no longer uses the credential.
func (j *job) leaveAfterStep(ctx context.Context, central Central) error {
	state := j.installReport.State
	needsNoCredential := state == install.Gone || state == install.Installed && j.install.Subdomain == ""
	if central == nil || j.kind != installStep || !needsNoCredential {
		return nil
	}
	return central.Leave(ctx, j.cluster.ID)
}

// mayHaveJoined reports whether a cluster can have a credential that belongs to this status.
func (c *Controller) mayHaveJoined(status *v1alpha1.ClusterStatus) bool {
	return c.opts.Central != nil && status.ExternalDNS != nil
}

// mayDismiss reports whether the membership of a leaving cluster may end without its external-dns: not in mode Plan, and not while it is
// unknown whether the cluster is listed again.
func (fwd *forwarding) mayDismiss(s *clusterState, now time.Time) bool {
	isUnknown := s != nil && s.sourceFailed && !fwd.deleting()
	return fwd.mayRemove(now) && !isUnknown
}

// dismissOrphans ends the membership of the clusters that markOrphans has given up. It runs before the statuses are written, which may
// then no longer list them.
func (c *Controller) dismissOrphans(ctx context.Context) error {
	for id := range c.orphans {
		if err := c.opts.Central.Leave(ctx, id); err != nil {
			return fmt.Errorf("revoke the credential of cluster %s: %w", id, err)
		}
		delete(c.orphans, id)
	}
	return nil
}
