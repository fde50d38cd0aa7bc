package manifest_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/external-dns/source/types"
)

// TestSources checks that external-dns finds the same names in the objects as in a cluster.
func TestSources(t *testing.T) {
	const gateway = `---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: any
  allowedListeners: {namespaces: {from: Same}}
  listeners:
  - {name: web, protocol: HTTP, port: 80,
     allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {kubernetes.io/metadata.name: shop}}}}}
  - {name: mail, protocol: TCP, port: 25}
`
	for name, c := range map[string]struct {
		source, text string
		want         []string
	}{
		"an Ingress with an address": {types.Ingress, `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, annotations: }
spec: {rules: [{host: shop.example.org}]}
status: {loadBalancer: {ingress: [{ip: 198.51.100.4}]}}
`, []string{"shop.example.org A 198.51.100.4"}},
		"an Ingress without an address": {types.Ingress, `
apiVersion: networking.k8s.io/v1
kind: IngressList
items:
- metadata: {name: shop}
  spec: {rules: [{host: shop.example.org}]}
  status: {loadBalancer: {}}
`, []string{"shop.example.org A " + address}},
		"Services with requested addresses": {types.Service, `
apiVersion: v1
kind: Service
metadata: {name: a, annotations: {external-dns.alpha.kubernetes.io/hostname: a.example.org}}
spec: {type: LoadBalancer, loadBalancerIP: 198.51.100.1, externalIPs: []}
---
apiVersion: v1
kind: Service
metadata: {name: b, annotations: {external-dns.alpha.kubernetes.io/hostname: b.example.org,
    metallb.io/loadBalancerIPs: "198.51.100.2,2001:db8::2"}}
spec: {type: LoadBalancer}
---
apiVersion: v1
kind: Service
metadata: {name: c, annotations: {external-dns.alpha.kubernetes.io/internal-hostname: c.example.org}}
---
apiVersion: v1
kind: Service
metadata: {name: d, annotations: {external-dns.alpha.kubernetes.io/hostname: d.example.org}}
spec: {type: ExternalName, externalName: d.example.net}
`, []string{
			"a.example.org A 198.51.100.1", "b.example.org A 198.51.100.2", "b.example.org AAAA 2001:db8::2",
			"c.example.org A " + address, "d.example.org CNAME d.example.net",
		}},
		"a Route in a selected namespace": {types.GatewayHttpRoute, gateway + `---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop, namespace: shop}
spec: {hostnames: [shop.example.org], parentRefs: [{name: edge, namespace: default, sectionName: web}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: other, namespace: other}
spec: {hostnames: [other.example.org], parentRefs: [{name: edge, namespace: default, sectionName: web}]}
`, []string{"shop.example.org A " + address}},
		"the Service of a Gateway": {types.Service, `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec: {gatewayClassName: any, addresses: [{value: 198.51.100.7}],
    infrastructure: {annotations: {external-dns.alpha.kubernetes.io/hostname: edge.example.org}}}
`, []string{"edge.example.org A 198.51.100.7"}},
		"a Route on a ListenerSet": {types.GatewayGrpcRoute, gateway + `---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: more}
spec: {parentRef: {name: edge}, listeners: [{name: rpc, hostname: rpc.example.org, protocol: HTTP, port: 81}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: rpc}
spec: {parentRefs: [{kind: ListenerSet, name: more}]}
`, []string{"rpc.example.org A " + address}},
		"a Route of an early version": {types.GatewayTcpRoute, gateway + `---
apiVersion: gateway.networking.k8s.io/v1alpha2
kind: TCPRoute
metadata: {name: mail, annotations: {external-dns.alpha.kubernetes.io/hostname: mail.example.org}}
spec: {parentRefs: [{name: edge, sectionName: mail}]}
`, []string{"mail.example.org A " + address}},
		"an Ingress with a target of its own": {types.Ingress, `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, annotations: {external-dns.alpha.kubernetes.io/target: 198.51.100.3}}
spec: {rules: [{host: shop.example.org}]}
`, []string{"shop.example.org A 198.51.100.3"}},
		"a DNSEndpoint": {types.CRD, `
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: www, generation: 3}
spec: {endpoints: [{dnsName: www.example.org, recordType: CNAME, targets: [shop.example.org]}]}
`, []string{"www.example.org CNAME shop.example.org"}},
		"an Istio Gateway": {types.IstioGateway, `
apiVersion: networking.istio.io/v1beta1
kind: Gateway
metadata: {name: edge}
spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [shop.example.org]}]}
`, []string{"shop.example.org A " + address}},
		"an Istio VirtualService": {types.IstioVirtualService, `
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: shop}
spec: {hosts: [shop.example.org], gateways: [mesh, istio-system/edge]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: edge, namespace: istio-system}
spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}
---
apiVersion: v1
kind: Service
metadata: {name: ingress, namespace: istio-system}
spec: {type: LoadBalancer, selector: {istio: ingressgateway, app: istio}, externalIPs: [198.51.100.9]}
`, []string{"shop.example.org A 198.51.100.9"}},
		"a Traefik IngressRoute": {types.TraefikProxy, `
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: shop, annotations: {external-dns.alpha.kubernetes.io/target: 198.51.100.3}}
spec: {routes: [{kind: Rule, match: "Host(` + "`shop.example.org`" + `)"}]}
`, []string{"shop.example.org A 198.51.100.3"}},
	} {
		t.Run(name, func(t *testing.T) {
			objects := read(t, c.text)
			if diff := cmp.Diff(c.want, endpoints(t, objects, c.source)); diff != "" {
				t.Error(diff)
			}
			wantAssumed := strings.Contains(strings.Join(c.want, " "), address)
			if got := objects.WithAssumedAddress != nil; got != wantAssumed {
				t.Errorf("%s have the assumed address, want any: %t", objects.WithAssumedAddress, wantAssumed)
			}
		})
	}
}

// TestSourcesWithoutObjects checks that no source of external-dns waits for a missing kind.
func TestSourcesWithoutObjects(t *testing.T) {
	for _, source := range []string{
		types.Node, types.Service, types.Ingress, types.Pod, types.CRD, types.IstioGateway, types.IstioVirtualService,
		types.GatewayHttpRoute, types.GatewayGrpcRoute, types.GatewayTlsRoute, types.GatewayTcpRoute, types.GatewayUdpRoute,
		types.AmbassadorHost, types.ContourHTTPProxy, types.GlooProxy, types.TraefikProxy, types.OpenShiftRoute,
		types.KongTCPIngress, types.F5VirtualServer, types.F5TransportServer,
	} {
		if found := endpoints(t, read(t, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}"), source); len(found) != 0 {
			t.Errorf("source %s publishes %s without objects", source, found)
		}
	}
}
