package resolvers_test

import (
	"fmt"
	"net/netip"
	"strings"
)

// ingress returns an Ingress for a name, with more fields of its metadata and its spec.
func ingress(name, targets, metadata, spec string) string {
	return fmt.Sprintf(`---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {namespace: default, name: %s, %s}
spec: {rules: [{host: %q}], %s}
%s`, strings.Replace(qualified(name), "*", "wildcard", 1), metadata, qualified(name), spec, loadBalancerStatus(targets))
}

// loadBalancer returns a Service, with more fields of its metadata.
func loadBalancer(name, targets, metadata string) string {
	return fmt.Sprintf(`---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: %s, %s}
spec: {type: LoadBalancer, ports: [{port: 443}]}
%s`, name, metadata, loadBalancerStatus(targets))
}

func loadBalancerStatus(targets string) string {
	var entries []string
	for target := range strings.FieldsSeq(targets) {
		field := "ip"
		if _, err := netip.ParseAddr(target); err != nil {
			field = "hostname"
		}
		entries = append(entries, fmt.Sprintf("{%s: %q}", field, target))
	}
	return "status: {loadBalancer: {ingress: [" + strings.Join(entries, ", ") + "]}}\n"
}

// headless returns a headless Service with one ready pod.
func headless(name, address, metadata string) string {
	return fmt.Sprintf(`---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: %[1]s, %[3]s}
spec: {clusterIP: None, selector: {app: %[1]s}}
---
apiVersion: v1
kind: Pod
metadata: {namespace: default, name: %[1]s, labels: {app: %[1]s}}
spec: {serviceAccountName: dns-webhook, containers: [{name: app, image: app}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: %[1]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
endpoints: [{addresses: [%[2]s], conditions: {ready: true}, targetRef: {kind: Pod, namespace: default, name: %[1]s}}]
`, name, address, metadata)
}

// route returns an HTTPRoute, and its own Gateway for *.example.org, which gets the metadata.
func route(name, hosts, address, metadata string) string {
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: default, name: %[1]s, %[4]s}
spec: {gatewayClassName: proxy, listeners: [{name: web, protocol: HTTP, port: 80, hostname: "*.example.org"}]}
status: {addresses: [{type: IPAddress, value: %[3]s}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: default, name: %[1]s}
spec: {parentRefs: [{name: %[1]s}], hostnames: [%[2]s]}
status:
  parents:
    - parentRef: {name: %[1]s}
      controllerName: example.org/proxy
      conditions:
        - {type: Accepted, status: "True", reason: Accepted, message: "", observedGeneration: 1, lastTransitionTime: "2026-01-01T00:00:00Z"}
`, name, hosts, address, metadata)
}
