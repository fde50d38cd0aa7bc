package move_test

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

type (
	fields = map[string]any
	list   = []any
)

// object is a Kubernetes object that requests a host name.
type object struct {
	kind, namespace, name string
	class                 string // of an Ingress
	tier                  string // a label and an annotation, by which instances can filter
	gateway               string // the name and namespace of the parent of an HTTPRoute
	host                  string
	hasTLSHost            bool // an Ingress has a second host in its TLS section
	isFixed               bool // only its targets change
	form                  form
	targets               []string
	prefix                string            // of external-dns's annotations
	settings              map[string]string // those annotations, without the prefix
}

// form is the kind of an object's targets.
type form int

const (
	ipv4 form = iota
	dualStack
	hostName
)

const gatewayAPI = "gateway.networking.k8s.io/v1"

func (o object) String() string {
	return fmt.Sprintf("%s %s/%s %s %v class=%s tier=%s gateway=%s %v", o.kind, o.namespace, o.name, o.host, o.targets, o.class, o.tier,
		o.gateway, o.settings)
}

func newManifest(apiVersion, kind, namespace, name string, spec fields) *unstructured.Unstructured {
	metadata := fields{"namespace": namespace, "name": name}
	return &unstructured.Unstructured{Object: fields{"apiVersion": apiVersion, "kind": kind, "metadata": metadata, "spec": spec}}
}

func dnsEndpoint(namespace, name string, endpoints []fields) *unstructured.Unstructured {
	return newManifest("externaldns.k8s.io/v1alpha1", "DNSEndpoint", namespace, name, fields{"endpoints": endpoints})
}

func (o object) manifest() (u *unstructured.Unstructured) {
	annotations := map[string]string{"tier": o.tier}
	for name, value := range o.settings {
		annotations[o.prefix+name] = value
	}
	switch o.kind {
	case "Ingress":
		u = newManifest("networking.k8s.io/v1", o.kind, o.namespace, o.name, o.ingressSpec())
		u.Object["status"] = o.loadBalancerStatus("ingress")
	case "Service":
		spec := fields{"type": "LoadBalancer", "allocateLoadBalancerNodePorts": false, "ports": list{fields{"port": 80}}}
		u = newManifest("v1", o.kind, o.namespace, o.name, spec)
		u.Object["status"] = o.loadBalancerStatus("ingress")
		annotations[o.prefix+"hostname"] = o.host
	case "HTTPRoute":
		parent := fields{"group": "gateway.networking.k8s.io", "kind": "Gateway", "namespace": o.gateway, "name": o.gateway}
		u = newManifest(gatewayAPI, o.kind, o.namespace, o.name, fields{"hostnames": list{o.host}, "parentRefs": list{parent}})
		accepted := fields{"type": "Accepted", "status": "True"}
		u.Object["status"] = fields{"parents": list{fields{"parentRef": parent, "conditions": list{accepted}}}}
	case "RouteGroup":
		u = newManifest("zalando.org/v1", o.kind, o.namespace, o.name, fields{"hosts": list{o.host}})
		u.Object["status"] = o.loadBalancerStatus("routegroup")
	case "TCPIngress":
		u = newManifest("configuration.konghq.com/v1beta1", o.kind, o.namespace, o.name, fields{"rules": list{fields{"host": o.host}}})
		u.Object["status"] = o.loadBalancerStatus("ingress")
	case "Host":
		u = newManifest("getambassador.io/v3alpha1", o.kind, o.namespace, o.name, fields{"hostname": o.host})
		annotations["external-dns.ambassador-service"] = "emissary/edge"
		annotations[o.prefix+"target"] = strings.Join(o.targets, ",")
	default: // a DNSEndpoint has its settings in the spec, not in annotations
		u = dnsEndpoint(o.namespace, o.name, o.endpoints())
		annotations = map[string]string{"tier": o.tier}
	}
	u.SetAnnotations(annotations)
	u.SetLabels(map[string]string{"tier": o.tier})
	return u
}

func (o object) ingressSpec() fields {
	spec := fields{"rules": list{fields{"host": o.host}}}
	if o.class != "" {
		spec["ingressClassName"] = o.class
	}
	if o.hasTLSHost {
		spec["tls"] = list{fields{"hosts": list{"tls-" + o.host}}}
	}
	return spec
}

func (o object) loadBalancerStatus(field string) fields {
	var ingress list
	for _, target := range o.targets {
		if o.form == hostName {
			ingress = append(ingress, fields{"hostname": target})
		} else {
			ingress = append(ingress, fields{"ip": target})
		}
	}
	return fields{"loadBalancer": fields{field: ingress}}
}

// endpoints returns the spec of a DNSEndpoint, which has fields and properties instead of annotations.
func (o object) endpoints() (all []fields) {
	properties := o.providerSpecific()
	ttl, _ := strconv.Atoi(o.settings["ttl"]) // 0 if there is none
	for _, target := range o.targets {
		all = append(all, fields{
			"dnsName": o.host, "recordType": typeOf(target), "targets": list{target}, "recordTTL": ttl,
			"setIdentifier": o.settings["set-identifier"], "providerSpecific": properties,
		})
	}
	return all
}

// providerSpecific converts the settings to the properties of an endpoint.
func (o object) providerSpecific() list {
	properties := list{}
	for _, name := range slices.Sorted(maps.Keys(o.settings)) {
		hasOwnField := name == "ttl" || name == "set-identifier"
		if !hasOwnField {
			properties = append(properties, fields{"name": o.propertyName(name), "value": o.settings[name]})
		}
	}
	return properties
}

func (o object) propertyName(setting string) string {
	if strings.HasPrefix(setting, "cloudflare-") && o.prefix == olderPrefix {
		return o.prefix + setting // the same name as the annotation
	}
	return strings.Replace(setting, "-", "/", 1) // aws-weight becomes aws/weight
}

func typeOf(target string) string {
	address, err := netip.ParseAddr(target)
	switch {
	case err != nil:
		return "CNAME"
	case address.Is4():
		return "A"
	}
	return "AAAA"
}
