package watch_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

// clusterWithAllKinds serves all kinds.
func clusterWithAllKinds(t *testing.T) *cluster {
	c := newCluster(t)
	c.serveKinds("/apis/gateway.networking.k8s.io/v1", "gateways", "listenersets", "httproutes", "grpcroutes", "tlsroutes")
	c.serveKinds("/apis/gateway.networking.k8s.io/v1alpha2", "tlsroutes", "tcproutes", "udproutes")
	c.serveKinds("/apis/gateway.networking.x-k8s.io/v1alpha1", "xlistenersets")
	c.serveKinds("/apis/externaldns.k8s.io/v1alpha1", "dnsendpoints")
	c.serveKinds("/apis/networking.istio.io/v1", "gateways", "virtualservices")
	c.serveKinds("/apis/traefik.io/v1alpha1", "ingressroutes", "ingressroutetcps", "ingressrouteudps")
	return c
}

// public has the Gateways infra/public and infra/internal, the Namespace shop, and a ListenerSet of infra/public.
const public = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: infra}
spec:
  gatewayClassName: hub
  allowedListeners: {namespaces: {from: All}}
  listeners:
    - {name: web, hostname: "*.example.org", port: 443, protocol: HTTPS, allowedRoutes: {namespaces: {from: All}}}
    - {name: own, hostname: own.example.net, port: 80, protocol: HTTP}
    - {name: tls, port: 8443, protocol: TLS, allowedRoutes: {namespaces: {from: All}}}
    - {name: udp, port: 53, protocol: UDP, allowedRoutes: {namespaces: {from: All}}}
    - {name: grpc, hostname: grpc.example.com, port: 50051, protocol: HTTPS,
       allowedRoutes: {namespaces: {from: All}, kinds: [{kind: GRPCRoute}]}}
status: {addresses: [{value: 10.0.0.2}, {value: "2001:DB8:0::2"}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: internal, namespace: infra, annotations: {external-dns.kubernetes.io/target: "Gw.Example.ORG."}}
spec:
  gatewayClassName: inner
  listeners: [{name: web, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {team: web}}}}}]
