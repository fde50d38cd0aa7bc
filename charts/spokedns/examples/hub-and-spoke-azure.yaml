# A spoke in Azure behind the hub's firewall: Azure DNS gets the firewall's address for what is public, and Azure Private DNS every name
# with its own address. The pod writes by workload identity.
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  identity:
    azure: {clientId: 22222222-2222-2222-2222-222222222222}
  externalDNS:
    sources: [ingress, service]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: spoke-1
    interval: 10s            # Azure counts requests
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [example.org]
        backend:
          azuredns:
            subscriptions: [00000000-0000-0000-0000-000000000000]
            resourceGroups: [dns]
            type: public
            cache: 2m # all spokes together may list a zone 60 times a minute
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
          azuredns:
            subscriptions: [00000000-0000-0000-0000-000000000000]
            resourceGroups: [dns]
            type: private
            cache: 2m
        rules: [{action: keep}]
    targets:
      firewall: {static: ["203.0.113.10"]}
