# What a team deploys. It knows nothing of the firewall: the rules do. The status is what the cluster adds: change the address, and save.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: default}
spec:
  ingressClassName: public
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
status: {loadBalancer: {ingress: [{ip: 10.20.0.10}]}}
