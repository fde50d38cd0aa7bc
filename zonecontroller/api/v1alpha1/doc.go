// Package v1alpha1 defines DNSServer, DNSZone and DNSRecord in the API group dns.spokedns.io. The API server validates these objects
// with the rules of the CRDs in this directory, which are generated from the Go types.
//
// +kubebuilder:object:generate=true
// +groupName=dns.spokedns.io
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

const (
	// Group is the API group.
	Group = "dns.spokedns.io"
	// Finalizer keeps a DNSZone until it is removed from its servers, and a DNSServer until its zones are removed from it.
	Finalizer = Group + "/zonecontroller"

	// MaxValues limits the number of values in a DNSRecord, and MaxValueLength the characters of each value.
	MaxValues      = 100
	MaxValueLength = 4096
)

// GroupVersion returns the API group and version of this package.
func GroupVersion() schema.GroupVersion {
	return schema.GroupVersion{Group: Group, Version: "v1alpha1"}
}

// AddToScheme registers the types of this package in a scheme.
func AddToScheme(s *runtime.Scheme) error {
	s.AddKnownTypes(GroupVersion(), &DNSServer{}, &DNSServerList{}, &DNSZone{}, &DNSZoneList{}, &DNSRecord{}, &DNSRecordList{})
	metav1.AddToGroupVersion(s, GroupVersion())
	return nil
}
