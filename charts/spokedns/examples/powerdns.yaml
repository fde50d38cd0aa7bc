# PowerDNS through its HTTP API, with external-dns's own provider. The Secret powerdns must have the API key as "key".
# For another service, replace the provider with one from docs/backends/services.md.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS: {txtOwnerId: datacenter-1}
  zones: [example.org]
  backend: {chain: {provider: pdns}}
  providers:
    pdns:
      args: ["--pdns-server=http://pdns.example.org:8081"]
      env: [{name: EXTERNAL_DNS_PDNS_API_KEY, valueFrom: {secretKeyRef: {name: powerdns, key: key}}}]
  customIP: 203.0.113.10
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
