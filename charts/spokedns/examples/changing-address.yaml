# A site whose address changes: ipcontroller finds it out, and names at Gandi follow within seconds. DNSEndpoints with the
# label dns: public are for single records that follow it, too.
install: {ipcontroller: true}
ipcontroller:
  image: {repository: registry.example.org/spokedns/ipcontroller}
  networkPolicy: {from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  externalDNS:
    sources: [ingress, crd]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: home
  secrets:
    - {secretName: gandi, mountPath: /etc/gandi}
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [home.example.org]
        backend:
          gandi: {personalAccessTokenFile: /etc/gandi/token}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {ingressClasses: [public]}, action: rewrite, target: site}
          - {match: {gateways: [network/external]}, action: rewrite, target: site}
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: site} # crd: DNSEndpoints, also for TXT
          - {action: drop}
    targets:
      site: {wanIP: {}}
