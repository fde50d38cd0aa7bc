package watch

import (
	"net/url"
	"slices"
	"sync/atomic"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
)

type decode = listwatch.Decode

// ignoredPart is a spec or status that this package does not use.
type ignoredPart struct{}

// UnmarshalJSON implements json.Unmarshaler.
func (*ignoredPart) UnmarshalJSON([]byte) error { return nil }

// decoder returns a function that decodes an object with the spec S and the status T, and converts it with keep.
func decoder[S, T any](keep func(*reader, *meta, *S, *T) object) func(*reader, decode) (meta, object, error) {
	return func(r *reader, read decode) (meta, object, error) {
		var in struct {
			Metadata meta `json:"metadata"`
			Spec     S    `json:"spec"`
			Status   T    `json:"status"`
		}
		if err := read(&in); err != nil {
			return in.Metadata, nil, err
		}
		return in.Metadata, keep(r, &in.Metadata, &in.Spec, &in.Status), nil
	}
}

// resource is a watched type of API objects.
type resource struct {
	kind     string   // kind of the resource's claims, as in the "resource" label of external-dns; "" if it has no claims
	group    string   // "" for the core group
	versions []string // API versions; the first version that the API server serves is used
	plural   string
	read     func(r *reader, read decode) (meta, object, error)
	affects  []string // the ids of resources whose claims depend on these objects

	isDispensable atomic.Bool // only Config.IfPermitted needs the resource, and it has never been read
}

const (
	ingresses            = "ingresses.networking.k8s.io"
	ingressClasses       = "ingressclasses.networking.k8s.io"
	services             = "services"
	namespaces           = "namespaces"
	gateways             = "gateways.gateway.networking.k8s.io"
	listenerSets         = "listenersets.gateway.networking.k8s.io"
	xListenerSets        = "xlistenersets.gateway.networking.x-k8s.io"
	istioGateways        = "gateways.networking.istio.io"
	istioVirtualServices = "virtualservices.networking.istio.io"
	emissaryHosts        = "hosts.getambassador.io"
)

// resources returns all resources that this package can watch.
func resources() []*resource {
	const (
		networking = "networking.k8s.io"
		istio      = "networking.istio.io"
	)
	traefik := func(kind string) *resource {
		return &resource{
			kind: kind, group: "traefik.io", versions: []string{"v1alpha1"}, plural: kind + "s", read: decoder(readIngressRoute(kind)),
		}
	}
	istioVersions := []string{"v1", "v1beta1", "v1alpha3"}
	all := []*resource{
		{group: networking, versions: []string{"v1"}, plural: "ingressclasses", read: decoder(readIngressClass), affects: []string{ingresses}},
		{
			kind: "ingress", group: networking, versions: []string{"v1"}, plural: "ingresses",
			read: decoder(readIngress), affects: []string{istioGateways, istioVirtualServices},
		},
		{
			kind: "service", versions: []string{"v1"}, plural: "services",
			read: decoder(readService), affects: []string{istioGateways, istioVirtualServices, emissaryHosts},
		},
		{kind: "crd", group: "externaldns.k8s.io", versions: []string{"v1alpha1"}, plural: "dnsendpoints", read: decoder(readDNSEndpoint)},
		{
			kind: "gateway", group: istio, versions: istioVersions, plural: "gateways",
			read: decoder(readIstioGateway), affects: []string{istioVirtualServices},
		},
		{kind: "virtualservice", group: istio, versions: istioVersions, plural: "virtualservices", read: decoder(readVirtualService)},
		traefik("ingressroute"),
		traefik("ingressroutetcp"),
		traefik("ingressrouteudp"),
		{kind: "route", group: "route.openshift.io", versions: []string{"v1"}, plural: "routes", read: decoder(readOpenShiftRoute)},
		{kind: "httpproxy", group: "projectcontour.io", versions: []string{"v1"}, plural: "httpproxies", read: decoder(readHTTPProxy)},
		{kind: "routegroup", group: "zalando.org", versions: []string{"v1"}, plural: "routegroups", read: decoder(readRouteGroup)},
		{
			kind: "tcpingress", group: "configuration.konghq.com", versions: []string{"v1beta1"}, plural: "tcpingresses",
			read: decoder(readTCPIngress),
		},
		{kind: "host", group: "getambassador.io", versions: []string{"v3alpha1", "v2"}, plural: "hosts", read: decoder(readEmissaryHost)},
	}
	var routes []string
	for _, p := range routeProtocols() {
		r := &resource{
			kind: p.kind, group: gatewayGroup, versions: []string{"v1", "v1beta1", "v1alpha3", "v1alpha2"},
			plural: p.kind + "s", read: decoder(p.read),
		}
		routes = append(routes, r.id())
		all = append(all, r)
	}

	return append(all,
		&resource{versions: []string{"v1"}, plural: "namespaces", read: decoder(readNamespace), affects: routes},
		&resource{group: gatewayGroup, versions: []string{"v1", "v1beta1"}, plural: "gateways", read: decoder(readGateway), affects: routes},
		&resource{group: gatewayGroup, versions: []string{"v1"}, plural: "listenersets", read: decoder(readListenerSet), affects: routes},
		&resource{
			group: "gateway.networking.x-k8s.io", versions: []string{"v1alpha1"}, plural: "xlistenersets",
			read: decoder(readListenerSet), affects: routes,
		},
	)
}

// resourcesFor returns the resources of the kinds, and the resources on which their claims depend, directly or indirectly.
func resourcesFor(all []*resource, kinds []string, withNamespaces bool) []*resource {
	wanted := map[string]bool{namespaces: withNamespaces}
	hasGrown := true
	for hasGrown { // each round adds the resources that affect those of earlier rounds
		hasGrown = false
		for _, r := range all {
			if wanted[r.id()] {
				continue
			}
			affectsWanted := slices.ContainsFunc(r.affects, func(id string) bool { return wanted[id] })
			if affectsWanted || slices.Contains(kinds, r.kind) {
				wanted[r.id()] = true
				hasGrown = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(r *resource) bool { return !wanted[r.id()] })
}

// hasClaims reports whether the objects request host names themselves, unlike IngressClasses, for example.
func (r *resource) hasClaims() bool { return r.kind != "" }

// isOptional reports whether the names of the objects are published even if the resource is Unlisted.
func (r *resource) isOptional() bool { return slices.Contains(claim.OptionalKinds(), r.kind) }

// id returns the name in RBAC rules and CRDs, such as "ingresses.networking.k8s.io".
func (r *resource) id() string {
	if r.group == "" {
		return r.plural
	}
	return r.plural + "." + r.group
}

// groupPath returns the URL path of a version of the resource's API group.
func (r *resource) groupPath(version string) string {
	if r.group == "" {
		return "/api/" + version
	}
	return "/apis/" + r.group + "/" + version
}

// path returns the URL path of the objects in all namespaces.
func (r *resource) path(version string) string { return r.groupPath(version) + "/" + r.plural }

// objectPath returns the URL path of one object.
func (r *resource) objectPath(version string, k key) string {
	if k.namespace == "" {
		return r.path(version) + "/" + url.PathEscape(k.name)
	}
	return r.groupPath(version) + "/namespaces/" + url.PathEscape(k.namespace) + "/" + r.plural + "/" + url.PathEscape(k.name)
}

// key identifies an object within its resource.
type key struct{ namespace, name string }

func (k key) String() string {
	if k.namespace == "" {
		return k.name
	}
	return k.namespace + "/" + k.name
}

func (r *resource) ref(k key) claim.Ref {
	return claim.Ref{Kind: r.kind, Namespace: k.namespace, Name: k.name}
}
