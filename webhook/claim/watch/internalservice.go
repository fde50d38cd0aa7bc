package watch

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
)

// setInternal sets Claim.IsInternal and Claim.InternalHosts of a Service. It is never internal if it has the annotation webhook-target,
// or another target than a private address.
func (r *reader) setInternal(c *claim.Claim, m *meta, spec *serviceSpec) {
	mayBePublic := func(target string) bool {
		address, err := netip.ParseAddr(target)
		return err != nil || !privateip.Is(address)
	}
	hasOverride := c.Annotations[ownPrefix+"webhook-target"]+c.Annotations[olderPrefix+"webhook-target"] != ""
	if hasOverride || slices.ContainsFunc(r.targetAnnotation(m), mayBePublic) {
		return
	}
	_, publishesNodes := r.annotation(m, "endpoints-type")
	publishesPods := spec.ClusterIP == "None" && !publishesNodes
	c.IsInternal = publishesPods || spec.Type == "LoadBalancer" && isInternalLoadBalancer(m.Annotations, spec.Class)

	if internal := canonicalHosts(r.hostnames(m, "internal-hostname")...); len(internal) > 0 {
		external := canonicalHosts(r.hostnames(m, "hostname")...)
		c.InternalHosts = slices.DeleteFunc(internal, func(host string) bool { return slices.Contains(external, host) })
	}
}

// isInternalLoadBalancer reports whether a Service asks its cloud for a load balancer with a private address.
func isInternalLoadBalancer(annotations map[string]string, class string) bool {
	for key, value := range annotations {
		if asksForInternal(key, strings.ToLower(value)) {
			return true
		}
	}
	return class == "networking.gke.io/l4-regional-internal"
}

func asksForInternal(key, value string) bool {
	switch key {
	case "service.beta.kubernetes.io/azure-load-balancer-internal", "service.beta.kubernetes.io/aws-load-balancer-internal",
		"service.beta.kubernetes.io/oci-load-balancer-internal", "oci-network-load-balancer.oraclecloud.com/internal",
		"service.beta.kubernetes.io/openstack-internal-load-balancer", "service.beta.kubernetes.io/scw-loadbalancer-private",
		"load-balancer.hetzner.cloud/disable-public-network":
		return value != "" && value != "false" // older Services in AWS have 0.0.0.0/0
	case "service.beta.kubernetes.io/aws-load-balancer-scheme", "service.beta.kubernetes.io/do-loadbalancer-network",
		"networking.gke.io/load-balancer-type", "cloud.google.com/load-balancer-type":
		return value == "internal"
	case "service.beta.kubernetes.io/alibaba-cloud-loadbalancer-address-type":
		return value == "intranet"
	case "service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type":
		return value == "private"
	}
	return false
}
