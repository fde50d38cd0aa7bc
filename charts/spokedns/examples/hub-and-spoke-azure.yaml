# A spoke in Azure behind the hub's firewall (docs/guides/hub-and-spoke.md). Azure DNS has the public names, with the firewall's address.
# Azure Private DNS has all names, with their own addresses. The pod authenticates with workload identity.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  identity: {azure: {clientId: 22222222-2222-2222-2222-222222222222}}
  externalDNS: {txtOwnerId: spoke-1}
  zones: [example.org]
  backend:
    azuredns: {type: public, subscriptions: [00000000-0000-0000-0000-000000000000], resourceGroups: [dns]}
  customIP: 203.0.113.10
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
  config:
    views:
      internal:
        backend:
          azuredns: {type: private, subscriptions: [00000000-0000-0000-0000-000000000000], resourceGroups: [dns]}
