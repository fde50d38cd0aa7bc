package manifest

import (
	"fmt"
	"net"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// gatewayHostname is the pattern of host names in the CRDs of the Gateway API.
var gatewayHostname = regexp.MustCompile(`^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)

// checkHostNames returns the error of an API server about the host names of an object.
func checkHostNames(u *unstructured.Unstructured) error {
	var errs field.ErrorList
	spec := field.NewPath("spec")
	switch gk := u.GroupVersionKind().GroupKind(); {
	case gk.String() == "Ingress.networking.k8s.io":
		for i, rule := range elementsOf(u, "spec", "rules") {
			path := spec.Child("rules").Index(i).Child("host")
			if host, _ := rule["host"].(string); net.ParseIP(host) != nil {
				errs = append(errs, field.Invalid(path, host, "must be a DNS name, not an IP address"))
			}
			errs = append(errs, checkIngressHost(path, rule["host"])...)
		}
		for i, tls := range elementsOf(u, "spec", "tls") {
			hosts, _ := tls["hosts"].([]any)
			for j, host := range hosts {
				errs = append(errs, checkIngressHost(spec.Child("tls").Index(i).Child("hosts").Index(j), host)...)
			}
		}
	case gk.Group == gatewayAPI:
		names, _, _ := unstructured.NestedStringSlice(u.Object, "spec", "hostnames")
		for i, name := range names {
			errs = append(errs, checkGatewayHost(spec.Child("hostnames").Index(i), name)...)
		}
		for i, listener := range elementsOf(u, "spec", "listeners") {
			errs = append(errs, checkGatewayHost(spec.Child("listeners").Index(i).Child("hostname"), textOf(listener, "hostname"))...)
		}
	}
	return errs.ToAggregate()
}

func checkIngressHost(path *field.Path, value any) (errs field.ErrorList) {
	host, _ := value.(string)
	check := validation.IsDNS1123Subdomain
	if strings.Contains(host, "*") {
		check = validation.IsWildcardDNS1123Subdomain
	}
	if host == "" {
		return nil
	}
	for _, message := range check(host) {
		errs = append(errs, field.Invalid(path, host, message))
	}
	return errs
}

func checkGatewayHost(path *field.Path, host string) field.ErrorList {
	if host == "" || gatewayHostname.MatchString(host) {
		return nil
	}
	return field.ErrorList{field.Invalid(path, host, fmt.Sprintf("%s in body should match '%s'", path, gatewayHostname))}
}
