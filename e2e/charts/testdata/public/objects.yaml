# Objects for the examples' rules. Only the names that begin with "public-" are declared public. A rule that rewrites would replace
# the private addresses of the others, so "addresses: public" alone does not keep them out.
apiVersion: v1
kind: Namespace
metadata: {name: network}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: external, namespace: network}
spec:
  gatewayClassName: envoy
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
status: {addresses: [{type: IPAddress, value: 10.20.0.20}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: internal, namespace: network}
spec:
  gatewayClassName: envoy
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
status: {addresses: [{type: IPAddress, value: 10.20.0.21}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: public-route, namespace: apps}
spec: {hostnames: [public-route.example.org], parentRefs: [{namespace: network, name: external}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: internal-route, namespace: apps}
spec: {hostnames: [internal-route.example.org], parentRefs: [{namespace: network, name: internal}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: public-ingress, namespace: apps}
spec: {ingressClassName: public, rules: [{host: public-ingress.example.org}]}
---
# It would also answer for the private names.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: wildcard, namespace: apps}
spec: {ingressClassName: public, rules: [{host: "*.example.org"}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: internal-ingress, namespace: apps}
spec: {ingressClassName: internal, rules: [{host: internal-ingress.example.org}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: misspelled, namespace: apps}
spec: {ingressClassName: pubilc, rules: [{host: misspelled.example.org}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: classless, namespace: apps}
spec: {rules: [{host: classless.example.org}]}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata:
  name: ingressroute
  namespace: apps
  annotations: {external-dns.alpha.kubernetes.io/target: 10.20.0.40}
spec: {routes: [{kind: Rule, match: "Host(`ingressroute.example.org`)"}]}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: without-address, namespace: apps}
spec: {routes: [{kind: Rule, match: "Host(`without-address.example.org`)"}]}
---
apiVersion: v1
kind: Service
metadata:
  name: public-service
  namespace: apps
  labels: {dns: public}
  annotations:
    external-dns.alpha.kubernetes.io/hostname: public-service.example.org
spec: {type: LoadBalancer, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Service
metadata:
  name: internal-balancer
  namespace: apps
  annotations:
    external-dns.alpha.kubernetes.io/hostname: internal-balancer.example.org
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
spec: {type: LoadBalancer, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Service
metadata:
  name: internal-hostname
  namespace: apps
  annotations:
    external-dns.alpha.kubernetes.io/internal-hostname: internal-hostname.example.org
spec: {type: LoadBalancer, clusterIP: 10.96.0.10, ports: [{port: 5432}]}
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: public, namespace: apps, labels: {dns: public}}
spec:
  endpoints:
    - {dnsName: public-endpoint.example.org, recordType: A, targets: [192.0.2.1]}
    - {dnsName: public-text.example.org, recordType: TXT, targets: [v=spf1 -all]}
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: internal, namespace: apps}
spec:
  endpoints:
    - {dnsName: internal-endpoint.example.org, recordType: A, targets: [192.0.2.1]}
    - {dnsName: internal-text.example.org, recordType: TXT, targets: [v=spf1 -all]}
