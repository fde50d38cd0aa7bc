# The site's objects. None contains the site's address, which the Internet provider can change at any time.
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
# One record that follows the address, as with a dynamic DNS script. The address here is a placeholder.
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: home, namespace: default, labels: {dns: public}}
spec:
  endpoints:
    - {dnsName: example.org, recordType: A, targets: [192.0.2.1]}
