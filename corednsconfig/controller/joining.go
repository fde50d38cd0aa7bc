package controller

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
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

// Stalled returns a usable cluster whose installed release gets no new credential until a user has solved a problem, or until a rollout
// reaches it. It is safe for concurrent use.
func (c *Controller) Stalled(id string) (_ Applicant, isStalled bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.clusters[id]
	for _, fwd := range c.forwardings {
		status := fwd.clusters[id]
		if !s.isUsable() || status == nil || status.ExternalDNS == nil || isOffline(status) || fwd.planning() {
			continue
		}
		var reason install.Reason
		if condition := meta.FindStatusCondition(status.Conditions, v1alpha1.ExternalDNSInstalled); condition != nil {
			reason = install.Reason(condition.Reason)
		}
		if reason == install.SubdomainRefused || reason == install.BadValues || fwd.installJob(s, c.credentialChanges) == nil {
			return Applicant{install.Cluster{Name: id, Config: s.Config}, status.ExternalDNS.Namespace}, true
		}
	}
	return Applicant{}, false
}

// CheckCredentials requests a step for external-dns in all clusters, because the center has changed. It is safe for concurrent use.
func (c *Controller) CheckCredentials() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.credentialChanges++
	c.triggerReconcile()
}
