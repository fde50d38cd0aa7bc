apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: example-org, namespace: default, labels: {publish: "yes"}}
spec:
  zoneName: example.org
  soa: {primaryNS: ns1.example.org, adminEmail: hostmaster@example.org}
  nameServers:
    - {hostname: ns1.example.org, ipv4Addresses: [203.0.113.53]}
  serverSelector: {matchLabels: {dns: main}}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: www, namespace: default}
spec: {zone: {name: example-org}, name: www, type: A, values: [203.0.113.80]}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: mail, namespace: default}
spec: {zone: {name: example-org}, name: "@", type: MX, values: ["10 mail.example.net."]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: default}
spec:
  ingressClassName: public
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.10}]}}