status: {addresses: [{value: 10.0.0.3}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {team: web}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: set, namespace: shop}
spec:
  parentRef: {name: public, namespace: infra}
  listeners:
    - {name: a, hostname: set.example.org, port: 443, protocol: HTTPS}
    - {name: b, hostname: refused.example.org, port: 443, protocol: HTTPS}
status:
  conditions: [{type: Accepted, status: "True"}]
  listeners: [{name: a, conditions: [{type: Accepted, status: "True"}]}, {name: b, conditions: [{type: Accepted, status: "False"}]}]
`

// References from a Route to the Gateways above.
const (
	toPublic   = `{name: public, namespace: infra}`
	toInternal = `{name: internal, namespace: infra}`
)

const noAnnotations = ""

// route returns the manifest of the Route shop/r, which all its parents have accepted. spec has further fields of its spec.
func route(kind, spec, annotations string, parents ...string) string {
	version := "v1"
	if kind == "TCPRoute" || kind == "UDPRoute" {
		version = "v1alpha2"
	}
	var accepted []string
	for _, p := range parents {
		accepted = append(accepted, `{parentRef: `+p+`, conditions: [{type: Accepted, status: "True"}]}`)
	}
	return `
apiVersion: gateway.networking.k8s.io/` + version + `
kind: ` + kind + `
metadata: {name: r, namespace: shop, annotations: {` + annotations + `}}
spec: {parentRefs: [` + strings.Join(parents, ", ") + `], ` + spec + `}
status: {parents: [` + strings.Join(accepted, ", ") + `]}`
}

// withGateways puts the objects of public before a Route.
func withGateways(route string) string { return public + "---" + route }

// Each case applies manifests, and checks the claim of one object. Unserved are a Route's hosts that no listener serves, and Beside are
// hosts with other records than addresses.
func TestClaimsOfEveryKind(t *testing.T) {
	const toMissingListener = `{name: public, namespace: infra, sectionName: gone}`
	withHost := route("HTTPRoute", `hostnames: ["*.example.org"]`, noAnnotations, toMissingListener)
	withoutHost := route("HTTPRoute", `rules: []`, noAnnotations, toMissingListener)
	routesToMissingListener := withHost + "\n---" + strings.Replace(withoutHost, "name: r,", "name: other,", 1)

	publicOfOtherController := strings.Replace(public,
		"name: public, namespace: infra",
		"name: public, namespace: infra, annotations: {external-dns.kubernetes.io/controller: other}", 1)

	publicIPs := []string{"10.0.0.2", "2001:db8::2"}
	for name, c := range map[string]struct {
		objects string
		label   string      // the object whose claim is checked, as KIND/NAMESPACE/NAME
		want    claim.Claim // except for Ref and annotations
	}{
		"ingress: rules, tls and annotations of both prefixes": {
			objects: `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: i
  namespace: a
  annotations:
    external-dns.alpha.kubernetes.io/hostname: old.example.org, Old2.example.org.
    external-dns.kubernetes.io/hostname: new.example.org
spec:
  ingressClassName: nginx
  rules: [{host: Rule.example.org}, {http: {}}, {host: "*.wild.example.org"}]
  tls: [{hosts: [tls.example.org, rule.example.org]}]
status: {loadBalancer: {ingress: [{ip: 10.0.0.1, hostname: LB.example.net}, {ip: "2001:0db8::1"}]}}`,
			label: "ingress/a/i",
			want: claim.Claim{
				Hosts: []string{
					"*.wild.example.org", "new.example.org", "old.example.org", "old2.example.org", "rule.example.org", "tls.example.org",
				},
				OnlyInTLS:    []string{"tls.example.org"},
				IsCatchAll:   true,
				IngressClass: "nginx", Targets: []string{"10.0.0.1", "2001:db8::1", "lb.example.net"},
			},
		},
		"ingress: legacy class, target annotation, annotated hosts only": {
			objects: `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: i
  namespace: a
  annotations:
    kubernetes.io/ingress.class: nginx-internal
    external-dns.alpha.kubernetes.io/target: 192.0.2.1,other.example.org
    external-dns.alpha.kubernetes.io/hostname: annotated.example.org
    external-dns.alpha.kubernetes.io/ingress-hostname-source: annotation-only
spec: {rules: [{host: rule.example.org}]}`,
			label: "ingress/a/i",
			want: claim.Claim{
				Hosts: []string{"annotated.example.org"}, IngressClass: "nginx-internal",
				Targets: []string{"192.0.2.1", "other.example.org"}, InStatus: []string{},
			},
		},
		"ingress: the field beats the legacy class, and defined hosts only": {
			objects: `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: i
  namespace: a
  annotations:
    kubernetes.io/ingress.class: old
    external-dns.kubernetes.io/hostname: annotated.example.org
    external-dns.kubernetes.io/ingress-hostname-source: defined-hosts-only
spec: {ingressClassName: new, rules: [{host: rule.example.org}]}`,
			label: "ingress/a/i",
			want:  claim.Claim{Pending: true, Hosts: []string{"rule.example.org"}, IngressClass: "new"},
		},
		"ingress: assigned to another controller": {
			objects: `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: i, namespace: a, annotations: {external-dns.kubernetes.io/controller: other}}
spec: {ingressClassName: nginx, rules: [{host: rule.example.org}]}`,
			label: "ingress/a/i",
			want:  claim.Claim{IngressClass: "nginx"},
		},
		"service: load balancer, external and internal host names": {
			objects: `
apiVersion: v1
kind: Service
metadata:
  name: s
  namespace: a
  annotations:
    external-dns.alpha.kubernetes.io/hostname: out.example.org
    external-dns.alpha.kubernetes.io/internal-hostname: in.example.org
