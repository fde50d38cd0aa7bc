# A spoke behind the hub's firewall. Each name gets the firewall's address in Azure DNS, except that Ingresses of the class nginx-internal
# keep their own. For another cloud, replace backend and identity: {route53: {}} with aws, or {clouddns: {projects: [ID]}} with google.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  zones: [example.org]
  customIP: 203.0.113.10
  excludeIngressClasses: [nginx-internal]
  backend:
    azuredns: {subscriptions: [00000000-0000-0000-0000-000000000000], resourceGroups: [dns]}
  identity:
    azure: {clientId: 22222222-2222-2222-2222-222222222222}
  externalDNS: {txtOwnerId: spoke-1} # each cluster of a zone needs its own
