package manifest

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// gatewayLabel is the label of a Service that a controller has created for a Gateway. Its value is the Gateway's name.
const gatewayLabel = gatewayAPI + "/gateway-name"

// requestedAddresses returns the addresses that the spec and the annotations of a Service request from a load balancer.
func requestedAddresses(spec, annotations map[string]any) []string {
	text := textOf(spec, "loadBalancerIP")
	for _, name := range slices.Sorted(maps.Keys(annotations)) {
		_, field, _ := strings.Cut(name, "/")
		switch strings.ToLower(field) {
		case "loadbalancerips", "lb-ipam-ips", "ips", // MetalLB and kube-vip; both annotations of Cilium
			"azure-load-balancer-ipv4", "azure-load-balancer-ipv6":
			text += " " + textOf(annotations, name)
		}
	}
	return addressesIn(text)
}

// addressesIn returns the IP addresses in a list. It omits other values, such as variables.
func addressesIn(text string) (all []string) {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		if a, err := netip.ParseAddr(word); err == nil && !a.IsUnspecified() && !slices.Contains(all, a.String()) {
			all = append(all, a.String())
		}
	}
	return all
}

// gatewayAddresses returns the addresses that the manifests specify for a Gateway.
func (o *Objects) gatewayAddresses(u *unstructured.Unstructured) (all []string) {
	for _, a := range elementsOf(u, "spec", "addresses") {
		value := textOf(a, "value")
		switch a["type"] {
		case "NamedAddress":
			reserved := o.fieldsOf("ComputeAddress", u.GetNamespace(), value)
			all = append(all, addressesIn(textOf(reserved, "spec", "address"))...)
		case "Hostname":
			isExternal := strings.Contains(value, ".") && !strings.Contains(value, ".svc.") // for Istio, other names refer to a Service
			if isExternal {
				all = append(all, value)
			}
		default:
			all = append(all, addressesIn(value)...)
		}
	}
	if all != nil {
		return all
	}
	return requestedAddresses(o.gatewayService(u))
}

// gatewayService returns what the manifests specify of the spec and the annotations of the Service that is created for a Gateway.
func (o *Objects) gatewayService(u *unstructured.Unstructured) (spec, annotations map[string]any) {
	class := textOf(u.Object, "spec", "gatewayClassName")
	parameters := mappingOf(u.Object, "spec", "infrastructure", "parametersRef")
	if parameters == nil {
		parameters = mappingOf(o.fieldsOf("GatewayClass", "", class), "spec", "parametersRef")
	}
	proxy := o.fieldsOf("EnvoyProxy", cmp.Or(textOf(parameters, "namespace"), u.GetNamespace()), textOf(parameters, "name"))
	spec = mappingOf(proxy, "spec", "provider", "kubernetes", "envoyService")
	annotations = map[string]any{}
	if class == "istio" && mappingOf(u.Object, "spec", "infrastructure") == nil { // Istio then copies the Gateway's annotations
		maps.Copy(annotations, mappingOf(u.Object, "metadata", "annotations"))
	}
	maps.Copy(annotations, mappingOf(u.Object, "spec", "infrastructure", "annotations"))
	maps.Copy(annotations, mappingOf(spec, "annotations"))
	return spec, annotations
}

// AssumeAddresses gives an address to each object that would get one in a cluster. The function address maps a description, such as
// "address of Gateway network/external", to an address. Objects behind the same load balancer have the same description.
func (o *Objects) AssumeAddresses(address func(description string) netip.Addr) {
	defaultClass := o.describeDefaultIngressClass()
	knowsPodsOrNodes := len(o.OfKind("Node")) > 0 || len(o.OfKind("EndpointSlice")) > 0
	addressOf := func(subject string) string { return address("address of " + subject).String() }

	for _, u := range o.all {
		assumed := false
		hasTarget := annotated(u, "target")
		switch u.GroupVersionKind().GroupKind().String() {
		case "Ingress.networking.k8s.io", "HTTPProxy.projectcontour.io":
			subject := defaultClass
			if class := ingressClassOf(u); class != "" {
				subject = "ingress class " + class
			}
			assumed = setLoadBalancer(u, addressOf(subject))
		case "Gateway." + gatewayAPI:
			assumed = setGatewayAddresses(u, addressOf(describeGateway(u)))
		case "Route.route.openshift.io":
			assumed = admitOpenShiftRoute(u, addressOf("the default router"))
		case "RouteGroup.zalando.org":
			assumed = setAddresses(u, mappingsWith("ip", []string{addressOf("Skipper")}), "status", "loadBalancer", "routegroup")
		case "TCPIngress.configuration.konghq.com":
			assumed = setLoadBalancer(u, addressOf("Kong"))
		case "Service":
			assumed = o.assumeServiceAddresses(u, knowsPodsOrNodes, addressOf)
		}
		o.assumed[refOf(u)] = assumed
		if assumed && !hasTarget { // external-dns would publish the annotation instead
			o.WithAssumedAddress = append(o.WithAssumedAddress, refOf(u))
		}
	}
}

func (o *Objects) describeDefaultIngressClass() string {
	description := "the default ingress class"
	for _, u := range o.OfKind("IngressClass") {
		if u.GetAnnotations()["ingressclass.kubernetes.io/is-default-class"] == "true" {
			description = "ingress class " + u.GetName()
		}
	}
	return description
}

