package externaldns

// This file has all differences between the linked release of external-dns, v0.22, and the other supported releases. The linked code
// behaves like another release because its flags, the objects that it reads, and the endpoints that it reports are edited.
// Releases are compared by their minor version: 24 stands for v0.24.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/annotations"
	"sigs.k8s.io/external-dns/source/types"

	"github.com/spokedns/spokedns/internal/ownership"
)

// The minor versions of the oldest supported release, and of the latest one, which the chart installs.
const Oldest, Latest = 20, 24

// addedFlags returns the flags that the latest release has, and the linked one lacks. Only LegacyPrefixFlag affects the records.
func addedFlags() map[string]flagDefinition {
	off := flagDefinition{defaults: []string{"false"}, isSwitch: true}
	return map[string]flagDefinition{
		LegacyPrefixFlag:                       off,
		"rfc2136-axfr-insecure":                off,
		"crd-registry-namespace":               {},
		"scaleway-zones-cache-duration":        {defaults: []string{"0s"}},
		"webhook-provider-idle-timeout":        {defaults: []string{"30s"}},
		"webhook-provider-max-body-size":       {defaults: []string{"33554432"}},
		"webhook-provider-read-header-timeout": {defaults: []string{"5s"}},
	}
}

// removedFlag is the flag that the linked release has, and the latest one lacks.
const removedFlag = "skipper-routegroup-groupversion"

// RenamedFlags returns the new names of flags by their names before external-dns v0.22.
func RenamedFlags() map[string]string { return map[string]string{"rfc2136-create-ptr": "create-ptr"} }

// newerFlags contains the flags that work differently in external-dns v0.24 and later than in the linked version.
type newerFlags struct {
	namespaces []string                 // nil if external-dns reads one namespace or all
	targets    endpoint.TargetNetFilter // the allowed addresses; it does not apply to CNAMEs
}

// parseNewerFlags moves the flags of newerFlags from args to newer, unless release is older than v0.24. "" is the latest release.
func parseNewerFlags(args []string, release string) (rest []string, newer newerFlags) {
	const nets, excluded = "target-net-filter", "exclude-target-net"
	if isBefore(release, 24) {
		return args, newerFlags{}
	}
	newer.targets = endpoint.NewTargetNetFilterWithExclusions(FlagValues(args, nets), FlagValues(args, excluded))
	rest = withoutFlags(args, nets, excluded)
	if namespaces := Namespaces(args); len(namespaces) > 1 {
		newer.namespaces = namespaces
		rest = withoutFlags(rest, "namespace")
	}
	return rest, newer
}

// conflicts returns why external-dns would not start with these sources.
func (f *newerFlags) conflicts(sources []string) (all []string) {
	supportSeveralNamespaces := []string{types.Service, types.CRD, types.Node, types.GlooProxy, types.Connector, types.Fake, "empty"}
	for _, name := range sources {
		if f.namespaces != nil && !slices.Contains(supportSeveralNamespaces, name) {
			all = append(all, fmt.Sprintf("it does not start with --source=%s and more than one --namespace", name))
		}
	}
	return all
}

// filter removes the addresses and the endpoints that the flags exclude. It modifies its argument.
func (f *newerFlags) filter(found []*endpoint.Endpoint) []*endpoint.Endpoint {
	kept := found[:0]
	for _, e := range found {
		if f.excludesNamespaceOf(e) {
			continue
		}
		hasAddresses := e.RecordType == endpoint.RecordTypeA || e.RecordType == endpoint.RecordTypeAAAA
		if f.targets.IsEnabled() && hasAddresses {
			e.Targets = slices.DeleteFunc(e.Targets, func(target string) bool { return !f.targets.Match(target) })
			if len(e.Targets) == 0 {
				continue
			}
		}
		kept = append(kept, e)
	}
	return kept
}

func (f *newerFlags) excludesNamespaceOf(e *endpoint.Endpoint) bool {
	namespace := ownership.Namespace(e.Labels[endpoint.ResourceLabelKey])
	return f.namespaces != nil && namespace != "" && !slices.Contains(f.namespaces, namespace)
}

// LegacyPrefixFlag is a flag with which external-dns also reads annotations with AlphaPrefix, since v0.23.
const LegacyPrefixFlag = "enable-legacy-annotation-prefix"

// withLegacyPrefix implements LegacyPrefixFlag. For clients of the returned cluster, each annotation with AlphaPrefix is copied to the
// given prefix, unless the object already has that annotation.
func withLegacyPrefix(cluster *rest.Config, prefix string) *rest.Config {
	return withEditedObjects(cluster, AlphaPrefix, func(u *unstructured.Unstructured) {
		resolved := map[string]string{}
		for key, value := range u.GetAnnotations() {
			if name, legacy := strings.CutPrefix(key, AlphaPrefix); legacy {
				resolved[prefix+name] = value
			}
		}
		if len(resolved) > 0 {
			maps.Copy(resolved, u.GetAnnotations())
			u.SetAnnotations(resolved)
		}
	})
}

// skipsEndpoint reports whether a release does not report an endpoint that the linked one reports.
func skipsEndpoint(release string, e *endpoint.Endpoint) bool {
	return len(e.Targets) == 0 && !isBefore(release, 24)
}

// otherAPIVersions returns the resources that a release reads in another version than the linked one.
func otherAPIVersions(release string) (all []apiVersion) {
	if !isBefore(release, 24) {
		all = append(all, apiVersion{group: gatewayGroup, resource: "tcproutes", linked: "v1alpha2", read: "v1"})
	}
	if isBefore(release, 22) {
		all = append(all, apiVersion{group: gatewayGroup, resource: "tlsroutes", linked: "v1", read: "v1alpha2"})
	}
	if isBefore(release, 21) {
		all = append(all,
			apiVersion{group: "networking.istio.io", resource: "gateways", linked: "v1", read: "v1beta1"},
			apiVersion{group: "networking.istio.io", resource: "virtualservices", linked: "v1", read: "v1beta1"},
		)
	}
	return all
}

