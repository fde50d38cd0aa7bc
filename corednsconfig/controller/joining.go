package controller

import (
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// Applicant is a cluster that asks for a subdomain of the central DNS. Its Config is nil if it cannot be used.
type Applicant struct {
	install.Cluster
	// Namespace is that of its credential.
	Namespace string
}

// Applicants returns the listed clusters that ask for a subdomain. It is safe for concurrent use.
func (c *Controller) Applicants(subdomain string) (all []Applicant) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, fwd := range c.forwardings {
		for id, desired := range fwd.desiredInstalls {
			if s := c.clusters[id]; desired.wish.Subdomain == subdomain && s.isListed() && (s.Err == nil || s.Err.Reason != fleet.SameCluster) {
				all = append(all, Applicant{install.Cluster{Name: id, Config: s.Config}, desired.wish.Namespace})
			}
		}
	}
	return all
}

// CheckCredentials requests a step for external-dns in all clusters, because the center has changed. It is safe for concurrent use.
func (c *Controller) CheckCredentials() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.credentialChanges++
	c.triggerReconcile()
}
