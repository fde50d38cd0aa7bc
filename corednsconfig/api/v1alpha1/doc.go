// Package v1alpha1 defines DNSForwarding in the group dns.spokedns.io, with which users configure corednsconfig. The API
// server validates these objects with the rules of the CRD, which is generated from the types into this directory.
//
// +kubebuilder:object:generate=true
// +groupName=dns.spokedns.io
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Names in metadata.
const (
	// Group is the API group.
	Group = "dns.spokedns.io"
	// Finalizer keeps a DNSForwarding until its changes are removed from the clusters.
	Finalizer = Group + "/corednsconfig"
	// RetryAnnotation is an annotation of a DNSForwarding. Any new value retries changes that were rolled back or abandoned.
	RetryAnnotation = Group + "/retry"
	// KubeconfigLabel with the value "true" marks a Secret that holds the kubeconfig of a cluster.
	KubeconfigLabel = Group + "/kubeconfig"
	// SourceLabel and ClusterLabel let selectors match any cluster by its source, in lower case, and by its name.
	SourceLabel  = Group + "/source"
	ClusterLabel = Group + "/cluster"
	// SubdomainLabel on a Cluster object or kubeconfig Secret replaces the cluster's name in an install that joins.
	SubdomainLabel = Group + "/subdomain"
	// CentralLabel marks the Secrets of the central DNS that corednsconfig has created. They are never copied into a cluster.
	CentralLabel = Group + "/central"
	// PurposeLabelPrefix is the prefix of the labels for the purposes of an openMCP Cluster. Their value is "true".
	PurposeLabelPrefix = "purpose." + Group + "/"
)

// GroupVersion returns the API group and version of this package's types.
func GroupVersion() schema.GroupVersion {
	return schema.GroupVersion{Group: Group, Version: "v1alpha1"}
}

// AddToScheme registers this package's types in a scheme.
func AddToScheme(s *runtime.Scheme) error {
	s.AddKnownTypes(GroupVersion(), &DNSForwarding{}, &DNSForwardingList{})
	metav1.AddToGroupVersion(s, GroupVersion())
	return nil
}
