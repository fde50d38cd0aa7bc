// Package source lists the sources of external-dns, with their kinds of objects and the resources that must be readable for them. The
// webhook takes its kinds from this table, and `make generate` writes it into the chart, which derives the permissions.
package source

import "slices"

// Source is a --source of external-dns. Resources are written as plural.group.
type Source struct {
	Name    string   `json:"-"`
	Kinds   []string `json:"kinds"` // as in the label "resource", and in rules
	Support Support  `json:"support"`

	Resources      []string `json:"resources"`                // external-dns watches these, and so does the webhook, unless they are Unread
	ForWebhook     []string `json:"forWebhook,omitempty"`     // only the webhook watches these
	ForExternalDNS []string `json:"forExternalDNS,omitempty"` // only external-dns watches these
}

// Support is whether the webhook reads the objects of a source.
type Support string

// The levels of Support.
const (
	Required Support = "required" // names are held while the objects cannot be read
	Optional Support = "optional" // roles may lack the permission, because earlier releases did not need it
	Unread   Support = "unread"   // rules only have what external-dns reports
)

const (
	services       = "services"
	ingresses      = "ingresses.networking.k8s.io"
	ingressClasses = "ingressclasses.networking.k8s.io"
	istioGateways  = "gateways.networking.istio.io"
	gatewayAPI     = ".gateway.networking.k8s.io"
)

//nolint:gochecknoglobals // it never changes, and OfKind reads it for every object
var table = []Source{
	newSource("ingress", Required, "ingress").reads(ingresses).webhookReads(ingressClasses),
	newSource("service", Required, "service").reads(services),
	gatewayRoute("httproute"),
	gatewayRoute("grpcroute"),
	gatewayRoute("tlsroute"),
	gatewayRoute("tcproute"),
	gatewayRoute("udproute"),
	newSource("crd", Required, "crd").reads("dnsendpoints.externaldns.k8s.io"),
	newSource("istio-gateway", Required, "gateway").reads(istioGateways, services, ingresses).webhookReads(ingressClasses),
	newSource("istio-virtualservice", Required, "virtualservice").
		reads("virtualservices.networking.istio.io", istioGateways, services, ingresses).webhookReads(ingressClasses),
	newSource("traefik-proxy", Required, "ingressroute", "ingressroutetcp", "ingressrouteudp").
		reads("ingressroutes.traefik.io", "ingressroutetcps.traefik.io", "ingressrouteudps.traefik.io"),

	newSource("openshift-route", Optional, "route").reads("routes.route.openshift.io"),
	newSource("contour-httpproxy", Optional, "httpproxy").reads("httpproxies.projectcontour.io"),
	newSource("skipper-routegroup", Optional, "routegroup").reads("routegroups.zalando.org"),
	newSource("kong-tcpingress", Optional, "tcpingress").reads("tcpingresses.configuration.konghq.com"),
	newSource("ambassador-host", Optional, "host").
		reads("hosts.getambassador.io").webhookReads(services).externalDNSReads("ingresses.getambassador.io"),

	newSource("pod", Unread, "pod").reads("pods", "nodes"),
	newSource("node", Unread, "node").reads("nodes"),
	newSource("f5-virtualserver", Unread, "f5-virtualserver").reads("virtualservers.cis.f5.com"),
	newSource("f5-transportserver", Unread, "f5-transportserver").reads("transportservers.cis.f5.com"),
	newSource("gloo-proxy", Unread, "proxy").reads(services, ingresses,
		"proxies.gloo.solo.io", "virtualservices.gloo.solo.io", "gateways.gloo.solo.io",
		"proxies.gateway.solo.io", "virtualservices.gateway.solo.io", "gateways.gateway.solo.io"),
}

func newSource(name string, support Support, kinds ...string) Source {
	return Source{Name: name, Support: support, Kinds: kinds}
}

func gatewayRoute(kind string) Source {
	return newSource("gateway-"+kind, Required, kind).reads(kind+"s"+gatewayAPI, "gateways"+gatewayAPI, "namespaces").
		webhookReads("listenersets"+gatewayAPI, "xlistenersets.gateway.networking.x-k8s.io")
}

func (s Source) reads(resources ...string) Source            { s.Resources = resources; return s }
func (s Source) webhookReads(resources ...string) Source     { s.ForWebhook = resources; return s }
func (s Source) externalDNSReads(resources ...string) Source { s.ForExternalDNS = resources; return s }

// All returns all sources. The caller must not modify them.
func All() []Source { return table }

// Named returns a source. An unknown one is Unread, and has no kinds.
func Named(name string) Source {
	if i := slices.IndexFunc(table, func(s Source) bool { return s.Name == name }); i >= 0 {
		return table[i]
	}
	return Source{Name: name, Support: Unread}
}

// OfKind returns the name of a kind's source, or "" if the webhook cannot read the kind.
func OfKind(kind string) string {
	for i := range table {
		if s := &table[i]; slices.Contains(s.Kinds, kind) && s.Support != Unread {
			return s.Name
		}
	}
	return ""
}

// Kinds returns the kinds of the sources with one of these levels of support.
func Kinds(levels ...Support) []string {
	kinds := make([]string, 0, len(table))
	for i := range table {
		if slices.Contains(levels, table[i].Support) {
			kinds = append(kinds, table[i].Kinds...)
		}
	}
	return kinds
}
