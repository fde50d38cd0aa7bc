# What differs from ../../hub-and-spoke-bind.yaml in the staging cluster.
webhook:
  externalDNS: {txtOwnerId: staging}
  config:
    views:
      public:
        zones: [staging.example.org]
        backend: {rfc2136: {tsig: {name: staging}}} # a key that may only update this zone
    targets:
      hub: {static: ["203.0.113.12"]}
