# PowerDNS by its HTTP API, with external-dns's own provider for it; Secret powerdns has the API's key (key "key"). Each
# service in docs/backends/services.md goes in its place.
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  externalDNS:
    sources: [ingress, service]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: datacenter-1
  providers:
    pdns:
      args: ["--pdns-server=http://pdns.example.org:8081"]
      env: [{name: EXTERNAL_DNS_PDNS_API_KEY, valueFrom: {secretKeyRef: {name: powerdns, key: key}}}]
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [example.org]
        backend: {chain: {provider: pdns}}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {ingressClasses: [public]}, action: rewrite, target: edge, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: edge, evenWithoutAddress: true}
          # Services, and DNSEndpoints (crd), also those for TXT records:
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: edge, evenWithoutAddress: true}
          - {action: drop}
    targets:
      edge: {static: ["203.0.113.10"]}
