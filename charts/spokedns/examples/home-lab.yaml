# A home lab (docs/guides/home-lab.md). Cloudflare has the public names, with the WAN address that ipcontroller detects. UniFi has all
# names, with the addresses of their Gateways.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {ipcontroller: true}
webhook:
  externalDNS:
    sources: [gateway-httproute, ingress, service]
    txtOwnerId: home
  providers:
    cloudflare:
      args: [--domain-filter=example.org] # add --cloudflare-proxied for Cloudflare's proxy
      env: [{name: CF_API_TOKEN, valueFrom: {secretKeyRef: {name: cloudflare, key: token}}}]
    lan:
      image: ghcr.io/home-operations/external-dns-unifi-webhook:TAG
      port: 8889 # the provider cloudflare uses 8888
      env:
        - {name: UNIFI_HOST, value: "https://192.168.1.1"}
        - {name: UNIFI_API_KEY, valueFrom: {secretKeyRef: {name: unifi, key: key}}}
        - {name: SERVER_PORT, value: "8889"}
        - {name: HEALTH_SERVER_ADDR, value: ":8081"}
  config:
    views:
      public:
        zones: [example.org]
        backend: {chain: {provider: cloudflare}}
        rules: # set your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {gateways: [network/external]}, action: rewrite, target: site}
          - {match: {ingressClasses: [public]}, action: rewrite, target: site}
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: site, keepAliases: true} # crd: DNSEndpoints
          - {action: drop}
      internal:
        zones: [example.org]
        backend: {chain: {provider: lan}}
        rules: [{action: keep}]
    targets:
      site: {wanIP: {}}