// describeGateway describes a Gateway for AssumeAddresses. It includes the names in spec.addresses: another name means another address.
func describeGateway(u *unstructured.Unstructured) string {
	text := refOf(u).String()
	for _, a := range elementsOf(u, "spec", "addresses") {
		if value := textOf(a, "value"); value != "" {
			text += " (" + value + ")"
		}
	}
	return text
}

// assumeServiceAddresses fills in the missing addresses of a Service, and reports whether the Service publishes one of them.
func (o *Objects) assumeServiceAddresses(u *unstructured.Unstructured, knowsPodsOrNodes bool, addressOf func(string) string) bool {
	headless := textOf(u.Object, "spec", "clusterIP") == "None"
	publishesPodsOrNodes := headless || textOf(u.Object, "spec", "type") == "NodePort"
	if key := annotationKey(u, "hostname"); key != "" && !knowsPodsOrNodes && publishesPodsOrNodes {
		return assumePodOrNodeAddress(u, key, headless, addressOf)
	}

	publishesAssumedIP := assumeClusterIP(u, addressOf)
	if !getsLoadBalancer(u) {
		return publishesAssumedIP
	}
	hasAssumedLoadBalancer := setLoadBalancer(u, addressOf(o.describeLoadBalancer(u)))
	return hasAssumedLoadBalancer || publishesAssumedIP
}

// assumeClusterIP fills in a missing cluster IP, and reports whether the Service publishes that assumed address.
func assumeClusterIP(service *unstructured.Unstructured, addressOf func(string) string) bool {
	serviceType := textOf(service.Object, "spec", "type")
	if serviceType == "ExternalName" {
		return false
	}
	address := addressOf(refOf(service).String() + " in the cluster")
	if wasMissing := setDefault(service, address, "spec", "clusterIP"); !wasMissing {
		return false
	}
	hostnameGetsClusterIP := serviceType == "ClusterIP" && annotated(service, "hostname")
	return annotated(service, "internal-hostname") || hostnameGetsClusterIP
}

// describeLoadBalancer describes the load balancer of a Service for AssumeAddresses.
func (o *Objects) describeLoadBalancer(service *unstructured.Unstructured) string {
	// Of the Services that this package adds, only those for Istio have a selector.
	_, isInManifests := o.files[identityOf(service)]
	if !isInManifests && mappingOf(service.Object, "spec", "selector") != nil {
		return "the Istio gateway with " + service.GetName()
	}
	// The Service of a Gateway shares that Gateway's load balancer, and therefore its description.
	if name := service.GetLabels()[gatewayLabel]; name != "" {
		if gateway := o.fieldsOf("Gateway", service.GetNamespace(), name); gateway != nil {
			return describeGateway(&unstructured.Unstructured{Object: gateway})
		}
	}
	return refOf(service).String()
}

// assumePodOrNodeAddress adds a target annotation to a Service that has none, and reports whether it did. The annotation replaces the
// addresses of pods or nodes, which external-dns would publish, but which no manifest has.
func assumePodOrNodeAddress(u *unstructured.Unstructured, hostnameKey string, headless bool, addressOf func(string) string) bool {
	if annotated(u, "target") {
		return false
	}
	subject := "the nodes"
	if headless {
		subject = "the pods of " + refOf(u).String()
	}
	targetKey := strings.TrimSuffix(hostnameKey, "hostname") + "target"
	return setDefault(u, addressOf(subject), "metadata", "annotations", targetKey)
}

func getsLoadBalancer(service *unstructured.Unstructured) bool {
	externalIPs, _, _ := unstructured.NestedStringSlice(service.Object, "spec", "externalIPs")
	return textOf(service.Object, "spec", "type") == "LoadBalancer" && len(externalIPs) == 0
}

// setAddresses sets the addresses in the status of an object if it has none and is not being deleted, and reports whether it did.
func setAddresses(u *unstructured.Unstructured, addresses []any, path ...string) bool {
	return u.GetDeletionTimestamp() == nil && setDefault(u, addresses, path...)
}

// setLoadBalancer is setAddresses for a Service or an Ingress.
func setLoadBalancer(u *unstructured.Unstructured, addresses ...string) bool {
	return setAddresses(u, mappingsWith("ip", addresses), "status", "loadBalancer", "ingress")
}

// setGatewayAddresses is setAddresses for a Gateway.
func setGatewayAddresses(u *unstructured.Unstructured, addresses ...string) bool {
	return setAddresses(u, mappingsWith("value", addresses), "status", "addresses")
}

// admitOpenShiftRoute is setAddresses for a Route of OpenShift.
func admitOpenShiftRoute(u *unstructured.Unstructured, routerAddress string) bool {
	router := map[string]any{
		"host":                    textOf(u.Object, "spec", "host"),
		"routerName":              "default",
		"routerCanonicalHostname": routerAddress,
		"conditions":              []any{map[string]any{"type": "Admitted", "status": "True"}},
	}
	return setAddresses(u, []any{router}, "status", "ingress")
}

func mappingsWith(key string, values []string) (all []any) {
	for _, value := range values {
		all = append(all, map[string]any{key: value})
	}
	return all
}

// Specifies reports whether the manifests have an object, and no address was assumed for it.
func (o *Objects) Specifies(ref Ref) bool { return o.Find(ref) != nil && !o.assumed[ref] }

// Addresses returns the IP addresses in the objects that affect DNS.
func (o *Objects) Addresses() (all []string) {
	for _, u := range o.all {
		if affectsDNS(u) {
			visitTexts("", u.Object, nil, func(_, text string) { all = append(all, addressesIn(text)...) })
		}
	}
	return all
}
