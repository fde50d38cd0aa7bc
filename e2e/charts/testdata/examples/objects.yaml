# The objects of an ordinary cluster. examples_test.go has the answers that each example must give for them.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: apps}
spec: {ingressClassName: public, rules: [{host: shop.example.org}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.5}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: preview, namespace: apps}
spec: {ingressClassName: public, rules: [{host: "*.preview.example.org"}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.5}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: payroll, namespace: apps}
spec: {ingressClassName: nginx-internal, rules: [{host: payroll.example.org}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.6}]}}
---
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
status: {addresses: [{type: IPAddress, value: 10.1.0.20}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: internal, namespace: network}
spec:
  gatewayClassName: envoy
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
status: {addresses: [{type: IPAddress, value: 10.1.0.21}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: blog, namespace: apps}
spec: {hostnames: [blog.example.org], parentRefs: [{namespace: network, name: external}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: wiki, namespace: apps}
spec: {hostnames: [wiki.example.org], parentRefs: [{namespace: network, name: internal}]}
---
apiVersion: v1
kind: Service
metadata:
  name: mqtt
  namespace: apps
  labels: {dns: public}
  annotations: {external-dns.kubernetes.io/hostname: mqtt.example.org}
spec: {type: LoadBalancer, ports: [{port: 8883}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.7}]}}
---
apiVersion: v1
kind: Service
metadata:
  name: db
  namespace: apps
  annotations: {external-dns.kubernetes.io/hostname: db.example.org}
spec: {type: LoadBalancer, ports: [{port: 5432}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.8}]}}
---
apiVersion: v1
kind: Service
metadata:
  name: status
  namespace: apps
  labels: {dns: public}
  annotations: {external-dns.kubernetes.io/hostname: status.example.org}
spec: {type: ExternalName, externalName: status.example.net}
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: mail, namespace: apps, labels: {dns: public}}
spec:
  endpoints:
    - {dnsName: example.org, recordType: MX, targets: [10 mx.example.net]}
    - {dnsName: _dmarc.example.org, recordType: TXT, targets: [v=DMARC1; p=reject]}
    - {dnsName: s1._domainkey.example.org, recordType: CNAME, targets: [s1._domainkey.example.net]}
    - {dnsName: files.example.org, recordType: A, targets: [198.51.100.9]}
    - {dnsName: autodiscover.example.org, recordType: CNAME, targets: [autodiscover.example.net]}
