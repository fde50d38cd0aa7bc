// Package emissary reads the annotation by which external-dns finds the address of a Host of Emissary.
package emissary

import "strings"

// ServiceAnnotation names the Service whose address a Host gets. external-dns ignores a Host without it.
const ServiceAnnotation = "external-dns.ambassador-service"

// Service returns the Service in the annotation's value, which is "namespace/name", "name.namespace" or a name in the namespace default.
func Service(value string) (namespace, name string) {
	if namespace, name, found := strings.Cut(value, "/"); found {
		return namespace, name
	}
	if name, namespace, found := strings.Cut(value, "."); found {
		return namespace, name
	}
	return "default", value
}
