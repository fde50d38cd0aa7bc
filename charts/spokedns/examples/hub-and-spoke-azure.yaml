# A spoke in Azure behind the hub's firewall (docs/guides/hub-and-spoke.md). Azure DNS has the public names, with the firewall's address.
# Azure Private DNS has all names, with their own addresses. The pod authenticates with workload identity.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  identity:
    azure: {clientId: 22222222-2222-2222-2222-222222222222}
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: spoke-1
  config:
    views: # by name, so that the files in environments/ can change single settings
      public:
        zones: [example.org]
        backend:
          azuredns:
            subscriptions: [00000000-0000-0000-0000-000000000000]
            resourceGroups: [dns]
            type: public
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: firewall,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
      internal:
        zones: [example.org]
        backend:
          azuredns:
            subscriptions: [00000000-0000-0000-0000-000000000000]
            resourceGroups: [dns]
            type: private
        rules: [{action: keep}]
    targets:
      firewall: {static: ["203.0.113.10"]}
