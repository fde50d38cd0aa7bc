# No rule of the public view lists this class, so the name is only internal: see rules.yaml.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: admin, namespace: default}
spec:
  ingressClassName: internal
  rules:
    - host: admin.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: admin, port: {number: 80}}}}]}
status: {loadBalancer: {ingress: [{ip: 10.20.0.11}]}}
