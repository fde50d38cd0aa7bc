# A home lab (docs/guides/home-lab.md). Cloudflare has the public names, with the WAN address that ipcontroller detects. Pi-hole has all
# names, with the addresses of their Gateways.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {ipcontroller: true}
ipcontroller: {replicas: 1} # one node needs no standby
webhook:
  externalDNS:
    sources: [gateway-httproute, ingress, service]
    txtOwnerId: home
  providers:
    pihole:
      args: ["--pihole-server=http://192.168.1.2"]
      env: [{name: EXTERNAL_DNS_PIHOLE_PASSWORD, valueFrom: {secretKeyRef: {name: pihole, key: password}}}]
  config:
    views:
      public:
        zones: [example.org]
        backend: {cloudflare: {secretName: cloudflare}}
        rules: # set your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {gateways: [network/external]}, action: rewrite, target: site}
          - {match: {ingressClasses: [public]}, action: rewrite, target: site}
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: site, keepAliases: true} # crd: DNSEndpoints
          - {action: drop}
      internal:
        zones: [example.org]
        backend: {chain: {provider: pihole}}
        rules: [{action: keep}]
    targets:
      site: {wanIP: {}}
