# Which addresses each view publishes for the names in the other files. Change a rule or an address, and save.
views:
  - name: public
    zones: [example.org]
    ttl: 1m
    backend:
      memory: {}
    addresses: public # never a private address
    rules: # they list what is public, and drop the rest
      - match: {ingressClasses: [public]}
        action: rewrite
        target: firewall
        evenWithoutAddress: true
      - match: {gateways: [network/external]}
        action: rewrite
        target: firewall
        evenWithoutAddress: true
      - match: {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, also for TXT
        action: rewrite
        target: firewall
      - action: drop
  - name: internal
    zones: [example.org]
    ttl: 1m
    backend:
      memory: {}
    rules:
      - match: {kinds: [ingressroute]}
        action: rewrite
        target: traefik
        evenWithoutAddress: true
      - action: keep
targets:
  firewall: {static: [203.0.113.10]}
  traefik: {service: {namespace: default, name: traefik}}
# How long a name is kept after its object was deleted. The default is 30s, so that a restored object keeps its name.
rails: {deleteAfter: 1s}
externalDNS: {txtOwnerID: demo, txtPrefix: "_owner-%{record_type}.", txtWildcardReplacement: any}
