# A spoke in Azure behind the hub's firewall: the public zone gets the firewall's address, but for what is internal.
# The pod writes by workload identity.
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
        rules:
          - {match: {ingressClasses: [nginx-internal]}, action: drop}
          - {action: rewrite, target: firewall, evenWithoutAddress: true}
    targets:
      firewall: {static: ["203.0.113.10"]}
