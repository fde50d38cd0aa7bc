# A spoke in Google Cloud behind the hub's firewall: the public zone gets the firewall's address for what is public, and the private zone
# every name with its own address. The pod writes by workload identity, into the hub's projects.
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  identity:
    google: {serviceAccount: spokedns@dns-public-1234.iam.gserviceaccount.com}
  externalDNS:
    sources: [ingress, service]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: spoke-1
    interval: 10s            # Google counts requests
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [example.org]
        backend:
          clouddns: {projects: [dns-public-1234], visibility: public}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {ingressClasses: [public]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          # Services, and DNSEndpoints (crd), also those for TXT records:
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {action: drop}
      - name: internal
        zones: [example.org]
        backend:
          clouddns: {projects: [hub-network-1234], visibility: private}
        rules: [{action: keep}]
    targets:
      firewall: {static: ["203.0.113.10"]}
