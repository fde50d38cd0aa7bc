# PowerDNS through its HTTP API, with external-dns's own provider. The Secret powerdns must have the API key as "key".
# For another service, replace the provider with one from docs/backends/services.md.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: datacenter-1
  providers:
    pdns:
      args: ["--pdns-server=http://pdns.example.org:8081"]
      env: [{name: EXTERNAL_DNS_PDNS_API_KEY, valueFrom: {secretKeyRef: {name: powerdns, key: key}}}]
  config:
    views:
      public:
        zones: [example.org]
        backend: {chain: {provider: pdns}}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: edge, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: edge, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: edge,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
    targets:
      edge: {static: ["203.0.113.10"]}
