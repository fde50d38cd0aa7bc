package watch

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/webhook/claim"
)

// service is a Service with an external address. Istio Gateways publish the addresses of the Services that select the same pods.
type service struct {
	base      *claim.Claim
	selector  map[string]string
	addresses []string
}

func (s *service) claim(*store) *claim.Claim { return s.base }

type serviceSpec struct {
	Type         string            `json:"type"`
	ClusterIP    string            `json:"clusterIP"`
	ExternalIPs  []string          `json:"externalIPs"`
	ExternalName string            `json:"externalName"`
	Selector     map[string]string `json:"selector"`
	Class        string            `json:"loadBalancerClass"`
}

// readService reads a Service. The hostname annotation publishes the address of the load balancer, and internal-hostname publishes the
// cluster IP. Headless and NodePort Services publish the addresses of pods and nodes, which are not watched.
func readService(r *reader, m *meta, spec *serviceSpec, status *loadBalancer) object {
	external := targets(spec.ExternalIPs...)
	if len(external) == 0 {
		external = status.targets()
	}
	public, internal := spec.targetsByType(external)
	if annotated := r.targetAnnotation(m); annotated != nil {
		public, internal = annotated, annotated
	}

	c := r.baseClaim("service", m)
	c.Targets = public
	externalDNSHasFilters := r.keep.Filtered != nil
	if externalDNSHasFilters {
		c.ServiceType = intern(cmp.Or(spec.Type, "ClusterIP"))
	}
	if spec.Type != "ExternalName" {
		r.setServices(c, []serviceRef{{Name: m.Name}}) // the Service is its own backend
	}

	c.Pending = spec.Type == "LoadBalancer" && public == nil
	publishesExternalIPs := len(spec.ExternalIPs) > 0 && slices.Equal(public, external)
	if publishesExternalIPs {
		isUnpublished := func(address string) bool { return !slices.Contains(public, address) }
		c.HidesLoadBalancer = slices.ContainsFunc(status.targets(), isUnpublished)
	}
	if !r.isIgnored(m) {
		r.setServiceHosts(c, m, public, internal)
		r.setInternal(c, m, spec)
	}
	if len(c.Hosts) > 0 && public == nil && cmp.Or(spec.Type, "ClusterIP") == "ClusterIP" && spec.ClusterIP != "None" {
		c.IsUnexposed, c.ClusterIP = true, spec.ClusterIP
	}
	if len(external) == 0 {
		return standalone{c} // it has no address that another object could publish
	}
	return &service{base: c, selector: spec.Selector, addresses: external}
}

// setServiceHosts gives the names in the annotation hostname the public targets, and the names in internal-hostname the internal targets.
func (r *reader) setServiceHosts(c *claim.Claim, m *meta, public, internal []string) {
	perHost := map[string][]string{}
	for _, h := range canonicalHosts(r.hostnames(m, "hostname")...) {
		perHost[h] = public
	}
	for _, h := range canonicalHosts(r.hostnames(m, "internal-hostname")...) {
		perHost[h] = union(perHost[h], internal)
	}
	if len(perHost) > 0 {
		setTargets(c, perHost)
		r.setWithoutAddress(c)
	}
}

// targetsByType returns the targets for the annotations hostname and internal-hostname. external are the Service's external addresses.
func (spec *serviceSpec) targetsByType(external []string) (public, internal []string) {
	cluster := targets(spec.ClusterIP)
	if spec.ClusterIP == "None" {
		cluster = nil
	}
	switch spec.Type {
	case "LoadBalancer":
		public, internal = external, cluster
	case "ExternalName":
		public = targets(spec.ExternalIPs...)
		if len(public) == 0 {
			public = targets(spec.ExternalName)
		}
		internal = public
	case "ClusterIP", "":
		internal = cluster
	}
	return public, internal
}

// servicesSelecting returns the addresses of the Services whose selector contains all labels of the given selector.
func (s *store) servicesSelecting(selector map[string]string) []string {
	wanted := labels.SelectorFromSet(selector)
	var addresses []string
	for _, o := range s.objects[services] {
		if service, ok := o.(*service); ok && wanted.Matches(labels.Set(service.selector)) {
			addresses = union(addresses, service.addresses)
		}
	}
	return addresses
}
