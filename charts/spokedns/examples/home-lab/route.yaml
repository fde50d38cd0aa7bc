# A first name. Set your zone and your public Gateway. Most Gateways accept routes from their own namespace.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: hello, namespace: network}
spec:
  parentRefs: [{name: external}]
  hostnames: [hello.example.org]