// RequiredAPI returns the resource that a release reads for a source in a fixed version, or the zero value if all releases read the
// version that every CRD has.
func RequiredAPI(release, name string) schema.GroupVersionResource {
	linked := map[string]schema.GroupVersionResource{
		types.GatewayTlsRoute:     {Group: gatewayGroup, Version: "v1", Resource: "tlsroutes"},
		types.GatewayTcpRoute:     {Group: gatewayGroup, Version: "v1alpha2", Resource: "tcproutes"},
		types.GatewayUdpRoute:     {Group: gatewayGroup, Version: "v1alpha2", Resource: "udproutes"},
		types.GatewayGrpcRoute:    {Group: gatewayGroup, Version: "v1", Resource: "grpcroutes"},
		types.IstioGateway:        {Group: "networking.istio.io", Version: "v1", Resource: "gateways"},
		types.IstioVirtualService: {Group: "networking.istio.io", Version: "v1", Resource: "virtualservices"},
	}[name]
	for _, v := range otherAPIVersions(release) {
		if v.group == linked.Group && v.resource == linked.Resource {
			linked.Version = v.read
		}
	}
	return linked
}

// adaptSource changes the configuration of one source so that it behaves as in a release. It returns the cluster that the source must read.
// In older releases, some sources ignore --label-filter, and some of these also ignore the controller annotation.
func adaptSource(release, name string, c *source.Config, cluster *rest.Config) *rest.Config {
	switch name {
	case types.CRD:
		return withFilteredDNSEndpoints(c, cluster)
	case types.GatewayHttpRoute, types.GatewayGrpcRoute, types.GatewayTlsRoute, types.GatewayTcpRoute, types.GatewayUdpRoute:
		return withEditedObjects(cluster, gatewayGroup+"/", func(u *unstructured.Unstructured) { adaptGatewayObject(release, c, u) })
	case types.IstioGateway, types.IstioVirtualService:
		if isBefore(release, 21) {
			c.LabelFilter = labels.Everything()
		}
	case types.ContourHTTPProxy:
		if isBefore(release, 22) {
			c.LabelFilter = labels.Everything()
		}
	case types.TraefikProxy, types.GlooProxy, types.KongTCPIngress, types.F5VirtualServer, types.F5TransportServer:
		if isBefore(release, 22) {
			c.LabelFilter = labels.Everything()
			key := annotations.ControllerKey
			return withEditedObjects(cluster, key, func(u *unstructured.Unstructured) { removeAnnotation(u, key) })
		}
	}
	return cluster
}

// propertyFilter returns the provider whose properties a release sends to the webhook, or "" if it sends all.
func propertyFilter(release string) string {
	if isBefore(release, 22) {
		return ""
	}
	return "webhook"
}

// withFilteredDNSEndpoints implements --annotation-filter, with which the linked release finds no DNSEndpoints. It removes the filter from
// the configuration, and the spec from each excluded DNSEndpoint.
func withFilteredDNSEndpoints(c *source.Config, cluster *rest.Config) *rest.Config {
	selector := c.AnnotationFilter
	if selector == nil || selector.Empty() {
		return cluster
	}
	c.AnnotationFilter = labels.Everything()
	const marker = "endpoints" // only responses with this text are edited
	return withEditedObjects(cluster, marker, func(u *unstructured.Unstructured) {
		if !selector.Matches(labels.Set(u.GetAnnotations())) {
			delete(u.Object, "spec")
		}
	})
}

// adaptGatewayObject edits an object of the Gateway API.
func adaptGatewayObject(release string, c *source.Config, u *unstructured.Unstructured) {
	isRoute := strings.HasSuffix(u.GetKind(), "Route") && u.GetName() != "" // a bookmark of a watch has no name
	hasListeners := u.GetKind() == "Gateway" || u.GetKind() == "ListenerSet"
	switch {
	case isRoute && isBefore(release, 21):
		selectHostsBefore21(route{u, c})
	case isRoute && !isBefore(release, 23):
		selectHostsSince23(route{u, c})
	case hasListeners && !isBefore(release, 24) && !annotations.IsControllerMatch(u):
		delete(u.Object, "spec") // it is annotated for another controller; without listeners, no Route is published through it
	}
}

// selectHostsBefore21 ignores the annotation gateway-hostname-source, and lets annotated hosts replace those of --fqdn-template.
func selectHostsBefore21(r route) {
	removeAnnotation(r.Unstructured, annotations.GatewayHostnameSourceKey)
	annotated := r.annotatedHosts()
	if len(annotated) > 0 && !r.hasHostsInSpec() && !r.addsTemplate() {
		r.requestOnly(append(annotated, listenerHosts))
	}
}

// selectHostsSince23 lets annotated hosts replace those of --fqdn-template, and lets both replace those of the listeners.
func selectHostsSince23(r route) {
	if r.hasHostsInSpec() || r.selectsSource() {
		return
	}
	annotated := r.annotatedHosts()
	if len(annotated) > 0 && !r.addsTemplate() {
		r.requestOnly(annotated)
		return
	}
	templated, err := r.templateHosts()
	if err != nil {
		return // the source evaluates the template again, and reports the error
	}
	if len(annotated) > 0 {
		r.requestOnly(slices.Concat(annotated, templated))
	} else if len(templated) > 0 {
		setAnnotation(r.Unstructured, annotations.GatewayHostnameSourceKey, definedHostsOnly)
	}
}