spec: {type: LoadBalancer, clusterIP: 10.96.0.1}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}`,
			label: "service/a/s",
			want: claim.Claim{
				Hosts: []string{"in.example.org", "out.example.org"}, Targets: []string{"10.0.0.1", "10.96.0.1"},
				HostTargets:   map[string][]string{"in.example.org": {"10.96.0.1"}, "out.example.org": {"10.0.0.1"}},
				InternalHosts: []string{"in.example.org"},
			},
		},
		"service: external addresses beat the status": {
			objects: `
apiVersion: v1
kind: Service
metadata: {name: s, namespace: a, annotations: {external-dns.kubernetes.io/hostname: s.example.org}}
spec: {type: LoadBalancer, externalIPs: [192.0.2.7], selector: {app: x}}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, Targets: []string{"192.0.2.7"}, HidesLoadBalancer: true},
		},
		"service: external name": {
			objects: `
apiVersion: v1
kind: Service
metadata: {name: s, namespace: a, annotations: {external-dns.kubernetes.io/hostname: s.example.org}}
spec: {type: ExternalName, externalName: else.example.net}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, Targets: []string{"else.example.net"}},
		},
		"service: a headless Service has no targets": {
			objects: `
apiVersion: v1
kind: Service
metadata: {name: s, namespace: a, annotations: {external-dns.kubernetes.io/hostname: s.example.org}}
spec: {type: ClusterIP, clusterIP: None}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, IsInternal: true},
		},
		"service: an internal load balancer": {
			objects: `
apiVersion: v1
kind: Service
metadata:
  name: s
  namespace: a
  annotations: {external-dns.kubernetes.io/hostname: s.example.org, networking.gke.io/load-balancer-type: Internal}
spec: {type: LoadBalancer}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, Targets: []string{"10.0.0.1"}, IsInternal: true},
		},
		"service: a load balancer that is declared not to be internal": {
			objects: `
apiVersion: v1
kind: Service
metadata:
  name: s
  namespace: a
  annotations: {external-dns.kubernetes.io/hostname: s.example.org, service.beta.kubernetes.io/azure-load-balancer-internal: "false"}
spec: {type: LoadBalancer}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, Targets: []string{"10.0.0.1"}},
		},
		"service: an internal load balancer with a target of its own": {
			objects: `
apiVersion: v1
kind: Service
metadata:
  name: s
  namespace: a
  annotations:
    external-dns.kubernetes.io/hostname: s.example.org
    external-dns.kubernetes.io/target: 203.0.113.7
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
spec: {type: LoadBalancer}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, Targets: []string{"203.0.113.7"}},
		},
		"ingress: a solver of cert-manager": {
			objects: `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: s, namespace: a, labels: {acme.cert-manager.io/http01-solver: "true"}}
spec: {rules: [{host: s.example.org}]}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}`,
			label: "ingress/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, Targets: []string{"10.0.0.1"}, IsSolver: true, HasDefaultClass: true},
		},
		"service: only a cluster IP": {
			objects: `
