# What differs from ../../hub-and-spoke-azure.yaml in the development cluster.
webhook:
  identity: {azure: {clientId: 33333333-3333-3333-3333-333333333333}}
  externalDNS: {txtOwnerId: development}
  config:
    views:
      public: {zones: [dev.example.org]}
      internal: {zones: [dev.example.org]}
    targets:
      firewall: {static: ["203.0.113.11"]}
