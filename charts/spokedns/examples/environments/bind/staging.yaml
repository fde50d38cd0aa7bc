# What differs from ../../hub-and-spoke-bind.yaml in the staging cluster.
webhook:
  externalDNS: {txtOwnerId: staging}
  zones: [staging.example.org]
  customIP: 203.0.113.12
  backend: {rfc2136: {tsig: {name: staging}}} # a key that may only update this zone
