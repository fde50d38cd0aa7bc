# A route on the internal Gateway. To make it public, change the Gateway's name to external, and save.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: wiki, namespace: default}
spec:
  hostnames: [wiki.example.org]
  parentRefs: [{namespace: network, name: internal}]
