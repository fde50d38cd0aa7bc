# A cluster without any DNS server yet: BIND runs in it, once for the world and once for the inside, both with zone example.org.
# The world is told where it reaches the cluster, the inside an Ingress's own address. To be changed: the zone's name, the three
# addresses, and the registry. The registrar then gets ns1.example.org and its address.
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
zonecontroller:
  image: {repository: registry.example.org/spokedns/zonecontroller}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  externalDNS:
    sources: [ingress, service]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: cluster-1
  secrets:
    - {secretName: public-dns-tsig, mountPath: /etc/public-dns}
    - {secretName: internal-dns-tsig, mountPath: /etc/internal-dns}
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zonesFrom: {selector: {matchLabels: {dns.spokedns.io/nameserver: public-dns}}}
        backend:
          rfc2136:
            servers: ["public-dns-primary:53"]
            tsig: {name: tsig, secretFile: /etc/public-dns/key}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {ingressClasses: [public]}, action: rewrite, target: world, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: world, evenWithoutAddress: true}
          # Services, and DNSEndpoints (crd), also those for TXT records:
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: world, evenWithoutAddress: true}
          - {action: drop}
      - name: internal
        zonesFrom: {selector: {matchLabels: {dns.spokedns.io/nameserver: internal-dns}}}
        backend:
          rfc2136:
            servers: ["internal-dns-primary:53"]
            tsig: {name: tsig, secretFile: /etc/internal-dns/key}
        rules: [{action: keep}]
    targets:
      world: {static: ["203.0.113.10"]}
