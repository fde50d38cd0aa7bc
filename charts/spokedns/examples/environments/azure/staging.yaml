# What differs from ../../hub-and-spoke-azure.yaml in the staging cluster.
webhook:
  identity: {azure: {clientId: 44444444-4444-4444-4444-444444444444}}
  externalDNS: {txtOwnerId: staging}
  zones: [staging.example.org]
  customIP: 203.0.113.12
