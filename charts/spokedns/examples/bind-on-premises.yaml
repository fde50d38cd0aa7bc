# Two BIND primaries on premises, which accept dynamic updates over TLS. The Secret tsig must have the TSIG key as "secret", and the
# Secret dns-ca the certificate of the servers' CA as "ca.crt".
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS: {txtOwnerId: datacenter-1}
  zones: [example.org]
  backend:
    rfc2136:
      servers: ["ns1.example.org:853", "ns2.example.org:853"]
      tsig: {name: externaldns}
      secretName: tsig
      tls: {enabled: true, caFile: /etc/dns/ca.crt}
  secrets: [{secretName: dns-ca, mountPath: /etc/dns}]
  customIP: [203.0.113.10, "2001:db8::10"]
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
