package dialect

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Facts are the objects that configure a cluster's DNS. They can be stored as JSON, and evaluated elsewhere. Objects that
// do not exist are nil or missing from their list.
type Facts struct {
	// Services that may be the cluster's DNS; see [Facts.Service].
	Services []corev1.Service `json:"services,omitempty"`
	// Pods behind the Service.
	Pods []corev1.Pod `json:"pods,omitempty"`
	// NodeLocalPods are the pods of a DNS cache on the nodes.
	NodeLocalPods []corev1.Pod `json:"nodeLocalPods,omitempty"`
	// ConfigMaps that those pods mount.
	ConfigMaps []corev1.ConfigMap `json:"configMaps,omitempty"`
	// Hidden are ConfigMaps of a cache on the nodes, as namespace/name, that may not be read. Their names contain a hash,
	// so that no role can list them in advance.
	Hidden []string `json:"hidden,omitempty"`
	// DNSOperator is the DNS "default" of dns.operator.openshift.io.
	DNSOperator *unstructured.Unstructured `json:"dnsOperator,omitempty"`
	// HelmChart is the HelmChart of helm.cattle.io that installs CoreDNS. HelmChartConfig has additional values for it.
	HelmChart       *unstructured.Unstructured `json:"helmChart,omitempty"`
	HelmChartConfig *unstructured.Unstructured `json:"helmChartConfig,omitempty"`
	// Warnings name optional permissions that are missing, and what is different without them.
	Warnings []string `json:"warnings,omitempty"`
	// HasEKSAutoMode is true if the cluster can have nodes of EKS Auto Mode.
	HasEKSAutoMode bool `json:"hasEKSAutoMode,omitempty"`
}

// Names and labels by which cluster DNS is found.
const (
	systemNamespace    = "kube-system"
	openshiftNamespace = "openshift-dns"
	serviceName        = "kube-dns"
	openshiftService   = "dns-default"
	// upstreamService is the Service that the node-local cache queries. It has the same labels as the DNS Service.
	upstreamService = "kube-dns-upstream"

	appLabel       = "k8s-app"
	clusterDNSApp  = "kube-dns"
	nodeLocalApp   = "node-local-dns"
	stubConfigMap  = "kube-dns"
	stubDomainsKey = "stubDomains"
)

// Service returns the Service that pods query for names, or nil. It has a well-known name or label. If there are several,
// the order is stable, so that every call returns the same one.
func (f Facts) Service() *corev1.Service {
	candidates := slices.DeleteFunc(slices.Clone(f.Services), func(s corev1.Service) bool {
		hasAddress := s.Spec.ClusterIP != "" && s.Spec.ClusterIP != corev1.ClusterIPNone
		hasDNSPort := slices.ContainsFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return p.Port == 53 })
		return s.Name == upstreamService || !hasAddress || !hasDNSPort
	})
	if len(candidates) == 0 {
		return nil
	}
	slices.SortFunc(candidates, func(a, b corev1.Service) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Name, b.Name))
	})
	return &candidates[0]
}

func rank(s corev1.Service) int {
	switch {
	case s.Namespace == systemNamespace && s.Name == serviceName:
		return 0
	case s.Namespace == openshiftNamespace:
		return 1
	}
	return 2
}

// upstreamService returns the Service that the node-local cache queries for names of the cluster, or nil.
func (f Facts) upstreamService() *corev1.Service {
	for i, s := range f.Services {
		if s.Name == upstreamService {
			return &f.Services[i]
		}
	}
	return nil
}

func (f Facts) configMap(namespace, name string) *corev1.ConfigMap {
	for i, m := range f.ConfigMaps {
		if m.Namespace == namespace && m.Name == name {
			return &f.ConfigMaps[i]
		}
	}
	return nil
}
