# Split-horizon DNS without an internal DNS server. Public clients get the public names from BIND, with the firewall's address. Internal
# clients ask the pod's CoreDNS, which has all names with their own addresses, and forwards the zone's other names to BIND.
# The Secret tsig must have the TSIG key as "secret".
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS: {txtOwnerId: spoke-1}
  zones: [example.org]
  backend: {rfc2136: {servers: ["192.0.2.53:53"], tsig: {name: externaldns}, secretName: tsig}}
  customIP: 203.0.113.10
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
  config:
    views:
      internal:
        backend:
          coredns: {forward: [192.0.2.53]}
