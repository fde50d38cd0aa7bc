# What differs from ../../hub-and-spoke-azure.yaml in the production cluster.
webhook:
  identity: {azure: {clientId: 55555555-5555-5555-5555-555555555555}}
  externalDNS: {txtOwnerId: production}
  replicas: 2
