# What the site's people deploy. None of them knows the site's address, which its provider changes when it likes.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: default}
spec:
  ingressClassName: public
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: admin, namespace: default}
spec:
  ingressClassName: internal
  rules:
    - host: admin.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: admin, port: {number: 80}}}}]}
---
# One record that follows the address, as a dynamic-DNS script would have it; the address here stands for it.
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: home, namespace: default, labels: {dns: public}}
spec:
  endpoints:
    - {dnsName: example.org, recordType: A, targets: [192.0.2.1]}
