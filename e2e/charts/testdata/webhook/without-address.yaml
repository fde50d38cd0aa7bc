# Objects without an address, all filters of external-dns, and targets that follow objects.
image: {repository: registry.example.org/spokedns/webhook}
externalDNS:
  txtOwnerId: spoke-1
  sources: [ingress, service, gateway-httproute, traefik-proxy, openshift-route, contour-httpproxy]
  namespace: apps
  labelFilter: dns=public
  annotationFilter: team in (a, b)
  ingressClasses: [nginx]
  serviceTypes: [LoadBalancer]
  gateway: {name: public, namespace: infra, labelFilter: tier=edge, listenerSets: true}
config:
  views:
    - name: public
      zones: [example.org]
      backend: {rfc2136: {servers: ["192.0.2.53:53"]}}
      rules:
        - {match: {hosts: ["*.apps.example.org"]}, action: rewrite, target: edge, evenWithoutAddress: true}
        - {action: rewrite, target: public}
  targets:
    edge: {service: {namespace: traefik, name: traefik}}
    public: {gateway: {namespace: infra, name: public}}
