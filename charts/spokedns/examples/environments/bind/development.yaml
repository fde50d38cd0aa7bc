# What differs from ../../hub-and-spoke-bind.yaml in the development cluster.
webhook:
  externalDNS: {txtOwnerId: development}
  config:
    views:
      public:
        zones: [dev.example.org]
        backend: {rfc2136: {tsig: {name: development}}} # a key that may only update this zone
    targets:
      hub: {static: ["203.0.113.11"]}
