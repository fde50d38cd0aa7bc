# A home lab (docs/guides/home-lab.md). Cloudflare has the public names, with the WAN address that ipcontroller detects. Pi-hole has all
# names, with their own addresses.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {ipcontroller: true}
ipcontroller: {replicas: 1} # one node needs no standby
webhook:
  externalDNS:
    sources: [gateway-httproute, ingress, service, crd]
    txtOwnerId: home
  zones: [example.org]
  backend: {cloudflare: {secretName: cloudflare}}
  customIP: site
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]}
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints
  providers:
    pihole:
      args: ["--pihole-server=http://192.168.1.2"]
      env: [{name: EXTERNAL_DNS_PIHOLE_PASSWORD, valueFrom: {secretKeyRef: {name: pihole, key: password}}}]
  config:
    targets: {site: {wanIP: {}}} # all addresses that ipcontroller detects
    views:
      internal: {backend: {chain: {provider: pihole}}}
