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
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: cluster-1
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
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: world, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: world, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: world,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
      internal:
        zonesFrom: {selector: {matchLabels: {dns.spokedns.io/nameserver: internal-dns}}}
        backend:
          rfc2136:
            servers: ["internal-dns-primary:53"]
            tsig: {name: tsig, secretFile: /etc/internal-dns/key}
        rules: [{action: keep}]
    targets:
      world: {static: ["203.0.113.10"]}
