# A route on the public Gateway.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: api, namespace: default}
spec:
  hostnames: [api.example.org]
  parentRefs: [{namespace: network, name: external}]
