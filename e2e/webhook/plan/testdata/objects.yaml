# Objects that the releases of external-dns read differently. The test fills in the status of the Routes.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: edge
spec:
  gatewayClassName: any
  listeners:
    - {name: plain, port: 81, protocol: HTTP, hostname: plain.listener.example.org}
    - {name: any-81, port: 81, protocol: HTTP}
    - {name: annotated, port: 82, protocol: HTTP, hostname: annotated.listener.example.org}
    - {name: any-82, port: 82, protocol: HTTP}
    - {name: templated, port: 83, protocol: HTTP, hostname: templated.listener.example.org}
    - {name: any-83, port: 83, protocol: HTTP}
    - {name: db, port: 5432, protocol: TCP}
status: {addresses: [{value: 10.1.0.1}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: foreign
  annotations: {external-dns.kubernetes.io/controller: other}
spec: {gatewayClassName: any, listeners: [{name: web, port: 80, protocol: HTTP}]}
status: {addresses: [{value: 10.1.0.2}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: plain
spec: {parentRefs: [&parent {name: edge, port: 81}]}
status: ACCEPTED
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: annotated
  annotations: {external-dns.kubernetes.io/hostname: annotated.example.org}
spec: {parentRefs: [&parent {name: edge, port: 82}]}
status: ACCEPTED
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: templated
spec: {parentRefs: [&parent {name: edge, port: 83}]}
status: ACCEPTED
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: selected
  annotations: {external-dns.kubernetes.io/hostname: selected.example.org, external-dns.kubernetes.io/gateway-hostname-source: annotation-only}
spec: {parentRefs: [&parent {name: edge}], hostnames: [spec.example.org]}
status: ACCEPTED
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: foreign
spec: {parentRefs: [&parent {name: foreign}], hostnames: [foreign.example.org]}
status: ACCEPTED
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: db
  annotations: {external-dns.kubernetes.io/hostname: db.example.org}
spec: {parentRefs: [&parent {name: edge}], rules: [{backendRefs: [{name: db, port: 5432}]}]}
status: ACCEPTED
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: one
  annotations: {external-dns.kubernetes.io/target: 10.1.0.3}
spec: {rules: [{host: both.example.org}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: two
  annotations: {external-dns.kubernetes.io/target: 10.1.0.4}
spec: {rules: [{host: both.example.org}]}
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata:
  name: records
spec:
  endpoints:
    - {dnsName: alias.example.org, recordType: CNAME, targets: [lb.example.net]}
    - {dnsName: empty.example.org, recordType: A}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata:
  name: hidden
  labels: {hidden: "true"}
  annotations: {external-dns.kubernetes.io/target: 10.1.0.5}
spec: {routes: [{kind: Rule, match: "Host(`hidden.example.org`)"}]}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata:
  name: controlled
  annotations: {external-dns.kubernetes.io/target: 10.1.0.5, external-dns.kubernetes.io/controller: other}
spec: {routes: [{kind: Rule, match: "Host(`controlled.example.org`)"}]}