apiVersion: v1
kind: Service
metadata: {name: s, namespace: a, annotations: {external-dns.kubernetes.io/hostname: s.example.org}}
spec: {type: ClusterIP, clusterIP: 10.96.0.9}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"s.example.org"}, IsUnexposed: true, ClusterIP: "10.96.0.9"},
		},
		"service: internationalized names": {
			objects: `
apiVersion: v1
kind: Service
metadata: {name: s, namespace: a, annotations: {external-dns.kubernetes.io/hostname: "Öl.example.org",
    external-dns.kubernetes.io/target: "Öl.example.net"}}
spec: {type: ClusterIP, clusterIP: 10.96.0.9}`,
			label: "service/a/s",
			want:  claim.Claim{Hosts: []string{"xn--l-0ga.example.org"}, Targets: []string{"xn--l-0ga.example.net"}},
		},
		"service: without a host name": {
			objects: `
apiVersion: v1
kind: Service
metadata: {name: s, namespace: a}
spec: {type: ClusterIP, clusterIP: 10.96.0.9}`,
			label: "service/a/s",
			want:  claim.Claim{},
		},
		"dnsendpoint: every name with its own targets": {
			objects: `
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: d, namespace: a}
spec:
  endpoints:
    - {dnsName: A.example.org, recordType: A, targets: [192.0.2.1],
       providerSpecific: [{name: webhook/view, value: public}, {name: alias, value: "true"}]}
    - {dnsName: a.example.org, recordType: AAAA, targets: ["2001:db8::1"]}
    - {dnsName: c.example.org., recordType: CNAME, targets: [else.example.net.]}
    - {dnsName: mail.example.org, recordType: MX, targets: [10 mx.example.org]}`,
			label: "crd/a/d",
			want: claim.Claim{
				Hosts:   []string{"a.example.org", "c.example.org", "mail.example.org"},
				Targets: []string{"192.0.2.1", "2001:db8::1", "else.example.net"},
				HostTargets: map[string][]string{
					"a.example.org": {"192.0.2.1", "2001:db8::1"}, "c.example.org": {"else.example.net"}, "mail.example.org": nil,
				},
				Beside:             []string{"mail.example.org"},
				Others:             map[string][]string{"mail.example.org": {"MX 10 mx.example.org"}},
				HostProperties:     map[string]map[string]string{"a.example.org": {"webhook/view": "public"}},
				ProviderProperties: map[string][]claim.Property{"a.example.org": {{Type: "A", Name: "alias", Value: "true"}}},
			},
		},
		"dnsendpoint: an invalid target": {
			objects: `
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: d, namespace: a}
spec:
  endpoints:
    - {dnsName: a.example.org, recordType: A, targets: [192.0.2.1, 10.1.0.41.]}
    - {dnsName: b.example.org, recordType: CNAME, targets: [192.0.2.1]}`,
			label: "crd/a/d",
			want:  claim.Claim{Hosts: []string{"a.example.org", "b.example.org"}},
		},
		"httproute: names it shares with the listeners": {
			objects: withGateways(route("HTTPRoute", `hostnames: [www.example.org, own.example.net, www.example.com]`, noAnnotations, toPublic)),
			label:   "httproute/shop/r",
			want: claim.Claim{
				Hosts: []string{"www.example.org"}, GatewayClasses: []string{"hub"}, Targets: publicIPs,
				Unserved: []string{"own.example.net", "www.example.com"},
			},
		},
		"httproute: two gateways, two audiences": {
			objects: withGateways(route("HTTPRoute", `hostnames: [www.example.org, only.example.net]`, noAnnotations, toPublic, toInternal)),
			label:   "httproute/shop/r",
			want: claim.Claim{
				Hosts: []string{"only.example.net", "www.example.org"}, GatewayClasses: []string{"hub", "inner"},
				Targets: []string{"10.0.0.2", "2001:db8::2", "gw.example.org"},
				HostTargets: map[string][]string{
					"only.example.net": {"gw.example.org"}, "www.example.org": {"10.0.0.2", "2001:db8::2", "gw.example.org"},
				},
				HostClasses: map[string][]string{"only.example.net": {"inner"}, "www.example.org": {"hub", "inner"}},
			},
		},
		"httproute: one section, no names of its own": {
			objects: withGateways(route("HTTPRoute", `rules: []`, noAnnotations, `{name: public, namespace: infra, sectionName: web}`)),
			label:   "httproute/shop/r",
			want:    claim.Claim{InheritsHosts: true, Hosts: []string{"*.example.org"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"httproute: two listeners that select namespaces, and one allows the route": {
			objects: `apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: teams, namespace: infra}
spec:
  gatewayClassName: hub
  listeners:
    - {name: web, hostname: "*.web.example.org", port: 80, protocol: HTTP,
       allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {team: web}}}}}
    - {name: mail, hostname: "*.mail.example.org", port: 80, protocol: HTTP,
       allowedRoutes: {namespaces: {from: Selector, selector: {matchExpressions: [{key: team, operator: In, values: [mail]}]}}}}
status: {addresses: [{value: 10.0.0.2}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {team: web}}
---` + route("HTTPRoute", `hostnames: [a.web.example.org, a.mail.example.org]`, noAnnotations, `{name: teams, namespace: infra}`),
			label: "httproute/shop/r",
			want: claim.Claim{
				Hosts: []string{"a.web.example.org"}, GatewayClasses: []string{"hub"}, Targets: []string{"10.0.0.2"},
				Unserved: []string{"a.mail.example.org"},
			},
		},
		"httproute: another port": {
			objects: withGateways(route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations, `{name: public, namespace: infra, port: 80}`)),
			label:   "httproute/shop/r",
			want:    claim.Claim{GatewayClasses: []string{"hub"}, Unserved: []string{"www.example.org"}},
		},
		"httproute: annotated names only": {
			objects: withGateways(route("HTTPRoute", `hostnames: [www.example.org]`,
				`external-dns.kubernetes.io/hostname: x.example.org, external-dns.kubernetes.io/gateway-hostname-source: annotation-only`, toPublic)),
			label: "httproute/shop/r",
			want:  claim.Claim{Hosts: []string{"x.example.org"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"httproute: an annotated name without hostnames": {
			objects: withGateways(route("HTTPRoute", `rules: []`, `external-dns.kubernetes.io/hostname: x.example.org`, toPublic)),
			label:   "httproute/shop/r",
			want:    claim.Claim{Hosts: []string{"x.example.org"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"httproute: a gateway of another controller": {
			objects: publicOfOtherController + "---" + route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations, toPublic),
			label:   "httproute/shop/r",
			want:    claim.Claim{GatewayClasses: []string{"hub"}, Unserved: []string{"www.example.org"}},
		},
		"httproute: a listener set": {
			objects: withGateways(route("HTTPRoute", `hostnames: [set.example.org, refused.example.org]`, noAnnotations,
				`{kind: ListenerSet, name: set}`)),
			label: "httproute/shop/r",
			want: claim.Claim{
				Hosts: []string{"set.example.org"}, GatewayClasses: []string{"hub"}, Targets: publicIPs, Unserved: []string{"refused.example.org"},
			},
		},
		"httproute: no such gateway, and a mesh's service": {
			objects: withGateways(route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations,
				`{name: nowhere}`, `{group: "core", kind: Service, name: s}`)),
			label: "httproute/shop/r",
			want: claim.Claim{
				Unknown: "gateway shop/nowhere: not seen yet", Unconfirmed: true, Unserved: []string{"www.example.org"},
			},
		},
		"httproute: its listener does not exist": {
			objects: withGateways(routesToMissingListener),
			label:   "httproute/shop/other",
			want:    claim.Claim{InheritsHosts: true, GatewayClasses: []string{"hub"}, Unserved: []string{""}}, // "": the listener's hosts
		},
		"grpcroute: a listener for its kind only": {
			objects: withGateways(route("GRPCRoute", `hostnames: [grpc.example.com]`, noAnnotations, toPublic)),
			label:   "grpcroute/shop/r",
			want:    claim.Claim{Hosts: []string{"grpc.example.com"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"tlsroute": {
			objects: withGateways(route("TLSRoute", `hostnames: [tls.example.com]`, noAnnotations, toPublic)),
			label:   "tlsroute/shop/r",
			want:    claim.Claim{Hosts: []string{"tls.example.com"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"tcproute: names from the annotation": {
			objects: withGateways(route("TCPRoute", `rules: []`, `external-dns.kubernetes.io/hostname: tcp.example.com`, toPublic)),
			label:   "tcproute/shop/r",
			want:    claim.Claim{Hosts: []string{"tcp.example.com"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"udproute": {
			objects: withGateways(route("UDPRoute", `rules: []`, `external-dns.kubernetes.io/hostname: udp.example.com`, toPublic)),
			label:   "udproute/shop/r",
			want:    claim.Claim{Hosts: []string{"udp.example.com"}, GatewayClasses: []string{"hub"}, Targets: publicIPs},
		},
		"istio gateway: addresses of the services that select its pods": {
			objects: `
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: g, namespace: a}
spec: {selector: {istio: ingress}, servers: [{hosts: ["*", "ns/one.example.org", two.example.org]}]}
---
apiVersion: v1
kind: Service
metadata: {name: gw, namespace: istio-system}
spec: {type: LoadBalancer, selector: {istio: ingress, app: gw}}
status: {loadBalancer: {ingress: [{ip: 10.0.0.9}]}}`,
			label: "gateway/a/g",
			want:  claim.Claim{Hosts: []string{"one.example.org", "two.example.org"}, Targets: []string{"10.0.0.9"}},
		},
		"istio gateway: addresses of an ingress": { // front is the Ingress shop/front with the address 10.0.0.1
			objects: front + `
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: g, namespace: a, annotations: {external-dns.kubernetes.io/ingress: shop/front}}
spec: {servers: [{hosts: [one.example.org]}]}`,
			label: "gateway/a/g",
			want:  claim.Claim{Hosts: []string{"one.example.org"}, Targets: []string{"10.0.0.1"}},
		},
		"istio gateway: the status of an ingress, not its target annotation": {
			objects: strings.Replace(front, "namespace: shop", "namespace: shop, annotations: {external-dns.kubernetes.io/target: 192.0.2.1}", 1) + `
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: g, namespace: a, annotations: {external-dns.kubernetes.io/ingress: shop/front}}
spec: {servers: [{hosts: [one.example.org]}]}`,
			label: "gateway/a/g",
			want:  claim.Claim{Hosts: []string{"one.example.org"}, Targets: []string{"10.0.0.1"}},
		},
		"virtualservice: only gateways that accept the host": {
			objects: `
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: v, namespace: a}
spec: {hosts: [one.example.org, two.example.net], gateways: [mesh, g, other/closed]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: g, namespace: a, annotations: {external-dns.kubernetes.io/target: 192.0.2.1}}
spec: {servers: [{hosts: ["*.example.org"]}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: closed, namespace: other, annotations: {external-dns.kubernetes.io/target: 192.0.2.2}}
spec: {servers: [{hosts: ["./*"]}]}`,
			label: "virtualservice/a/v",
			want: claim.Claim{
				Hosts: []string{"one.example.org", "two.example.net"}, Targets: []string{"192.0.2.1"},
				HostTargets: map[string][]string{"one.example.org": {"192.0.2.1"}, "two.example.net": nil},
			},
		},
		"ingressroute: hosts in rules": {
			objects: `
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: t, namespace: a, annotations: {external-dns.alpha.kubernetes.io/target: 192.0.2.1}}
spec:
  routes:
    - match: "Host(` + "`One.example.org`, `two.example.org`" + `) && PathPrefix(` + "`/Host`" + `) || Host( ` + "`three.example.org`" + `)"
    - match: "HostRegexp(` + "`.+`" + `) || HostHeader(` + "`four.example.org`" + `) || Host(` + "`*`" + `)"`,
			label: "ingressroute/a/t",
			want: claim.Claim{
				Hosts:   []string{"four.example.org", "one.example.org", "three.example.org", "two.example.org"},
				Targets: []string{"192.0.2.1"},
			},
		},
		"ingressroute: assigned to another controller": {
			objects: `
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: t, namespace: a, annotations: {external-dns.kubernetes.io/controller: other,
    external-dns.kubernetes.io/hostname: two.example.org}}
spec: {routes: [{match: "Host(` + "`one.example.org`" + `)"}]}`,
			label: "ingressroute/a/t",
			want:  claim.Claim{},
		},
		"ingressroutetcp: names of TLS": {
			objects: `
apiVersion: traefik.io/v1alpha1
kind: IngressRouteTCP
metadata: {name: t, namespace: a}
spec: {routes: [{match: "HostSNI(` + "`*`) || HostSNI(`tcp.example.org`" + `)"}]}`,
			label: "ingressroutetcp/a/t",
			want:  claim.Claim{Hosts: []string{"tcp.example.org"}},
		},
		"ingressrouteudp: names from the annotation": {
			objects: `
apiVersion: traefik.io/v1alpha1
kind: IngressRouteUDP
metadata: {name: t, namespace: a, annotations: {external-dns.alpha.kubernetes.io/hostname: udp.example.org}}
spec: {routes: [{services: []}]}`,
			label: "ingressrouteudp/a/t",
			want:  claim.Claim{Hosts: []string{"udp.example.org"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := clusterWithAllKinds(t)
			manifests := strings.ReplaceAll(c.objects, "\n\n---", "\n---")
			cluster.apply(t, strings.TrimSuffix(manifests, "\n"))
			w := start(t, cluster, watch.Keep{})
			c.want.Ref, _ = claim.ParseRef(c.label)
			eventually(t, "as wanted", func() string {
				got := claimOf(w, c.label)
				if got == nil {
					return "there is no claim"
				}
				bare := *got
				bare.Annotations = nil
				return cmp.Diff(c.want, bare)
			})
			for _, h := range c.want.Hosts {
				isWanted := func(other *claim.Claim) bool { return other.Ref == c.want.Ref }
				if claims := w.Snapshot().ByHost(h); !slices.ContainsFunc(claims, isWanted) || !claimOf(w, c.label).Names(h) {
					t.Errorf("ByHost(%s) does not find %s", h, c.want.Ref)
				}
			}
		})
	}
}

func TestOnlyWantedMetadataIsKept(t *testing.T) {
	c := newCluster(t)
	c.apply(t, `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: i
  namespace: a
  labels: {team: web, pod: x}
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: long
    kubernetes.io/ingress.class: nginx
    external-dns.kubernetes.io/webhook-view: public
    external-dns.alpha.kubernetes.io/ttl: "60"
    hub-dns-operator.io/record-type: A
    bindy.firestoned.io/ip: 192.0.2.1
    example.org/zone: dmz
    example.org/other: x
spec: {}`)
	w := start(t, c, watch.Keep{
		Label:      func(k string) bool { return k == "team" },
		Annotation: func(k string) bool { return k == "example.org/zone" },
	})
	got := claimOf(w, "ingress/a/i")
	want := &claim.Claim{Pending: true,
		Ref:          claim.Ref{Kind: "ingress", Namespace: "a", Name: "i"},
		IngressClass: "nginx",
		Labels:       map[string]string{"team": "web"},
		Annotations: map[string]string{
			"kubernetes.io/ingress.class":             "nginx",
			"external-dns.kubernetes.io/webhook-view": "public",
			"external-dns.alpha.kubernetes.io/ttl":    "60",
			"hub-dns-operator.io/record-type":         "A",
			"bindy.firestoned.io/ip":                  "192.0.2.1",
			"example.org/zone":                        "dmz",
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the claim differs (-want +got):\n%s", diff)
	}
}

func TestMalformedObjectDoesNotAffectOthers(t *testing.T) {
	c := clusterWithAllKinds(t)
	c.apply(t, front+`
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: broken, namespace: a}
spec: {routes: none}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: whole, namespace: a}
spec: {routes: [{match: "Host(`+"`x.example.org`"+`)"}]}`)
	w := start(t, c, watch.Keep{})
	if got := claimOf(w, "ingressroute/a/broken"); got == nil || !strings.Contains(got.Unknown, "unreadable") {
		t.Errorf("the broken object's claim is %+v, want it marked as unreadable", got)
	}
	waitForHosts(t, w, "ingressroute/a/whole", "x.example.org")
	waitForHosts(t, w, "ingress/shop/front", "shop.example.org")
}
