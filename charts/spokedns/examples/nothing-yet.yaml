# A cluster without any DNS server. This installs BIND twice with the zone example.org: public clients get the cluster's public address,
# and internal clients the address of each Ingress. Set your zone, the three addresses and your registry. Then enter ns1.example.org
# and its address at your registrar.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {zonecontroller: true, publicDNS: true, internalDNS: true}
publicDNS:
  fullnameOverride: public-dns
  service: {loadBalancerIP: 192.0.2.53}
  zones:
    example.org: {nameServers: [{hostname: ns1.example.org, ipv4Addresses: [192.0.2.53]}]}
internalDNS:
  fullnameOverride: internal-dns
  service: {loadBalancerIP: 10.0.0.53}
  zones:
    example.org: {nameServers: [{hostname: ns1.example.org, ipv4Addresses: [10.0.0.53]}]}
webhook:
  externalDNS: {txtOwnerId: cluster-1}
  secrets:
    - {secretName: public-dns-tsig, mountPath: /etc/public-dns}
    - {secretName: internal-dns-tsig, mountPath: /etc/internal-dns}
  config:
    views:
      public:
        zonesFrom: {selector: {matchLabels: {dns.spokedns.io/nameserver: public-dns}}}
        backend:
          rfc2136:
            servers: ["public-dns-primary:53"]
            tsig: {name: tsig, secretFile: /etc/public-dns/key}
        customIP: 203.0.113.10
        publish: # nothing else is public
          - {ingressClasses: [public]}
          - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
          - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
      internal:
        zonesFrom: {selector: {matchLabels: {dns.spokedns.io/nameserver: internal-dns}}}
        backend:
          rfc2136:
            servers: ["internal-dns-primary:53"]
            tsig: {name: tsig, secretFile: /etc/internal-dns/key}
