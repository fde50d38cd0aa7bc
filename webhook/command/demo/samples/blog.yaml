# An IngressRoute never has an address, so external-dns alone skips it. The rules publish it, internally with the address of the Service.
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata:
  name: blog
  namespace: default
  annotations: {kubernetes.io/ingress.class: public}
spec:
  routes:
    - {kind: Rule, match: "Host(`blog.example.org`)", services: [{name: blog, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: traefik, namespace: default}
spec: {type: LoadBalancer, ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 10.20.0.40}]}}
