# What differs from ../../hub-and-spoke-azure.yaml in the development cluster.
webhook:
  identity: {azure: {clientId: 33333333-3333-3333-3333-333333333333}}
  externalDNS: {txtOwnerId: development}
  zones: [dev.example.org]
  customIP: 203.0.113.11
